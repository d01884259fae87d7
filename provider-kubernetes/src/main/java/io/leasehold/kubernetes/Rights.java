package io.leasehold.kubernetes;

import io.leasehold.Capability;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.kubernetes.ApiServer.Request;
import io.leasehold.recordstore.json.Json;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the API server which verbs this client may use on Leases, and withdraws the capabilities that need a missing one. It asks again after a request was
 * forbidden, and now and then while a verb is missing. Thread-safe.
 */
final class Rights implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Rights.class);

    private static final Map<Capability, List<String>> NEEDS =
            Map.of(Capability.PUSH_WATCH, List.of("watch"), Capability.FORGETS_KEYS, List.of("list", "delete"));
    private static final List<String> OPTIONAL_VERBS = List.of("list", "watch", "delete");
    private static final List<String> ALL_VERBS = List.of("get", "create", "patch", "list", "watch", "delete");

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
    private static final Duration LONGEST_PAUSE = Duration.ofMinutes(5);

    private final ApiServer server;
    private final ProviderContext context;
    private final Semaphore doubts = new Semaphore(0);
    private volatile List<String> missing = List.of();
    private @Nullable Thread checker;
    private boolean isClosed;

    Rights(ApiServer server, ProviderContext context) {
        this.server = server;
        this.context = context;
    }

    /** The first check, when the store opens. */
    void begin(Deadline deadline) throws InterruptedException {
        check(deadline);
        if (!missing.isEmpty()) {
            startChecker();
        }
    }

    /** Changes nothing if the server does not tell. Then a request that lacks its right still names it. */
    void check(Deadline deadline) throws InterruptedException {
        Optional<List<String>> told = missingOf(OPTIONAL_VERBS, deadline);
        if (told.isPresent()) {
            missing = told.get();
            report();
        }
    }

    /** Whether a verb is missing that the capability needs. */
    boolean prevent(Capability capability) {
        return !missingFor(capability).isEmpty();
    }

    private List<String> missingFor(Capability capability) {
        return NEEDS.getOrDefault(capability, List.of()).stream()
                .filter(missing::contains)
                .toList();
    }

    private void report() {
        synchronized (this) {
            if (isClosed) {
                return;
            }
        }
        for (Capability capability : List.of(Capability.PUSH_WATCH, Capability.FORGETS_KEYS)) {
            if (prevent(capability)) {
                context.withdrawn(capability, "this client may not " + describe(missingFor(capability)));
            } else {
                context.restored(capability);
            }
        }
    }

    private String describe(List<String> verbs) {
        return String.join(", ", verbs) + " leases.coordination.k8s.io in the namespace '" + server.namespace() + "'";
    }

    /** A request was forbidden. Does not block. */
    void doubt() {
        doubts.release();
        startChecker();
    }

    private synchronized void startChecker() {
        if (checker == null && !isClosed) {
            checker = DaemonThreads.start("leasehold-kubernetes-rights", this::checkWhileInDoubt);
        }
    }

    private void checkWhileInDoubt() {
        try {
            Backoff backoff = Backoff.withJitter(FIRST_PAUSE, LONGEST_PAUSE);
            while (goesOn()) {
                boolean unused = doubts.tryAcquire(backoff.next().toNanos(), TimeUnit.NANOSECONDS);
                doubts.drainPermits();
                check(new Deadline(TIMEOUT, LeaseClock.system()));
                TimeUnit.NANOSECONDS.sleep(FIRST_PAUSE.toNanos());
            }
        } catch (InterruptedException e) {
            LOG.trace("the store was closed", e);
        }
    }

    private synchronized boolean goesOn() {
        if (isClosed || (missing.isEmpty() && doubts.availablePermits() == 0)) {
            checker = null;
        }
        return checker != null;
    }

    List<String> advice(Deadline deadline) throws InterruptedException {
        return missingOf(ALL_VERBS, deadline).filter(verbs -> !verbs.isEmpty()).stream()
                .map(verbs -> "This client may not " + describe(verbs) + ". Add these verbs to its Role.")
                .toList();
    }

    private Optional<List<String>> missingOf(List<String> verbs, Deadline deadline) throws InterruptedException {
        List<String> denied = new ArrayList<>();
        try {
            for (String verb : verbs) {
                if (!isAllowed(verb, deadline)) {
                    denied.add(verb);
                }
            }
            return Optional.of(List.copyOf(denied));
        } catch (IOException | LeaseUnavailableException e) {
            LOG.debug("{} does not report the permissions of this client", server, e);
            return Optional.empty();
        }
    }

    private boolean isAllowed(String verb, Deadline deadline) throws IOException, InterruptedException {
        Json review = Json.object();
        review.putObject("spec")
                .putObject("resourceAttributes")
                .put("namespace", server.namespace())
                .put("group", "coordination.k8s.io")
                .put("resource", "leases")
                .put("verb", verb);
        Json answer = server.send(
                        Request.of("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", review), deadline)
                .require("review a permission");
        return answer.path("status", "allowed").asBoolean();
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        if (checker != null) {
            checker.interrupt();
        }
    }
}
