package io.leasehold.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Durations;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.Watch;
import io.leasehold.internal.SerialExecutor;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads a key's record after each notification, and at least every two seconds. Calls the listener if the record has changed. */
final class KeyWatch implements Watch {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);
    private static final Duration LONGEST_LOOK = Duration.ofSeconds(2);
    private static final Duration SHORTEST_LOOK = Duration.ofMillis(50);

    private final ProviderConnection provider;
    private final ClientThreads threads;
    private final Consumer<KeyWatch> onClose;
    private final String key;
    private final Consumer<LeaseRecord> listener;
    private final SerialExecutor callbacks;
    private final Watch hints;

    /** How often somebody asked for a look since the last one began. There is one look at a time. */
    private final AtomicInteger wanted = new AtomicInteger();

    private @Nullable LeaseRecord last; // used by looks only

    @GuardedBy("this")
    private LeaseScheduler.Timer timer = () -> {};

    private volatile boolean isClosed;
    private final AtomicBoolean isReading = new AtomicBoolean();

    KeyWatch(
            ProviderConnection provider,
            ClientThreads threads,
            String key,
            Consumer<LeaseRecord> listener,
            Consumer<KeyWatch> onClose) {
        this.provider = provider;
        this.threads = threads;
        this.onClose = onClose;
        this.callbacks = threads.newCallbackQueue();
        this.key = key;
        this.listener = listener;
        this.hints = provider.watch(key, this::look);
    }

    void look() {
        if (wanted.getAndIncrement() == 0) {
            threads.request(this::read);
        }
    }

    /** Looks again, in case the task or the timer for that was lost. */
    void repair() {
        callbacks.repair();
        threads.request(this::read);
    }

    private void read() {
        if (isReading.getAndSet(true)) {
            return;
        }
        try {
            int asked = wanted.get();
            readAndSchedule();
            wanted.addAndGet(-asked);
        } finally {
            isReading.set(false);
        }
        if (wanted.get() > 0 && !isClosed) {
            threads.request(this::read);
        }
    }

    private void readAndSchedule() {
        Duration next = LONGEST_LOOK;
        try {
            LeaseRecord record = provider.inspect(key).orElseGet(() -> LeaseRecord.neverUsed(key));
            report(record);
            if (!record.ttl().isZero()) {
                next = Durations.min(LONGEST_LOOK, record.ttl().dividedBy(2));
            }
        } catch (LeaseUnavailableException e) {
            LOG.debug("'{}' cannot be read now; looking again: {}", key, e.toString());
        } catch (LeaseException e) {
            LOG.warn("'{}' is watched but cannot be read", key, e);
        } catch (UnsupportedOperationException e) { // the client has connected only after the watch began
            LOG.warn("the watch of '{}' ends: {}", key, e.getMessage());
            close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        synchronized (this) {
            timer.cancel();
            if (isClosed) {
                return;
            }
            timer = threads.scheduler.schedule(this::look, Durations.max(SHORTEST_LOOK, next));
        }
    }

    private void report(LeaseRecord record) {
        if (!record.equals(last)) {
            last = record;
            callbacks.add(() -> {
                if (!isClosed) { // the listener may have been busy with an older state until now
                    listener.accept(record);
                }
            });
            callbacks.deliver();
        }
    }

    @Override
    public void close() {
        synchronized (this) {
            isClosed = true;
            timer.cancel();
        }
        hints.close();
        onClose.accept(this);
    }
}
