package io.leasehold.cli.base;

import io.leasehold.Capability;
import io.leasehold.LeaseClient;
import io.leasehold.ProviderSettings;
import io.leasehold.Secrets;
import io.leasehold.TextFile;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Finds the store of a command by its options, the environment or the default, and opens a client of it. */
public abstract class ProviderCommand extends BaseCommand {

    @Option(names = "--provider", paramLabel = "URI", description = """
            Where the leases are stored, for example file:///var/lib/leases. Default: $LEASEHOLD_PROVIDER. If that is not set, \
            leasehold uses a directory of this user on this host: $XDG_STATE_HOME/leasehold/leases, or \
            ~/.local/state/leasehold/leases. It refuses that if the variable is empty, as PID 1, for a job of cron, \
            and if this option stands behind COMMAND.
            Other users can see this option in the list of processes. If the URI has a password, use the environment variable \
            or --provider-file.""")
    @Nullable
    String provider;

    @Option(
            names = "--provider-file",
            paramLabel = "FILE",
            description = "Read the URI from the first line of FILE that is neither empty nor a # comment.")
    @Nullable
    Path providerFile;

    @Option(names = "--moving-to", paramLabel = "URI", description = """
            The new store, while leases move there; see 'leasehold move'. Default: $LEASEHOLD_MOVING_TO.""")
    @Nullable
    String movingTo;

    private String uriInFile = "";
    private boolean isPipe;
    private boolean hasWarned;
    private boolean usesDefault;

    /** The URI of the new store, if the user gave one. */
    protected final Optional<String> newStore() {
        return Optional.ofNullable(movingTo)
                .or(() -> Optional.ofNullable(System.getenv("LEASEHOLD_MOVING_TO"))
                        .filter(uri -> !uri.isBlank()))
                .map(ProviderSettings::strip);
    }

    /** Prepares a client of that store, and of the new one if there is a move. */
    protected final LeaseClient.Builder clientOf(String uri, UnaryOperator<String> withSettings) {
        LeaseClient.Builder builder = LeaseClient.builder().uri(withSettings.apply(uri));
        ProviderSettings store = ProviderSettings.parse(uri);
        if (newStore().isEmpty() && !usesOtherServer()) {
            console.talksTo(store);
        }
        if (!hasWarned) {
            hasWarned = true;
            warnOfSlips(store);
        }
        newStore().map(withSettings).ifPresent(builder::movingTo);
        return builder;
    }

    /** Whether an outage may be that of another server than the store. */
    protected boolean usesOtherServer() {
        return false;
    }

    /** Whether this call makes little sense with a store that only this host sees. A script that asks for JSON may read stderr with it. */
    protected boolean expectsSharedStore() {
        return !json;
    }

    private void warnOfSlips(ProviderSettings store) {
        store.comment()
                .ifPresent(comment -> console.tell(
                        "warning: '" + comment + "' is no comment, but is read as a part of the URI",
                        Map.of("warning", "CommentInUri")));
        if (usesDefault && expectsSharedStore()) {
            console.tell(
                    "LEASEHOLD_PROVIDER is not set, so this covers only this host and user, in " + store.path()
                            + "; name a store with --provider",
                    Map.of("warning", "DefaultStore"));
        }
    }

    /** Opens a client of the provider. */
    protected final LeaseClient open() {
        return client("").open();
    }

    /** Opens a client of a store that deletes records. The refusal of another store begins with {@code problem}. */
    protected final LeaseClient openForgetting(String problem) throws InterruptedException {
        LeaseClient client = open();
        try {
            List<String> unused = client.admin().advice(Duration.ofSeconds(30)); // lets S3 test its deletions
            if (!client.traits().capabilities().contains(Capability.FORGETS_KEYS)) {
                throw new IllegalArgumentException(
                        problem + ": it does not have the capability " + Arguments.nameOf(Capability.FORGETS_KEYS));
            }
            return client;
        } catch (InterruptedException | RuntimeException e) {
            client.close();
            throw e;
        }
    }

    /** Prepares a client for the URI that is a parameter of the command. If it is empty, the options count. */
    protected final LeaseClient.Builder client(String parameter) {
        return clientOf(resolve(parameter, System.getenv()), UnaryOperator.identity());
    }

    /** The URI that the user gave, or the default. */
    protected final String resolve(String parameter, Map<String, String> environment) {
        Optional<String> given = named(parameter, environment);
        usesDefault = given.isEmpty();
        return given.map(ProviderSettings::strip).orElseGet(() -> {
            String own = defaultStore(environment);
            signOfMissingStore(environment).ifPresent(sign -> {
                throw new IllegalArgumentException("no store is named, and " + sign
                        + ". Pass --provider URI, or set LEASEHOLD_PROVIDER. If the leases are only for this host and user, pass --provider "
                        + own);
            });
            return own;
        });
    }

    /** Why the user has probably named a store that did not reach this command. With the default, each host would then run the job. */
    protected Optional<String> signOfMissingStore(Map<String, String> environment) {
        if (environment.containsKey("LEASEHOLD_PROVIDER")) {
            return Optional.of("LEASEHOLD_PROVIDER is empty");
        } else if (environment.containsKey("LEASEHOLD_URI")) {
            return Optional.of("LEASEHOLD_URI is only for Spring");
        }
        return ProcessHandle.current().pid() == 1
                ? Optional.of("this is the first process of a container")
                : Optional.empty();
    }

    private static String defaultStore(Map<String, String> environment) {
        String path = encode(stateDirectory(environment) + "/leases");
        return (path.startsWith("/") ? "file://" : "file:") + path; // behind two slashes, a Windows drive is a host
    }

    /** The URI that the user gave: as a parameter, by an option or by the environment. */
    protected final Optional<String> named(String parameter, Map<String, String> environment) {
        if (!parameter.isEmpty() && (provider != null || providerFile != null)) {
            throw new IllegalArgumentException("the store is given twice, as '" + Secrets.maskValue(parameter)
                    + "' and by an option; give it once");
        }
        if (provider != null && providerFile != null) {
            throw new IllegalArgumentException("--provider and --provider-file are both given; give only one");
        }
        if (provider != null) {
            return Optional.of(provider);
        }
        if (providerFile != null) {
            if (uriInFile.isEmpty() || !isPipe) { // a pipe can be read only once
                isPipe = !Files.isRegularFile(providerFile);
                uriInFile = firstLine("--provider-file", providerFile);
            }
            if (uriInFile.isEmpty()) {
                throw new IllegalArgumentException("--provider-file " + providerFile + " has no URI in its first line");
            }
            return Optional.of(uriInFile);
        }
        return Stream.of(parameter, environment.getOrDefault("LEASEHOLD_PROVIDER", ""))
                .filter(given -> !given.isEmpty())
                .findFirst();
    }

    /** Reads the first line that is neither blank nor a comment, of the file that an option names. It is empty if there is none. */
    protected static String firstLine(String option, Path file) {
        try (TextFile text = TextFile.openSmall(file)) {
            Optional<String> line = text.nextLine();
            while (line.filter(read -> read.startsWith("#")).isPresent()) {
                line = text.nextLine();
            }
            return line.orElse("");
        } catch (IOException e) {
            throw new IllegalArgumentException(option + " " + file + " cannot be read: " + TextFile.reason(e), e);
        }
    }

    /**
     * The URI for a client that holds a lease for COMMAND. The {@code file:} provider gets two settings more. It must know the session
     * of COMMAND: when this process dies, it gives the key to others only after COMMAND has ended. And it must know where to
     * remember what it saw, because a command that tries once does not see for long.
     */
    protected static String forCommand(String uri, OptionalLong session, Map<String, String> environment) {
        if (!uri.startsWith("file:")) {
            return uri;
        }
        String settings = "observations=" + encode(stateDirectory(environment) + "/observations");
        if (session.isPresent()) {
            settings += "&companion=" + session.getAsLong();
        }
        return uri + (uri.contains("?") ? "&" : "?") + settings;
    }

    /** The directory for state of this user, as the XDG base directory specification defines it. */
    private static String stateDirectory(Map<String, String> environment) {
        String state = environment.getOrDefault("XDG_STATE_HOME", "").strip();
        String home = environment
                .getOrDefault("HOME", System.getProperty("user.home", "."))
                .strip();
        return (state.startsWith("/") ? state : home + "/.local/state") + "/leasehold";
    }

    private static String encode(String path) {
        return URLEncoder.encode(path, StandardCharsets.UTF_8)
                .replace("+", "%20")
                .replace("%2F", "/");
    }
}
