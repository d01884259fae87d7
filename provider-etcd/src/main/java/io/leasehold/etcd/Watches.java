package io.leasehold.etcd;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import io.leasehold.LeaseScheduler;
import io.leasehold.ProviderContext;
import io.leasehold.Watch;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.DaemonThreads;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches of single keys, each a stream that its server ends when it has no leader. When a stream ends, for whatever reason, the
 * stream is closed, which stops jetcd's own repetition, and the key is watched again after a pause that grows to {@link #LONGEST_PAUSE}: from the revision that
 * follows the last one seen, or from now if that was compacted or the server has gone back behind it. Each time a stream is live
 * it tells so, as a change may have been missed. Hints come on gRPC's threads.
 */
final class Watches implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Watches.class);
    private static final Duration FIRST_PAUSE = Duration.ofMillis(50);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(5);

    private final EtcdConnection connection;
    private final ProviderContext context;

    /** Opens and ends streams, because both take jetcd's lock. Its thread ends when idle; after {@link #close} the caller's does the work. */
    private final ThreadPoolExecutor worker;

    private final Set<KeyWatch> open = ConcurrentHashMap.newKeySet();

    Watches(EtcdConnection connection, ProviderContext context) {
        this.connection = connection;
        this.context = context;
        this.worker = new ThreadPoolExecutor(
                1,
                1,
                1,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                DaemonThreads.named("leasehold-etcd-watch"),
                (task, closed) -> task.run());
        worker.allowCoreThreadTimeOut(true);
    }

    /** Gives each value that is written. The hint comes when a change may have been missed, and when the key was deleted. */
    Watch watch(ByteSequence path, Consumer<KeyValue> onPut, Runnable onHint) {
        KeyWatch watch = new KeyWatch(path, onPut, onHint);
        open.add(watch);
        worker.execute(watch::open);
        return watch;
    }

    @Override
    public void close() {
        worker.shutdown();
        open.forEach(KeyWatch::close);
    }

    /** One key, over any number of streams. */
    private final class KeyWatch implements Watch {
        private final ByteSequence path;
        private final Consumer<KeyValue> onPut;
        private final Runnable onHint;

        /** The number of the present stream. What an earlier one still tells is ignored. */
        private int present;

        private @Nullable Watch watcher;
        private LeaseScheduler.Timer timer = () -> {};
        private final Backoff backoff = Backoff.withJitter(FIRST_PAUSE, LONGEST_PAUSE);
        private long nextRevision;
        private volatile boolean isClosed;

        KeyWatch(ByteSequence path, Consumer<KeyValue> onPut, Runnable onHint) {
            this.path = path;
            this.onPut = onPut;
            this.onHint = onHint;
        }

        private void open() {
            int stream;
            long from;
            synchronized (this) {
                if (isClosed || worker.isShutdown()) {
                    return;
                }
                stream = ++present;
                from = nextRevision;
            }
            EtcdClient client = connection.client();
            Consumer<Throwable> onError = failure -> {
                LOG.debug("a watch of etcd ended", failure);
                connection.streamFailed(client, failure);
                ended(stream, EtcdErrors.isCompacted(failure));
            };
            try {
                Watch opened = client.watch(
                        path,
                        from,
                        io.etcd.jetcd.Watch.listener(
                                response -> told(stream, from, response), onError, () -> ended(stream, false)));
                synchronized (this) {
                    if (!isClosed && stream == present) {
                        watcher = opened;
                        return;
                    }
                }
                opened.close(); // the stream has ended already
            } catch (RuntimeException e) {
                onError.accept(e);
            }
        }

        private void told(int stream, long from, WatchResponse response) {
            if (response.isCreatedNotify()) {
                long revision = response.getHeader().getRevision();
                if (revision < from - 1) {
                    ended(stream, true); // the server has lost what we have seen
                    return;
                }
                synchronized (this) {
                    backoff.reset();
                    nextRevision = Math.max(from, revision + 1);
                }
                tell(onHint);
            }
            for (WatchEvent event : response.getEvents()) {
                synchronized (this) {
                    nextRevision = event.getKeyValue().getModRevision() + 1;
                }
                tell(
                        event.getEventType() == WatchEvent.EventType.PUT
                                ? () -> onPut.accept(event.getKeyValue())
                                : onHint);
            }
        }

        private void tell(Runnable change) {
            if (!isClosed) {
                change.run();
            }
        }

        /** The server ended the stream, or the client did. If what follows the last revision is lost, the next stream begins with now. */
        private void ended(int stream, boolean isRevisionLost) {
            Watch ending;
            synchronized (this) {
                if (isClosed || stream != present) {
                    return;
                }
                present++;
                ending = watcher;
                watcher = null;
                nextRevision = isRevisionLost ? 0 : nextRevision;
                timer = context.scheduler().schedule(() -> worker.execute(this::open), backoff.next());
            }
            if (ending != null) {
                ending.close();
            }
        }

        @Override
        public void close() {
            Watch ending;
            synchronized (this) {
                isClosed = true;
                timer.cancel();
                ending = watcher;
                watcher = null;
            }
            open.remove(this);
            if (ending != null) {
                worker.execute(ending::close);
            }
        }
    }
}
