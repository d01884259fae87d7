package io.leasehold.cli.web;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.leasehold.HolderId;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderSettings;
import io.leasehold.UnsafeBackendException;
import io.leasehold.cli.admin.RevokeCommand;
import io.leasehold.cli.base.Arguments;
import io.leasehold.cli.base.Console;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.cli.base.ProviderCommand;
import io.leasehold.cli.base.Resources;
import io.leasehold.cli.show.GraceNotice;
import io.leasehold.cli.show.LeaseMonitor;
import io.leasehold.cli.show.LeaseMonitor.Change;
import io.leasehold.cli.show.LeaseMonitor.Result;
import io.leasehold.cli.show.RecipeView;
import io.leasehold.cli.show.RecordView;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code leasehold ui}: serves a web page with all leases. One thread polls the store. The browsers ask only this
 * process, and get the result of the last poll.
 */
@Command(
        name = "ui",
        header = "Show the keys of a store on a web page, until you interrupt it.",
        description = """
                The page shows who holds which key since when, how much time is left, who waits, and what was lost in the last \
                hour and why. It knows only what this command has seen since it started. A recipe is one row; a click on it shows its keys.

                Everybody who can reach the address can read the page, also other users of this host. By default, only this \
                host can. There is no TLS: for other hosts, use an SSH tunnel or a proxy with TLS and a login.

                With --token-file, people who know the token can revoke leases and hand them over. A token has at least 16 \
                characters. This makes one: openssl rand -hex 16 > token""",
        footer = "  leasehold ui --provider etcd://db1:2379 --token-file token")
public final class UiCommand extends ProviderCommand {

    private static final int MIN_TOKEN_LENGTH = 16;
    private static final int MAX_REQUEST_BYTES = 16 * 1024;
    private static final int MAX_ROWS = 2_000;
    private static final int BROWSERS_AT_A_TIME = 16;
    private static final Duration TIMEOUT = Duration.ofSeconds(15);
    private static final Duration FIRST_PERIOD = Duration.ofMillis(200);

    private static final Map<String, String> FILES = Map.of(
            "ui.html", "text/html; charset=utf-8",
            "ui.css", "text/css; charset=utf-8",
            "ui.js", "text/javascript; charset=utf-8",
            "ui.svg", "image/svg+xml");

    /** The page may load its own files and nothing else, and no text can become markup or code. */
    private static final String SECURITY_POLICY =
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
                    + "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    private static final Map<String, String> HEADERS = Map.of(
            "Content-Security-Policy", SECURITY_POLICY,
            "Cross-Origin-Opener-Policy", "same-origin",
            "Cross-Origin-Resource-Policy", "same-origin",
            "Referrer-Policy", "no-referrer",
            "X-Content-Type-Options", "nosniff",
            "Cache-Control", "no-store");

    private static final Pattern ADDRESS = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}|\\[[0-9a-f:.%]+]");

    private static final Pattern NAMESPACE = Pattern.compile("[?&](namespace=[\\w./%-]+)(?=&|$)");

    @Option(names = "--listen", paramLabel = "HOST:PORT", defaultValue = "localhost:5327", description = """
            The address of the page. Port 0 takes a free one. Default: ${DEFAULT-VALUE}.""")
    private String listen = "";

    @Option(names = "--name", paramLabel = "HOST", description = """
            A name by which browsers reach the page, such as that of a proxy. You may repeat this option. Requests for other \
            names are refused, so that foreign web pages cannot use this one.""")
    private List<String> names = new ArrayList<>();

    @Option(names = "--token-file", paramLabel = "FILE", description = """
            Let people change leases who know the first line of FILE that is neither empty nor a # comment. Default: nobody can.""")
    private @Nullable Path tokenFile;

    @Option(names = "--prefix", paramLabel = "TEXT", description = "Show only keys that start with TEXT.")
    private String prefix = "";

    @Option(names = "--every", paramLabel = "TIME", defaultValue = "2s", description = """
            The shortest time between two looks at the store. Each look reads every key. Default: ${DEFAULT-VALUE}.""")
    private Duration period = Duration.ZERO;

    @Option(names = "--max-reads", paramLabel = "N", defaultValue = "2000", description = """
            Read at most N records a second, and a twentieth of that while no browser is open. With many keys, a look then \
            takes long, and held keys are read more often than the others. Default: ${DEFAULT-VALUE}.""")
    private int maxReads;

    private final LeaseMonitor monitor = new LeaseMonitor();
    /** The whole header of a browser that may change leases. */
    private Optional<byte[]> authorization = Optional.empty();

    private String providerName = "";

    /** Whether the name is the whole URI. A user and all settings but the namespace are not shown, because they may be secret. */
    private boolean isWholeUri;

    @Override
    public Integer call() throws IOException, InterruptedException {
        Arguments.requireAtLeast(Duration.ofMillis(100), "--every", period);
        if (maxReads < 1) {
            throw new IllegalArgumentException("--max-reads is " + maxReads + "; the minimum is 1");
        }
        StorePoller poller = new StorePoller(
                monitor, period, maxReads, LeaseClock.system(), time -> TimeUnit.NANOSECONDS.sleep(time.toNanos()));
        authorization = Optional.ofNullable(tokenFile).map(UiCommand::authorization);
        String uri = resolve("", System.getenv());
        URI address = address(listen);
        // a browser that is slow to ask or to read would keep a thread for ever
        System.setProperty("sun.net.httpserver.maxReqTime", "20");
        System.setProperty("sun.net.httpserver.maxRspTime", "60");
        HttpServer server = bind(address);
        ExecutorService threads = Executors.newFixedThreadPool(BROWSERS_AT_A_TIME);
        try (LeaseClient client = client("").connectInBackground().open()) {
            if (client.isLockService()) {
                LeaseAdmin unused = client.admin(); // throws, because the page would have nothing to show
            }
            names.addAll(List.of("localhost", address.getHost()));
            names.replaceAll(name -> name.toLowerCase(Locale.ROOT));
            nameStore(uri);
            server.createContext("/", exchange -> handle(exchange, client, poller));
            server.setExecutor(threads);
            server.start();
            String url =
                    "http://" + address.getHost() + ":" + server.getAddress().getPort() + "/";
            print(url + " shows the leases; end it with Ctrl-C", Map.of("url", url));
            pollUntilInterrupted(client, poller);
            return ExitCode.OK;
        } finally {
            server.stop(0);
            threads.shutdownNow();
        }
    }

    private void nameStore(String uri) {
        Matcher namespace = NAMESPACE.matcher(uri);
        providerName = ProviderSettings.parse(uri) + (namespace.find() ? "?" + namespace.group(1) : "");
        isWholeUri = !namespace.replaceFirst("").matches(".*[?&@;].*");
    }

    private static byte[] authorization(Path file) {
        String token = firstLine("--token-file", file);
        if (token.length() < MIN_TOKEN_LENGTH || !token.matches("[!-~]*")) {
            throw new IllegalArgumentException(
                    "the token in " + file + ", its first line that is no # comment, has " + token.length()
                            + " characters; it needs at least " + MIN_TOKEN_LENGTH + " of ASCII, without spaces");
        }
        return ("Bearer " + token).getBytes(StandardCharsets.US_ASCII);
    }

    /** Reads HOST:PORT, or a port alone. */
    private static URI address(String text) {
        try {
            URI address = URI.create("http://" + (text.matches("\\d+") ? "localhost:" + text : text));
            if (address.getHost() != null
                    && address.getPort() >= 0
                    && address.getPort() <= 65_535
                    && address.getRawAuthority().equals(address.getHost() + ":" + address.getPort())) {
                return address;
            }
        } catch (IllegalArgumentException e) {
            // the error below says more
        }
        throw new IllegalArgumentException("--listen is '" + text
                + "'; write it as HOST:PORT, for example localhost:5327, with a port from 0 to 65535");
    }

    private static HttpServer bind(URI address) {
        try {
            return HttpServer.create(new InetSocketAddress(address.getHost(), address.getPort()), 0);
        } catch (IOException | UnresolvedAddressException e) {
            throw new IllegalArgumentException(
                    "cannot listen on " + address.getRawAuthority() + ": " + e
                            + "; choose another address with --listen",
                    e);
        }
    }

    /** A provider that is away does not end the command. A setting that cannot be right does. */
    private void pollUntilInterrupted(LeaseClient client, StorePoller poller) throws InterruptedException {
        boolean hasPolled = false;
        while (true) {
            try {
                poller.poll(client, prefix);
                hasPolled = true;
            } catch (RuntimeException e) {
                RuntimeException cause = e.getCause() instanceof RuntimeException found ? found : e;
                boolean isLasting = cause instanceof IllegalArgumentException
                        || cause instanceof UnsafeBackendException
                        || cause instanceof UnsupportedOperationException;
                if (!hasPolled && isLasting) {
                    throw cause;
                }
                monitor.failed(message(e));
            }
            poller.pause(client, hasPolled ? period : FIRST_PERIOD);
        }
    }

    private record Answer(int status, String type, String body) {

        Answer(int status, String text) {
            this(status, "text/plain; charset=utf-8", text);
        }
    }

    private void handle(HttpExchange exchange, LeaseClient client, StorePoller poller) throws IOException {
        try (exchange) {
            Answer answer = answer(exchange, client, poller);
            HEADERS.forEach(exchange.getResponseHeaders()::set);
            exchange.getResponseHeaders().set("Content-Type", answer.type());
            byte[] body = answer.body().getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(answer.status(), body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private Answer answer(HttpExchange exchange, LeaseClient client, StorePoller poller) throws IOException {
        String host = header(exchange, "Host");
        if (!isOurs(host)) {
            return new Answer(403, "'" + host + "' is no name of this page; if it should be, start it with --name");
        }
        String request =
                exchange.getRequestMethod() + " " + exchange.getRequestURI().getPath();
        String file = request.equals("GET /") ? "ui.html" : request.replaceFirst("^GET /", "");
        try {
            if (request.equals("GET /leases")) {
                poller.browserAsked();
                Map<String, Object> leases = leases(query(exchange.getRequestURI()), Instant.now());
                return new Answer(200, "application/json", Console.toJson(leases));
            } else if (request.equals("POST /revoke")) {
                return revoke(exchange, host, client);
            }
            String type = FILES.get(file);
            return type == null
                    ? new Answer(404, "there is no " + request)
                    : new Answer(200, type, Resources.text(file));
        } catch (IllegalArgumentException e) {
            return new Answer(400, message(e));
        } catch (LeaseUnavailableException e) {
            return new Answer(503, "nothing was changed: " + message(e));
        } catch (LeaseOutcomeUnknownException e) {
            return new Answer(
                    502, "the store did not answer, so the lease may or may not have been revoked: " + message(e));
        } catch (LeaseException e) {
            return new Answer(502, message(e));
        } catch (InterruptedException e) {
            return new Answer(503, "the page is being stopped; the lease may have been revoked");
        } catch (RuntimeException e) {
            console.tell("a request of a browser failed: " + e, Map.of("error", "Ui"));
            return new Answer(
                    500, "an error in leasehold itself: " + e.getClass().getSimpleName());
        }
    }

    private String message(RuntimeException e) {
        return ClassNames.removeFrom(Console.withoutCredentials(console.reasonOf(e)));
    }

    private static String header(HttpExchange exchange, String name) {
        return Objects.requireNonNullElse(exchange.getRequestHeaders().getFirst(name), "");
    }

    /**
     * Whether a request was meant for this page. A foreign web page can make its own name lead to this host, and would then read this one (DNS
     * rebinding). It cannot do that with an address.
     */
    private boolean isOurs(String authority) {
        String host = authority.toLowerCase(Locale.ROOT).replaceFirst(":\\d+$", "");
        return names.contains(host) || ADDRESS.matcher(host).matches();
    }

    private static Map<String, String> query(URI uri) {
        Map<String, String> query = new LinkedHashMap<>();
        for (String part : Objects.requireNonNullElse(uri.getRawQuery(), "").split("&", -1)) {
            String[] sides = part.split("=", 2);
            query.put(sides[0], sides.length == 1 ? "" : URLDecoder.decode(sides[1], StandardCharsets.UTF_8));
        }
        return query;
    }

    /** What the last poll has shown, as far as a browser wants it. */
    private Map<String, Object> leases(Map<String, String> query, Instant now) {
        Result result = monitor.result();
        List<PageRow> keys = new ArrayList<>();
        result.keys().forEach(seen -> keys.add(PageRow.of(seen.view(), seen.since())));
        result.unreadable().forEach(record -> keys.add(PageRow.of(RecordView.of(record), Instant.EPOCH)));
        String find = PageRow.forSearch(query.getOrDefault("find", ""));
        boolean sumsUp = query.containsKey("recipes");
        List<PageRow> rows = sumsUp ? PageRow.withRecipes(keys, key -> RecipeView.recipeOf(key, prefix)) : keys;
        List<PageRow> found =
                rows.stream().filter(row -> find.isEmpty() || row.has(find)).toList();
        Map<String, Integer> states = new LinkedHashMap<>();
        RecordView.STATES.forEach(state -> states.put(state, 0));
        found.forEach(row -> states.merge(row.state(), 1, Integer::sum));
        String state = query.getOrDefault("state", "");
        List<PageRow> chosen = found.stream()
                .filter(row -> state.isEmpty() || row.state().equals(state))
                .sorted(PageRow.order(query.getOrDefault("sort", "")))
                .toList();
        // the losses come first, so that unclear ends do not hide them
        List<Change> changes = new ArrayList<>(result.losses());
        changes.addAll(result.unclearEnds());
        if (query.containsKey("all")) {
            changes.addAll(result.others());
            changes.sort(Comparator.comparing(Change::at).reversed());
        }

        Map<String, Object> answer = new LinkedHashMap<>();
        answer.put("provider", providerName);
        answer.put("isWholeUri", isWholeUri);
        answer.put("prefix", prefix);
        answer.put("now", now);
        answer.put("periodMillis", period.toMillis());
        answer.put("mayChange", authorization.isPresent());
        result.firstPoll().ifPresent(first -> answer.put("firstLook", first));
        result.lastPoll().ifPresent(last -> answer.put("lastLook", last));
        monitor.outage(now).ifPresent(outage -> answer.put("outage", outage));
        monitor.gracePeriod()
                .ifPresent(grace ->
                        answer.put("gracePeriod", Map.of("cause", GraceNotice.CAUSE, "ends", grace.endsAfter(now))));
        answer.put("keys", keys.size());
        answer.put("hasAllKeys", result.hasAllKeys());
        answer.put("states", states);
        answer.put("found", chosen.size());
        answer.put(
                "leases",
                chosen.stream()
                        .limit(limit(query, "rows", 100))
                        .map(PageRow::fields)
                        .toList());
        keys.stream()
                .filter(row -> row.key().equals(query.get("open")))
                .forEach(row -> answer.put("opened", row.fields()));
        answer.put("unclearEnds", result.unclearEnds().size());
        answer.put("changes", changes.size());
        answer.put("latest", changes.stream().limit(limit(query, "changes", 5)).toList());
        answer.put("lossesPerMinute", result.lossesPerMinute());
        answer.put("outages", result.outages());
        return answer;
    }

    private static int limit(Map<String, String> query, String name, int usual) {
        String text = query.getOrDefault(name, Integer.toString(usual));
        if (!text.matches("\\d{1,4}") || Integer.parseInt(text) > MAX_ROWS) {
            throw new IllegalArgumentException(name + " is '" + text + "'; the maximum is " + MAX_ROWS);
        }
        return Integer.parseInt(text);
    }

    /** Takes a lease away, or hands it over. The page sends the token in a header, which no foreign page can. */
    private Answer revoke(HttpExchange exchange, String host, LeaseClient client)
            throws IOException, InterruptedException {
        if (authorization.isEmpty()) {
            return new Answer(403, "this page is read-only; start it with --token-file to change leases");
        }
        String origin = header(exchange, "Origin");
        if (!origin.isEmpty() && !isSameOrigin(origin, host)) {
            return new Answer(403, "a page of " + origin + " cannot change leases");
        }
        byte[] given = header(exchange, "Authorization").getBytes(StandardCharsets.UTF_8);
        if (!MessageDigest.isEqual(authorization.get(), given)) { // in constant time
            console.tell(
                    "a browser at " + exchange.getRemoteAddress() + " gave a wrong token",
                    Map.of("error", "WrongToken"));
            return new Answer(401, "the token is wrong; it is in the file that --token-file names");
        }
        byte[] body = exchange.getRequestBody().readNBytes(MAX_REQUEST_BYTES + 1);
        if (body.length > MAX_REQUEST_BYTES) {
            return new Answer(413, "the request has more than " + MAX_REQUEST_BYTES + " bytes");
        }
        JsonNode request = Console.parseJson(new String(body, StandardCharsets.UTF_8));
        String key = request.path("key").asText();
        Optional<HolderId> successor = Optional.of(request.path("successor").asText())
                .filter(name -> !name.isEmpty())
                .map(HolderId::of);
        RevokeOrder order = new RevokeOrder(
                request.path("who").asText(), request.path("why").asText(), Urgency.AFTER_TTL, successor);
        // somebody else may hold the key since the page was drawn
        String now = client.inspect(key)
                .flatMap(LeaseRecord::leaseId)
                .map(LeaseId::toString)
                .orElse("");
        if (!now.equals(request.path("leaseId").asText())) {
            return new Answer(409, "the lease that you saw is over; nothing was changed. Look who holds the key now");
        }
        String done = RevokeCommand.sentence(key, order, client.admin().revoke(key, order, TIMEOUT));
        print(
                order.who() + " " + done + " (" + order.why() + ")",
                Map.of("who", order.who(), "why", order.why(), "done", done));
        return new Answer(200, done);
    }

    private boolean isSameOrigin(String origin, String host) {
        String authority = origin.replaceFirst("^https?://", "");
        return authority.equalsIgnoreCase(host)
                || names.contains(authority.toLowerCase(Locale.ROOT).replaceFirst(":\\d+$", ""));
    }
}
