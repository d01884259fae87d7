package io.leasehold.local;

import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore.Changes;
import io.leasehold.recordstore.RecordStoreProvider.HolderWitness;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.spi.DaemonThreads;
import java.io.IOException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells who waits for a key that its file was written: at once for writes of this store, by the operating system for those of others. Where the
 * system cannot push, or stops to, it says so once and goes on with the former. Also tells when the holder's process has ended.
 */
@SuppressWarnings("ReferenceEquality") // why: it asks for the same object
final class DirectoryWatch {

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryWatch.class);

    /** How long a death can go unnoticed, besides the time that a look takes. */
    private static final Duration DEATH_PERIOD = Duration.ofMillis(200);

    private final Map<Path, List<Waiter>> waiters = new ConcurrentHashMap<>();
    private final LeaseDirectory directory;
    private final ScheduledExecutorService io;
    private final HolderWitness witness;
    private final Consumer<String> onLoss;
    private @Nullable WatchService service;
    private boolean isListening;
    private @Nullable Future<?> looking;

    /** {@code onLoss} gets the reason if the system cannot push, now or later. */
    DirectoryWatch(
            LeaseDirectory directory, ScheduledExecutorService io, HolderWitness witness, Consumer<String> onLoss) {
        this.directory = directory;
        this.io = io;
        this.witness = witness;
        this.onLoss = onLoss;
        try {
            WatchService opened = directory.path().getFileSystem().newWatchService();
            service = opened;
            if (opened.getClass().getSimpleName().startsWith("Polling")) {
                throw new IOException("this platform's directory watch polls every few seconds");
            }
            // shows that the system can push. More than the rare deletions would wake two threads for each write
            // while nobody waits
            directory.path().register(opened, StandardWatchEventKinds.ENTRY_DELETE);
        } catch (IOException | UnsupportedOperationException e) {
            isListening = true; // there is nothing to listen to
            lost(e);
        }
    }

    private void lost(Exception cause) {
        onLoss.accept("directory " + directory.path() + " cannot be watched: " + cause.getMessage());
    }

    Watch begin(String key, Changes changes) {
        Waiter waiter = new Waiter(key, changes);
        synchronized (this) {
            if (service != null && !isListening) {
                isListening = true;
                listen(service);
            }
            waiters.computeIfAbsent(waiter.file, absent -> new CopyOnWriteArrayList<>())
                    .add(waiter);
            if (looking == null) {
                long period = DEATH_PERIOD.toNanos();
                looking = io.scheduleWithFixedDelay(this::lookForDeaths, period, period, TimeUnit.NANOSECONDS);
            }
        }
        waiter.fire();
        return waiter;
    }

    private void listen(WatchService opened) {
        try {
            // a file that is written in place is modified; a rename over it is a creation on Linux
            directory
                    .path()
                    .register(opened, StandardWatchEventKinds.ENTRY_CREATE, StandardWatchEventKinds.ENTRY_MODIFY);
            DaemonThreads.start("leasehold-file-watch", () -> dispatchAll(opened));
        } catch (IOException e) {
            lost(e);
        } catch (ClosedWatchServiceException e) {
            LOG.debug("the store is closed, so that nothing is pushed any more");
        }
    }

    private void dispatchAll(WatchService opened) {
        try {
            WatchKey key;
            do {
                key = opened.take();
                key.pollEvents().forEach(this::dispatch);
            } while (key.reset());
            onLoss.accept("the watched directory was removed");
            waiters.keySet().forEach(this::changed);
        } catch (ClosedWatchServiceException | InterruptedException e) {
            LOG.debug("the directory watch ends"); // nobody else knows this thread, so both mean close()
        }
    }

    private void dispatch(WatchEvent<?> event) {
        if (event.kind() == StandardWatchEventKinds.OVERFLOW) {
            waiters.keySet().forEach(this::changed);
        } else {
            changed(directory.path().resolve((Path) event.context()));
        }
    }

    /** Tells who waits for that file. */
    void changed(Path file) {
        waiters.getOrDefault(file, List.of()).forEach(Waiter::fire);
    }

    /** Looks at each process once, whatever the number of keys it holds. */
    private void lookForDeaths() {
        Map<String, Boolean> gone = new HashMap<>();
        waiters.values().forEach(all -> all.forEach(waiter -> waiter.lookForDeath(gone)));
    }

    void close() {
        waiters.clear();
        try {
            if (service != null) {
                service.close();
            }
        } catch (IOException e) {
            LOG.warn("closing the directory watch failed", e);
        }
    }

    /** Somebody who waits for a key. */
    private final class Waiter implements Watch {
        private final String key;
        private final Path file;
        private final Changes changes;
        private Optional<String> process = Optional.empty();
        private volatile boolean isStale = true;
        private volatile boolean hasEnded;

        private Waiter(String key, Changes changes) {
            this.key = key;
            this.file = directory.record(key);
            this.changes = changes;
        }

        private void fire() {
            isStale = true;
            if (!hasEnded) {
                changes.mayHaveChanged();
            }
        }

        /** Reads the record only after it changed. */
        private void lookForDeath(Map<String, Boolean> gone) {
            try {
                if (isStale) {
                    isStale = false;
                    process = directory
                            .read(key)
                            .map(found -> RecordCodec.decode(key, found.newest().payload()))
                            .filter(LeaseRecord::namesLease)
                            .flatMap(LeaseRecord::process);
                }
                if (!hasEnded && process.isPresent() && gone.computeIfAbsent(process.get(), witness::isProvablyGone)) {
                    process = Optional.empty();
                    changes.mayHaveChanged();
                }
            } catch (IOException | RuntimeException e) {
                isStale = true;
                LOG.debug("whether the holder of '{}' is gone cannot be told", key, e);
            }
        }

        @Override
        public void close() {
            hasEnded = true;
            synchronized (DirectoryWatch.this) {
                waiters.computeIfPresent(file, (same, all) -> all.remove(this) && all.isEmpty() ? null : all);
                if (waiters.isEmpty() && looking != null) {
                    looking.cancel(false);
                    looking = null;
                }
            }
        }
    }
}
