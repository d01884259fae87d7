package io.leasehold.raft.member.internal.consensus;

import io.leasehold.LeaseClock;
import io.leasehold.raft.member.ExpiryIndex;
import io.leasehold.raft.member.ExpiryIndex.Expiry;
import io.leasehold.raft.member.internal.base.Threads;
import io.leasehold.raft.member.internal.storage.RecordTable;
import io.leasehold.raft.member.internal.storage.RecordTable.Change;
import io.leasehold.raft.member.internal.storage.RecordTable.Value;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.Event;
import io.leasehold.raft.protocol.Expire;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes the expiry of each record whose TTL has passed, while this member leads. A new leader restarts all TTLs. So a change of the leader
 * delays an expiry, and never brings it forward.
 */
@SuppressWarnings("ReferenceEquality") // why: it asks for the same object
public final class Expiries implements AutoCloseable, RecordTable.Listener {

    private static final Logger LOG = LoggerFactory.getLogger(Expiries.class);
    private static final int AT_ONCE = 1_000;
    private static final Duration AGAIN_AFTER = Duration.ofMillis(500);
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LeaseClock clock;
    private final RecordTable table;
    private final Supplier<ExpiryIndex> indexes;
    private final Function<Command, CompletableFuture<?>> propose;
    private final Thread thread;

    /** Only while this member leads. */
    private volatile @Nullable ExpiryIndex index;

    private volatile boolean closed;

    public Expiries(
            RecordTable table,
            LeaseClock clock,
            Supplier<ExpiryIndex> indexes,
            Function<Command, CompletableFuture<?>> propose) {
        this.table = table;
        this.clock = clock;
        this.indexes = indexes;
        this.propose = propose;
        this.thread = Threads.start("expiry", this::run);
    }

    /**
     * This member leads from now on, or does not any more. A leader is notified of changes from here on, and its thread reads what was there before.
     */
    void lead(boolean now) {
        index = now ? indexes.get() : null;
        LockSupport.unpark(thread);
    }

    @Override
    public void changed(Change change) {
        ExpiryIndex present = index;
        if (present != null) {
            if (change.kind() == Event.Kind.WRITTEN && change.value().ttlMillis() > 0) {
                register(present, change.key(), change.value());
            } else {
                present.unregister(change.key());
            }
        }
    }

    private void register(ExpiryIndex to, String key, Value value) {
        if (value.ttlMillis() > 0 && !value.hasExpired()) {
            long deadline = clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(value.ttlMillis());
            OptionalLong earliest = to.earliest();
            to.register(new Expiry(key, value.version(), deadline));
            if (earliest.isEmpty() || deadline - earliest.getAsLong() < 0) {
                LockSupport.unpark(thread);
            }
        }
    }

    private void run() {
        @Nullable ExpiryIndex filled = null;
        while (!closed) {
            ExpiryIndex present = index;
            if (present == null) {
                LockSupport.park(this);
                continue;
            }
            if (present != filled) {
                filled = present;
                table.forEach((key, value) -> register(present, key, value));
            }
            present.pollExpired(clock.nanoTime(), AT_ONCE).forEach(expiry -> propose(present, expiry));
            OptionalLong earliest = present.earliest();
            long wait = earliest.isEmpty() ? MAX_WAIT_NANOS : earliest.getAsLong() - clock.nanoTime();
            if (wait > 0) {
                LockSupport.parkNanos(this, Math.min(wait, MAX_WAIT_NANOS));
            }
        }
    }

    /** If the entry is lost, it is proposed again while this member leads. */
    private void propose(ExpiryIndex from, Expiry expiry) {
        Command expire = Command.newBuilder()
                .setExpire(Expire.newBuilder().setKey(expiry.key()).setVersion(expiry.version()))
                .build();
        CompletableFuture<?> unused = propose.apply(expire).whenComplete((answer, failure) -> {
            if (failure != null && index == from) {
                LOG.debug("the expiry of '{}' was not applied", expiry.key(), failure);
                from.register(new Expiry(expiry.key(), expiry.version(), clock.nanoTime() + AGAIN_AFTER.toNanos()));
            }
        });
    }

    @Override
    public void close() {
        closed = true;
        LockSupport.unpark(thread);
    }
}
