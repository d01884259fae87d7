package io.leasehold.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore.Changes;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.Deadline;
import java.io.IOException;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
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
    private final Function<JsonNode, LeaseObject> leases;
    private final Map<String, List<Watcher>> watchersByName = new HashMap<>();
    private @Nullable Reader reader;
    private boolean isClosed;

    private record Watcher(String key, Changes changes, Object identity) {}

    LeaseWatch(ApiServer server, Runnable whenForbidden, Function<JsonNode, LeaseObject> leases) {
        this.server = server;
        this.whenForbidden = whenForbidden;
        this.leases = leases;
    }

    Watch add(String key, Changes changes) {
        String name = LeaseObject.nameOf(key);
        Watcher watcher = new Watcher(key, changes, new Object());
        if (register(name, watcher)) {
            changes.mayHaveChanged();
        }
        return () -> remove(name, watcher);
    }

    /** Returns whether the watch has begun already. */
    private synchronized boolean register(String name, Watcher watcher) {
        if (isClosed) {
            return false;
        }
        watchersByName.computeIfAbsent(name, any -> new ArrayList<>()).add(watcher);
        if (reader != null && reader.only.map(name::equals).orElse(true)) {
            return reader.isConnected;
        }
        stopReader();
        reader = new Reader(watchersByName.size() == 1 ? Optional.of(name) : Optional.empty());
        reader.thread.start();
        return false;
    }

    private synchronized void remove(String name, Watcher watcher) {
        List<Watcher> watchers = watchersByName.get(name);
        if (watchers != null && watchers.remove(watcher) && watchers.isEmpty()) {
            watchersByName.remove(name);
        }
    }

    private synchronized List<Watcher> watchersOf(String name) {
        return List.copyOf(watchersByName.getOrDefault(name, List.of()));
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
        watchersByName.clear();
        stopReader();
    }

    /** Reads events on a thread of its own, and connects again until it is stopped. */
    private final class Reader {

        private final Optional<String> only;
        private final Thread thread = DaemonThreads.of("leasehold-kubernetes-watch", this::run);
        private volatile boolean isConnected;
        private volatile boolean isStopped;
        private Duration whileForbidden = Duration.ZERO;

        Reader(Optional<String> only) {
            this.only = only;
        }

        private void run() {
            Duration pause = FIRST_PAUSE;
            try {
                while (isWanted()) {
                    Deadline healthy = after(LONGEST_PAUSE);
                    Duration asked = watchOnce();
                    pause = healthy.isOver() ? FIRST_PAUSE : Durations.min(pause.multipliedBy(2), LONGEST_PAUSE);
                    long spread = ThreadLocalRandom.current().nextLong(pause.toNanos() / 2, pause.toNanos());
                    TimeUnit.NANOSECONDS.sleep(asked.toNanos() + spread);
                }
            } catch (InterruptedException e) {
                LOG.trace("the watch was stopped", e);
            }
        }

        private boolean isWanted() {
            synchronized (LeaseWatch.this) {
                if (!isStopped && watchersByName.isEmpty()) {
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
                    whileForbidden =
                            Durations.min(whileForbidden.multipliedBy(2).plus(FIRST_PAUSE), LONGEST_WATCH);
                    return whileForbidden;
                }
                whileForbidden = Duration.ZERO;
                return refusal.map(Answer::retryAfter).orElse(Duration.ZERO);
            } catch (IOException | RuntimeException e) {
                LOG.debug("the watch of {} is broken", server, e);
                return Duration.ZERO;
            } finally {
                isConnected = false;
            }
        }

        private void read(Body events) throws IOException, InterruptedException {
            begin().forEach(watcher -> watcher.changes().mayHaveChanged());
            Deadline lost = after(LONGEST_WATCH.plus(OPENING));
            Deadline idle = after(IDLE);
            while (!lost.isOver()) {
                try {
                    Optional<String> line = events.nextLine(idle);
                    if (line.isEmpty() || !tell(Answer.JSON.readTree(line.get()))) {
                        return;
                    }
                } catch (HttpTimeoutException e) {
                    LOG.trace("no Lease has changed", e);
                }
                if (idle.isOver()) {
                    if (!isWanted()) {
                        return;
                    }
                    idle = after(IDLE);
                }
            }
        }

        private List<Watcher> begin() {
            synchronized (LeaseWatch.this) {
                isConnected = true;
                return watchersByName.values().stream().flatMap(List::stream).toList();
            }
        }

        /** Returns false if the server has ended the watch with an error. */
        private boolean tell(JsonNode event) {
            String type = event.path("type").asText();
            if (type.equals("ERROR")) {
                return false;
            }
            LeaseObject lease = leases.apply(event.path("object"));
            for (Watcher watcher : watchersOf(lease.name())) {
                if (type.equals("DELETED")) {
                    watcher.changes().mayHaveChanged();
                } else {
                    watcher.changes().wrote(() -> lease.storedAlone(watcher.key()));
                }
            }
            return true;
        }
    }

    private static Deadline after(Duration time) {
        return new Deadline(time, LeaseClock.system());
    }
}
