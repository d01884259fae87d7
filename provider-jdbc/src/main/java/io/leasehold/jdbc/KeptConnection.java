package io.leasehold.jdbc;

import io.leasehold.LeaseClock;
import io.leasehold.recordstore.spi.RequestRunner;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the store keeps a connection of the application's pool. It does so while leases are held, so that heartbeats never wait for the work
 * that they protect. It also does while borrowing is slow, so that the requests of a call do not each pay for it. But the pool must have given two
 * connections once: a single one may be all that the application has. Thread-safe.
 */
final class KeptConnection {

    private static final Logger LOG = LoggerFactory.getLogger(JdbcLeases.class);

    private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(15);

    private final Connector connector;
    private final LeaseClock clock;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    // guarded by this
    private final Map<String, Deadline> heldUntil = new LinkedHashMap<>();
    private final Backoff betweenChecks = Backoff.withoutJitter(Duration.ofSeconds(2), Duration.ofHours(1));
    private Deadline nextCheck;

    KeptConnection(Connector connector, LeaseClock clock) {
        this.connector = connector;
        this.clock = clock;
        this.nextCheck = new Deadline(Duration.ZERO, clock);
    }

    /** Notes for how long this key may need heartbeats. Zero ends that. */
    void keepFor(String key, Duration ttl) {
        if (connector.isPool()) {
            synchronized (this) {
                heldUntil.remove(key);
                if (!ttl.isZero()) {
                    heldUntil.put(key, new Deadline(ttl, clock));
                }
            }
        }
    }

    synchronized boolean isKept() {
        return (isNeeded() || connector.isSlowToBorrow()) && connector.hasGivenTwo();
    }

    private boolean isNeeded() {
        Iterator<Deadline> oldestFirst = heldUntil.values().iterator();
        while (oldestFirst.hasNext() && oldestFirst.next().isOver()) {
            oldestFirst.remove();
        }
        return !heldUntil.isEmpty();
    }

    /** Asks a pool that has never given two connections again, ever more rarely: it may only have been busy. Does not block. */
    void checkPoolSize(RequestRunner<SqlConnection> requests) {
        if (connector.isPool() && !connector.hasGivenTwo() && isCheckDue()) {
            try {
                requests.sendInBackground(CHECK_TIMEOUT, (first, timeout) -> warnUnlessPoolHasAnother(), () -> {});
            } catch (IllegalStateException e) {
                LOG.debug("the store is closed, so it keeps no connection", e);
            }
        }
    }

    private synchronized boolean isCheckDue() {
        boolean isDue = isNeeded() && nextCheck.isOver();
        if (isDue) {
            nextCheck = new Deadline(betweenChecks.next(), clock);
        }
        return isDue;
    }

    private boolean warnUnlessPoolHasAnother() {
        boolean hasAnother = connector.hasGivenTwo() || connector.poolHasAnother();
        if (!hasAnother && !hasWarned.getAndSet(true)) {
            LOG.warn("the data source gives no second connection, so heartbeats wait for the application's work;"
                    + " raise the size of its pool, or pass a URL");
        }
        return hasAnother;
    }
}
