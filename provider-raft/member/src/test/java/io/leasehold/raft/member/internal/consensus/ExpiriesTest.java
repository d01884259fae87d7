package io.leasehold.raft.member.internal.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.raft.member.ExpiryIndex;
import io.leasehold.raft.member.internal.storage.RecordTable;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.Delete;
import io.leasehold.raft.protocol.Put;
import io.leasehold.testing.ManualClock;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The leader's timers. They fire in the order of their deadlines, so one that fires shows that no earlier one is left. */
class ExpiriesTest {

    private final ManualClock clock = new ManualClock();
    private final RecordTable table = new RecordTable(clock);
    private final List<String> proposed = new CopyOnWriteArrayList<>();
    private volatile ExpiryIndex index;
    private volatile boolean losesProposals;
    private final Expiries expiries = new Expiries(table, clock, () -> index = ExpiryIndex.create(), this::propose);

    @BeforeEach
    void listen() {
        table.listen(expiries);
    }

    @AfterEach
    void close() {
        expiries.close();
    }

    private CompletableFuture<?> propose(Command command) {
        proposed.add(command.getExpire().getKey() + "@" + command.getExpire().getVersion());
        return losesProposals
                ? CompletableFuture.failedFuture(new NotProposedException("busy"))
                : CompletableFuture.completedFuture(table.apply(command));
    }

    private long put(String key, long expected, long ttlMillis) {
        Put.Builder put = Put.newBuilder().setKey(key).setExpected(expected).setTtlMs(ttlMillis);
        return table.apply(Command.newBuilder().setPut(put).build()).getVersion();
    }

    private void awaitDeadline(long millisFromNow) {
        long deadline = clock.nanoTime() + Duration.ofMillis(millisFromNow).toNanos();
        await().until(() -> index.earliest().equals(OptionalLong.of(deadline)));
    }

    private void pass(long millis, String... expected) {
        clock.advance(Duration.ofMillis(millis));
        await().untilAsserted(() -> assertThat(proposed).containsExactly(expected));
    }

    /** A new leader reads the table on its own thread. */
    private void lead() {
        put("first", 0, 1);
        expiries.lead(true);
        awaitDeadline(1);
        pass(1, "first@1");
        proposed.clear();
    }

    @Test
    void aWriteRestartsTheTimerAndAReleaseOrDeletionEndsIt() {
        lead();
        long extended = put("extended", 0, 100);
        put("released", put("released", 0, 100), 0);
        Delete.Builder delete = Delete.newBuilder().setKey("deleted").setExpected(put("deleted", 0, 100));
        table.apply(Command.newBuilder().setDelete(delete).build());
        long silent = put("silent", 0, 120);
        clock.advance(Duration.ofMillis(50));
        extended = put("extended", extended, 100);

        pass(70, "silent@" + silent);
        pass(30, "silent@" + silent, "extended@" + extended);
    }

    @Test
    void aNewLeaderCountsEachTtlFromItsOwnBeginning() {
        long version = put("held", 0, 100);
        clock.advance(Duration.ofMillis(500));
        expiries.lead(true);
        awaitDeadline(100);
        assertThat(proposed).isEmpty();
        pass(100, "held@" + version);
    }

    @Test
    void aRecordExpiresOnceAlsoUnderSeveralLeaders() {
        lead();
        expiries.lead(false);
        long later = put("later", 0, 100);
        expiries.lead(true);
        awaitDeadline(100);
        pass(100, "later@" + later);
    }

    @Test
    void aLostExpiryIsProposedAgain() {
        lead();
        losesProposals = true;
        String expiry = "held@" + put("held", 0, 100);
        pass(100, expiry);
        awaitDeadline(500);
        losesProposals = false;
        pass(500, expiry, expiry);
    }
}
