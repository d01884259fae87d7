package io.leasehold.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.Capability;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits.WaitBound;
import io.leasehold.Watch;
import io.leasehold.kubernetes.ApiServer.Request;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.json.Json;
import io.leasehold.recordstore.spi.BlockingStore;
import io.leasehold.recordstore.spi.Pages;
import io.leasehold.recordstore.spi.RequestRunner;
import io.leasehold.recordstore.spi.Retries;
import io.leasehold.spi.Causes;
import io.leasehold.spi.Deadline;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URLEncoder;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps each record in a Lease. The version is the {@code resourceVersion}. Thread-safe. */
final class KubernetesRecordStore extends BlockingStore<Client> {

    private static final Logger LOG = LoggerFactory.getLogger(KubernetesProviderFactory.class);

    private static final int PAGE = 500;

    private static final WaitBound UNTIL_NEXT_POLL = new WaitBound(Duration.ofSeconds(1), 0.6);

    private final ApiServer server;
    private final int checksPerSecond;
    private final Rights rights;
    private final LeaseWatch watch;
    private final Revisions revisions = new Revisions(LOG::warn);
    private final Transitions transitions = new Transitions();

    KubernetesRecordStore(ApiServer server, int checksPerSecond, ProviderContext context) {
        super(server.calls, server.heartbeats);
        this.server = server;
        this.checksPerSecond = checksPerSecond;
        this.rights = new Rights(server, context);
        this.watch = new LeaseWatch(server, rights::doubt, this::noted);
    }

    /** Waits for a server that is away or busy, and fails at once for one that refuses this client. */
    void open(Deadline deadline) throws InterruptedException {
        int addresses = server.addresses.all().size(); // a silent one must leave time for the next
        AtomicBoolean hasTried = new AtomicBoolean();
        Answer answer = Retries.within(deadline.left(), failure -> !isUntrusted(failure), left -> {
            try {
                // The first heartbeat shall find its connection open. Further tries go as calls do, over HTTP/1.1.
                RequestRunner<Client> runner = hasTried.getAndSet(true) ? server.calls : server.heartbeats;
                Answer first =
                        server.send(runner, Request.get(pathOf(LeaseAdmin.CLEANUP)), within(left.dividedBy(addresses)));
                if (first.mayPass()) {
                    Json unused = first.require("read a Lease");
                }
                return first;
            } catch (IOException e) {
                throw new LeaseUnavailableException(server + " cannot be used: " + e, e);
            }
        });
        try {
            Optional<LeaseObject> unused = leaseOf(answer, "get", LeaseAdmin.CLEANUP);
        } catch (IOException e) {
            throw new LeaseUnavailableException(server + " cannot be used: " + e.getMessage(), e);
        }
        rights.begin(deadline);
    }

    private static boolean isUntrusted(Throwable failure) {
        return Causes.include(failure, CertificateException.class);
    }

    /** A status 5xx or a broken connection. What the server has refused has no such cause. */
    static boolean mayPass(Exception failure) {
        return Causes.include(failure, IOException.class) && !Causes.isUnreachable(failure);
    }

    @Override
    public StoreFeatures features(StoreFeatures declared) {
        StoreFeatures.Builder live = super.features(declared).toBuilder().maxChecksPerSecond(checksPerSecond);
        if (rights.prevent(Capability.PUSH_WATCH)) {
            live.waiting(UNTIL_NEXT_POLL, UNTIL_NEXT_POLL, declared.traits().requestsPerTtlWaiting());
        }
        return live.build();
    }

    /** A read that names no version comes from a quorum of the cluster's etcd. */
    @Override
    protected Optional<Stored> read(Client client, String key, Duration timeout) throws IOException {
        Deadline deadline = within(timeout);
        Optional<LeaseObject> lease = leaseOf(server.send(client, Request.get(pathOf(key)), deadline), "get", key);
        if (lease.isEmpty()) {
            return Optional.empty();
        }
        long lowestTerm = lease.get().lacksGrant(key) && !key.equals(LeaseAdmin.CLEANUP)
                ? read(client, LeaseAdmin.CLEANUP, deadline.left())
                        .map(cleanup -> cleanup.record().term())
                        .orElse(1L)
                : 1;
        return Optional.of(lease.get().stored(key, lowestTerm));
    }

    /** Changes with PATCH, because a PUT would create a deleted Lease again, whatever its version. */
    @Override
    protected Written compareAndSet(Client client, String key, Version expected, LeaseRecord record, Duration timeout)
            throws IOException {
        if (ElectorSpec.namesOtherElector(record) && record.revoked().isPresent()) {
            throw new LeaseUnavailableException(
                    "'" + key + "' is held by " + record.holder().orElseThrow()
                            + ", an elector that would not notice a revocation; stop that process instead");
        }
        boolean isNew = expected.equals(Version.ABSENT);
        LeaseObject next = LeaseObject.of(key, expected, record);
        transitions.after(key, expected, record).ifPresent(next::countTransitions);
        Json lease = next.json();
        Request request = isNew ? Request.of("POST", server.leases(), lease) : Request.of("PATCH", pathOf(key), lease);
        Answer answer = server.send(client, request, within(timeout));
        return leaseOf(answer, isNew ? "create" : "patch", key)
                .map(written -> Written.as(written.version().noting(record)))
                .orElse(Written.REFUSED);
    }

    @Override
    protected boolean delete(Client client, String key, Version expected, Duration timeout) throws IOException {
        if (expected.equals(Version.ABSENT)) {
            return false;
        }
        Json options = Json.object();
        options.putObject("preconditions").put("resourceVersion", expected.text());
        Answer answer = server.send(client, Request.of("DELETE", pathOf(key), options), within(timeout));
        if (answer.isForbidden()) {
            rights.doubt();
        }
        return leaseOf(answer, "delete", key).isPresent();
    }

    /** Empty if the Lease is missing, exists already or has another version. */
    private Optional<LeaseObject> leaseOf(Answer answer, String verb, String key) throws IOException {
        return answer.isRefusalOfLease()
                ? Optional.empty()
                : Optional.of(noted(answer.require(verb + " the Lease of '" + key + "'")));
    }

    private LeaseObject noted(Json json) {
        LeaseObject lease = new LeaseObject(json);
        revisions.note(lease);
        transitions.note(lease);
        return lease;
    }

    private String pathOf(String key) {
        return server.leases() + "/" + LeaseObject.nameOf(key);
    }

    private static Deadline within(Duration timeout) {
        return new Deadline(timeout, LeaseClock.system());
    }

    @Override
    public long leastFirstGeneration() {
        return revisions.highest();
    }

    /** Other electors would take a Lease whose {@code renewTime} stands still. */
    @Override
    public boolean allowsSession(String key) {
        return !LeaseObject.isOwnName(key);
    }

    @Override
    public Iterable<String> keys(String prefix, Duration timeout) {
        Deadline deadline = within(timeout);
        return () -> new Pages<>(new KeyPages(prefix, () -> deadline.required("listing the Leases"), nameless -> {}));
    }

    @Override
    public Stream<String> scanKeys(
            String prefix, Supplier<Duration> timeouts, Consumer<InvalidLeaseRecordException> nameless) {
        return new Pages<>(new KeyPages(prefix, timeouts, nameless)).stream();
    }

    @Override
    public Watch watch(String key, Changes changes) {
        return watch.add(key, changes);
    }

    @Override
    public List<String> advice(Duration timeout) throws InterruptedException {
        Deadline deadline = within(timeout);
        List<String> advice = new ArrayList<>(rights.advice(deadline));
        Revisions.warningAbout(presentVersion(deadline)).ifPresent(advice::add);
        return List.copyOf(advice);
    }

    /** A list has a version even if there is no Lease yet. Empty if this client may not list; then the advice names that verb. */
    private String presentVersion(Deadline deadline) throws InterruptedException {
        try {
            Answer answer = list("?limit=1", deadline.left());
            return answer.isForbidden()
                    ? ""
                    : answer.require("list the Leases")
                            .path("metadata", "resourceVersion")
                            .asText();
        } catch (IOException e) {
            throw new LeaseUnavailableException(server + " cannot be used: " + e, e);
        }
    }

    /** Repeats the request itself, because the provider cannot go on in the middle of a list. */
    private Answer list(String query, Duration timeout) throws InterruptedException {
        return Retries.within(timeout, KubernetesRecordStore::mayPass, left -> {
            try {
                Answer answer = server.send(Request.get(server.leases() + query), within(left));
                if (answer.mayPass()) {
                    Json unused = answer.require("list the Leases");
                }
                return answer;
            } catch (IOException e) {
                throw new LeaseUnavailableException(server + " cannot be used: " + e, e);
            }
        });
    }

    @Override
    public void close() {
        watch.close();
        rights.close();
        super.close();
    }

    /** Lists the Leases that have a record. The server knows no prefixes. */
    private final class KeyPages implements Pages.Source<String> {

        private final String prefix;
        private final Supplier<Duration> timeouts;
        private final Consumer<InvalidLeaseRecordException> nameless;
        private Optional<String> next = Optional.of("");

        KeyPages(String prefix, Supplier<Duration> timeouts, Consumer<InvalidLeaseRecordException> nameless) {
            this.prefix = prefix;
            this.timeouts = timeouts;
            this.nameless = nameless;
        }

        @Override
        public Optional<List<String>> next() throws IOException, InterruptedException {
            if (next.isEmpty()) {
                return Optional.empty();
            }
            String query = "?limit=" + PAGE + "&labelSelector=" + URLEncoder.encode(LeaseObject.RECORD, UTF_8)
                    + "&continue=" + URLEncoder.encode(next.get(), UTF_8);
            Answer answer = list(query, timeouts.get());
            if (answer.isForbidden()) {
                rights.doubt();
            }
            Optional<String> following = Optional.of(
                            answer.json().path("metadata", "continue").asText())
                    .filter(token -> !token.isEmpty());
            // etcd has compacted the state of the first page; the server offers to go on in the present one
            boolean isExpired = answer.status() == HttpURLConnection.HTTP_GONE && following.isPresent();
            List<String> keys = isExpired ? List.of() : keysOf(answer.require("list the Leases"));
            next = following;
            return Optional.of(keys);
        }

        private List<String> keysOf(Json page) {
            List<String> keys = new ArrayList<>();
            for (Json lease : page.path("items").elements()) {
                try {
                    Optional.of(new LeaseObject(lease).key())
                            .filter(key -> key.startsWith(prefix))
                            .ifPresent(keys::add);
                } catch (InvalidLeaseRecordException e) {
                    nameless.accept(e);
                }
            }
            return keys;
        }
    }
}
