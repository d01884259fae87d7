package io.leasehold.examples.wallet;

import io.leasehold.spring.CurrentLease;
import io.leasehold.spring.LeaderOnly;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.Lifecycle;
import org.springframework.stereotype.Component;

/** Reports the outbox to the partner, on the leader only. After a crash or a pause, the partner can get an entry twice. */
@Component
@LeaderOnly("outbox")
class OutboxRelay implements Lifecycle {

    private static final Logger LOG = LoggerFactory.getLogger(OutboxRelay.class);

    private final Outbox outbox;
    private final Partner partner;
    private volatile @Nullable ScheduledExecutorService poller;

    OutboxRelay(Outbox outbox, Partner partner) {
        this.outbox = outbox;
        this.partner = partner;
    }

    @Override
    public void start() {
        ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
        var _ = thread.scheduleWithFixedDelay(CurrentLease.propagate(this::relay), 0, 200, TimeUnit.MILLISECONDS);
        poller = thread;
    }

    @Override
    public void stop() {
        ScheduledExecutorService thread = poller;
        if (thread != null) {
            thread.close(); // waits for the batch that is under way
            poller = null;
        }
    }

    @Override
    public boolean isRunning() {
        return poller != null;
    }

    private void relay() {
        try {
            List<Long> entries = outbox.oldest();
            if (!entries.isEmpty()) {
                partner.report(entries);
                outbox.remove(entries);
            }
        } catch (RuntimeException e) { // would end the schedule, while this instance goes on leading
            LOG.warn("the outbox was not relayed: {}", e.toString());
        }
    }
}
