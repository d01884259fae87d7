package io.leasehold.kubernetes;

import io.leasehold.LeaseClock;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore.Changes;
import io.leasehold.recordstore.json.Json;
import io.leasehold.recordstore.spi.KeyListeners;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.Deadline;
import java.io.IOException;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves all watches of a store with one watch of the API server: of one Lease if that suffices, and else of the namespace. Each connection begins with the
 * present state, so no version can be too old. Thread-safe.
 */
final class LeaseWatch implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseWatch.class);

    private static final Duration OPENING = Duration.ofSeconds(10);

    /** The server ends a watch after this time. One that goes on for longer has lost its connection. */
    private static final Duration LONGEST_WATCH = Duration.ofMinutes(5);

    /** A watch that nobody needs stays for up to this time: the next waiter often comes soon. */
    private static final Duration IDLE = Duration.ofSeconds(5);

    private static final Duration FIRST_PAUSE = Duration.ofMillis(50);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(2);

    private final ApiServer server;
    private final Runnable whenForbidden;
    private final Function<Json, LeaseObject> leases;
    private final KeyListeners listeners = new KeyListeners();

    /** The key of each watched Lease, by its name. */
    private final Map<String, String> keys = new HashMap<>();

    private @Nullable Reader reader;
    private boolean isClosed;

    LeaseWatch(ApiServer server, Runnable whenForbidden, Function<Json, LeaseObject> leases) {
        this.server = server;
        this.whenForbidden = whenForbidden;
        this.leases = leases;
    }

    Watch add(String key, Changes changes) {
        String name = LeaseObject.nameOf(key);
        Watch watch;
        boolean hasBegun;
        synchronized (this) {
            if (isClosed) {
                return Watch.NONE;
            }
            watch = listeners.add(key, changes);
            keys.put(name, key);
            hasBegun = follow(name);
        }
        if (hasBegun) {
            changes.mayHaveChanged();
        }
        return () -> remove(name, key, watch);
    }

    /** Returns whether the watch has begun already. */
    private boolean follow(String name) {
        if (reader != null && reader.only.map(name::equals).orElse(true)) {
            return reader.isConnected;
        }
        stopReader();
        reader = new Reader(keys.size() == 1 ? Optional.of(name) : Optional.empty());
        reader.thread.start();
        return false;
    }

    private synchronized void remove(String name, String key, Watch watch) {
        watch.close();
        if (!listeners.keys().contains(key)) {
            keys.remove(name);
        }
    }

    private synchronized Optional<String> keyOf(String name) {
        return Optional.ofNullable(keys.get(name));
    }

    private void stopReader() {
        if (reader != null) {
            reader.isStopped = true;
            reader.thread.interrupt();
            reader = null;
        }
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        keys.clear();
        stopReader();
    }

    /** Reads events on a thread of its own, and connects again until it is stopped. */
    private final class Reader {

        private final Optional<String> only;
        private final Thread thread = DaemonThreads.of("leasehold-kubernetes-watch", this::run);
        private volatile boolean isConnected;
        private volatile boolean isStopped;
        private final Backoff whileForbidden = Backoff.withJitter(FIRST_PAUSE, LONGEST_WATCH);

        Reader(Optional<String> only) {
            this.only = only;
        }

        private void run() {
            Backoff backoff = Backoff.withJitter(FIRST_PAUSE, LONGEST_PAUSE);
            try {
                while (isWanted()) {
                    Deadline healthy = after(LONGEST_PAUSE);
                    Duration asked = watchOnce();
                    if (healthy.isOver()) {
                        backoff.reset();
                    }
                    TimeUnit.NANOSECONDS.sleep(asked.plus(backoff.next()).toNanos());
                }
            } catch (InterruptedException e) {
                LOG.trace("the watch was stopped", e);
            }
        }

        private boolean isWanted() {
            synchronized (LeaseWatch.this) {
                if (!isStopped && keys.isEmpty()) {
                    stopReader();
                }
                return !isStopped;
            }
        }

        /** Returns how much longer to wait before the next watch, because the server has refused this one. */
        private Duration watchOnce() throws InterruptedException {
            // version 0 lets the server begin from its cache
            String query = "?watch=true&resourceVersion=0&timeoutSeconds=" + LONGEST_WATCH.toSeconds()
                    + only.map(name -> "&fieldSelector=metadata.name%3D" + name).orElse("");
            try {
                Optional<Answer> refusal = server.watch(server.leases() + query, after(OPENING), this::read);
                refusal.ifPresent(answer -> LOG.debug("{} has refused a watch: {}", server, answer));
                if (refusal.filter(Answer::isForbidden).isPresent()) {
                    whenForbidden.run();
                    // a server that starts forbids everything for a moment, and a Role may never change
                    return whileForbidden.next();
                }
                whileForbidden.reset();
                return refusal.map(Answer::retryAfter).orElse(Duration.ZERO);
            } catch (IOException | RuntimeException e) {
                LOG.debug("the watch of {} is broken", server, e);
                return Duration.ZERO;
            } finally {
                isConnected = false;
            }
        }

        private void read(Body events) throws IOException, InterruptedException {
            synchronized (LeaseWatch.this) {
                isConnected = true;
            }
            listeners.allMayHaveChanged();
            Deadline lost = after(LONGEST_WATCH.plus(OPENING));
            Deadline idle = after(IDLE);
            long unansweredBeforeSilence = server.unanswered();
            while (!lost.isOver()) {
                try {
                    Optional<String> line = events.nextLine(idle);
                    if (line.isEmpty() || !tell(Json.parse(line.get()))) {
                        return;
                    }
                    unansweredBeforeSilence = server.unanswered();
                } catch (HttpTimeoutException e) {
                    if (server.unanswered() != unansweredBeforeSilence) {
                        throw e; // this connection may be as dead as that of the request
                    }
                }
                if (idle.isOver()) {
                    if (!isWanted()) {
                        return;
                    }
                    idle = after(IDLE);
                }
            }
        }

        /** Returns false if the server has ended the watch with an error. */
        private boolean tell(Json event) {
            String type = event.path("type").asText();
            if (type.equals("ERROR")) {
                return false;
            }
            LeaseObject lease = leases.apply(event.path("object"));
            keyOf(lease.name()).ifPresent(key -> {
                if (type.equals("DELETED")) {
                    listeners.mayHaveChanged(key);
                } else {
                    listeners.wrote(key, () -> lease.storedAlone(key));
                }
            });
            return true;
        }
    }

    private static Deadline after(Duration time) {
        return new Deadline(time, LeaseClock.system());
    }
}
