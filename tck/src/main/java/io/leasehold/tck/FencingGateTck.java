package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseId;
import io.leasehold.LeaseSpec;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.FencingGate;
import io.leasehold.tck.internal.harness.ConcurrentStart;
import io.leasehold.tck.internal.harness.ForgettingStore;
import io.leasehold.tck.internal.harness.HostileNames;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;

/**
 * Proves a gate: rule 3.6 and what follows from it. Extend it, say how the gate is opened, and state what the gate cannot do; the
 * tests come with it.
 *
 * <pre>{@code
 * class MyGateTest extends FencingGateTck {
 *     private final MyTable table = new MyTable();
 *
 *     @Override
 *     public FencingGate open() {
 *         return new MyGate(table);
 *     }
 * }
 * }</pre>
 *
 * <p>JUnit makes a new instance for each test: an instance stands for one resource, new and untouched. If the gate cannot do what a test
 * needs, the test report says {@code untested}.
 */
@Timeout(120)
public abstract class FencingGateTck {

    private static final String KEY = "gate-kit";
    private static final String ORDERS = "order/";
    private static final int ROUNDS = 15;

    /** For subclasses. */
    protected FencingGateTck() {}

    /**
     * Opens the gate of this instance's resource. A test opens it several times, also from several threads; all of them
     * guard the one resource. The kit closes none of them.
     */
    public abstract FencingGate open() throws Exception;

    /** Whether a gate that is opened again knows what the earlier one saw. Override it for a gate whose memory is one object. */
    public boolean remembersAfterReopening() {
        return true;
    }

    /**
     * Whether a write that throws is undone together with the raise of the token, as in a transaction that is rolled
     * back. Override it for such a gate.
     */
    public boolean undoesFailedWrites() {
        return false;
    }

    /** The ways through a gate. */
    enum Pass {
        ENTER,
        READ,
        WRITE
    }

    static Fence fence(long term, long generation) {
        return new Fence(KEY, new FencingToken(term, generation), LeaseId.random());
    }

    /** The same token under another lease id, as a back end gives it that lost its memory. */
    static Fence twinOf(Fence fence) {
        return new Fence(fence.key(), fence.token(), LeaseId.random());
    }

    /** Passes fences through a gate and says in the failure's message what is wrong with the gate. */
    record Probe(FencingGate gate) {

        /** Tries every sequence of three of: enter, read, write with the lowest, middle, highest fence; 729 of them. */
        static void everyOrder(IntFunction<Probe> gates, IntFunction<List<Fence>> ascending) throws Exception {
            List<Pass> passes = List.of(Pass.values());
            int actions = 3 * passes.size();
            for (int sequence = 0; sequence < actions * actions * actions; sequence++) {
                Probe probe = gates.apply(sequence);
                List<Fence> fences = ascending.apply(sequence);
                Fence highest = null;
                for (int rest = sequence, step = 0; step < 3; step++, rest /= actions) {
                    Fence fence = fences.get(rest % actions / passes.size());
                    Pass pass = passes.get(rest % passes.size());
                    if (highest == null || fence.token().compareTo(highest.token()) >= 0) {
                        probe.accepts(pass, fence, "no higher token has passed");
                        highest = fence;
                    } else {
                        probe.refuses(pass, fence, highest, "a higher token has passed");
                    }
                }
            }
        }

        void accepts(Pass pass, Fence fence, String why) throws Exception {
            StaleTokenException refusal = attempt(pass, fence);
            if (refusal != null) {
                throw new AssertionError(
                        "the gate refuses %s of %s: %s (rule 3.6)".formatted(pass, fence, why), refusal);
            }
        }

        void refuses(Pass pass, Fence fence, Fence highest, String why) throws Exception {
            StaleTokenException refusal = attempt(pass, fence);
            if (refusal == null) {
                throw new AssertionError(
                        "the gate accepts %s of %s after %s: %s (rule 3.6)".formatted(pass, fence, highest, why));
            }
            assertEquals(fence, refusal.refused(), "the refusal must name the fence that was refused (rule 3.6)");
            assertEquals(highest, refusal.highest(), "the refusal must name the highest fence seen (rule 3.6)");
        }

        /** Returns the refusal, or null if the fence passed. What was passed in is run in the latter case only. */
        private @Nullable StaleTokenException attempt(Pass pass, Fence fence) throws Exception {
            AtomicBoolean ran = new AtomicBoolean();
            Callable<String> access = () -> {
                ran.set(true);
                return "done";
            };
            try {
                switch (pass) {
                    case ENTER -> gate.enter(fence);
                    case READ -> assertEquals("done", gate.read(fence, access));
                    case WRITE -> assertEquals("done", gate.write(fence, access));
                }
            } catch (StaleTokenException e) {
                assertFalse(
                        ran.get(),
                        () -> "the gate ran the %s of %s before it refused it: check first, then run (rule 3.6)"
                                .formatted(pass, fence));
                return e;
            }
            assertTrue(
                    ran.get() || pass == Pass.ENTER,
                    () -> "the gate accepted the %s of %s and did not run it (rule 3.6)".formatted(pass, fence));
            return null;
        }
    }

    @Test
    void r3_6_everyOrderOfEnterReadAndWriteOfThreeTokens() throws Exception {
        Probe probe = new Probe(open());
        Probe.everyOrder(sequence -> probe, sequence -> {
            long term = 1 + 2L * sequence;
            return List.of(fence(term, 7), fence(term, 8), fence(term + 1, 1));
        });
    }

    /** A back end that lost its memory may repeat a token; the lease id tells the two grants apart. */
    @Test
    void r3_6_equalTokenOfAnotherLeaseIdIsRefusedNamingBoth() throws Exception {
        Probe probe = new Probe(open());
        int generation = 1;
        for (Pass first : Pass.values()) {
            for (Pass second : Pass.values()) {
                Fence fence = fence(1, generation++);
                probe.accepts(first, fence, "its token is the highest");
                probe.refuses(second, twinOf(fence), fence, "an equal token of another lease id is a repeated token");
                probe.accepts(second, fence, "an equal token of the same lease id is the same holder");
            }
        }
    }

    /** The late write of the old holder arrives between the new holder's read and its write. */
    @Test
    void r3_6_lateWriteIsRefusedOnceTheNewHolderHasRead() throws Exception {
        requireLateWriteRefusedAfter(Pass.READ);
    }

    @Test
    void r3_6_lateWriteIsRefusedOnceTheNewHolderHasEntered() throws Exception {
        requireLateWriteRefusedAfter(Pass.ENTER);
    }

    private void requireLateWriteRefusedAfter(Pass pass) throws Exception {
        Probe probe = new Probe(open());
        Fence old = fence(1, 1);
        Fence successor = fence(1, 2);
        probe.accepts(Pass.WRITE, old, "it is the first");
        probe.accepts(pass, successor, "its token is the highest");
        probe.refuses(Pass.WRITE, old, successor, pass + " must raise the maximum before the new holder has written");
        probe.accepts(Pass.WRITE, successor, "its token is the highest");
    }

    /** The term counts first, then the generation, both as numbers. */
    @Test
    void r3_6_tokensAreComparedAsNumbersTermFirst() throws Exception {
        Probe probe = new Probe(open());
        long max = Long.MAX_VALUE;
        Fence before = fence(1, 9);
        for (Fence next : List.of(fence(1, 10), fence(1, max), fence(2, 1), fence(10, 1), fence(max, max))) {
            probe.accepts(Pass.WRITE, next, "its token is the highest");
            probe.refuses(Pass.WRITE, before, next, "a higher token has passed");
            before = next;
        }
    }

    /** A high token of one key says nothing about another, however alike their names are. */
    @Test
    void r3_6_keysAreIndependent() throws Exception {
        Probe probe = new Probe(open());
        String longest = "k".repeat(LeaseSpec.MAX_KEY_BYTES - 1);
        List<String> keys = new ArrayList<>(HostileNames.all());
        keys.addAll(List.of(longest + "1", longest + "2"));
        long generation = 100;
        for (String key : keys) {
            Fence fence = new Fence(key, new FencingToken(1, generation--), LeaseId.random());
            probe.accepts(
                    Pass.WRITE, fence, "no fence of key '" + key + "' has passed; keys must not affect one another");
        }
    }

    /** One key per order: each writer brings a key that the gate has never seen, and none of them fails for another one. */
    @Test
    void r3_6_newKeysPassAtTheSameTime() throws Exception {
        AtomicLong orders = new AtomicLong(1_000);
        Callable<Integer> writer = () -> {
            FencingGate gate = open();
            int written = 0;
            for (int i = 0; i < 25; i++) {
                Fence fence = new Fence("order/" + orders.incrementAndGet(), new FencingToken(1, 1), LeaseId.random());
                written += gate.write(fence, () -> 1);
            }
            return written;
        };
        assertThat(ConcurrentStart.call(Collections.nCopies(4, writer)))
                .as("the writes of each thread")
                .containsOnly(25);
    }

    private static void failToWrite(FencingGate gate, Fence fence) {
        Callable<String> write = () -> {
            throw new IOException("disk full");
        };
        assertThatThrownBy(() -> gate.write(fence, write), "what the write throws must reach the caller as it is")
                .isInstanceOf(IOException.class)
                .hasMessage("disk full");
    }

    /** A failed write may have had half of its effect, so its token must stay. */
    @Test
    void r3_6_failedWriteKeepsTheTokenRaised(TestReporter report) throws Exception {
        FencingGate gate = open();
        Fence highest = fence(1, 2);
        failToWrite(gate, highest);
        if (undoesFailedWrites()) {
            report.publishEntry(
                    "untested", "3.6 after a failed write: the fixture says that write and raise are undone together");
            return;
        }
        new Probe(gate).refuses(Pass.WRITE, fence(1, 1), highest, "a write that failed must keep its token raised");
    }

    /** After a failure, an accepted write and a refusal alike, the gate is free for the next write. */
    @Test
    void r3_6_failedAndRefusedWritesFreeTheGate() throws Exception {
        FencingGate gate = open();
        Fence fence = fence(2, 1);
        failToWrite(gate, fence);
        Probe probe = new Probe(gate);
        probe.accepts(Pass.WRITE, fence, "a failed write must free the gate");
        probe.refuses(Pass.WRITE, fence(1, 1), fence, "a higher token has passed");
        assertTimeoutPreemptively( // on another thread
                Duration.ofSeconds(30),
                () -> new Probe(open()).accepts(Pass.WRITE, fence, "a refused write must free the gate"));
    }

    /** Nothing newer passes between the check of a write and its end. Otherwise the old write would land after the new one. */
    @Test
    void r3_6_noOtherWriteStartsWhileOneRuns() throws Exception {
        FencingGate gate = open();
        FencingGate other = open();
        CountDownLatch newerRan = new CountDownLatch(1);
        Future<Object> newer = gate.write(fence(1, 1), () -> {
            Future<Object> started = ConcurrentStart.start(() -> other.write(fence(1, 2), () -> {
                newerRan.countDown();
                return "newer";
            }));
            assertFalse(
                    newerRan.await(300, TimeUnit.MILLISECONDS),
                    "the gate let a newer write run in the midst of an older one: its lock must be held across the write (rule 3.6)");
            return started;
        });
        newer.get(30, TimeUnit.SECONDS);
        assertEquals(0, newerRan.getCount(), "the newer write runs once the older has ended");
    }

    /** Eight threads race with rising tokens: what the resource applies never goes back, and no two writes overlap. */
    @Test
    void r3_6_acceptedTokensNeverDecreaseUnderConcurrency() throws Exception {
        AtomicLong generations = new AtomicLong();
        List<FencingToken> applied = Collections.synchronizedList(new ArrayList<>());
        Callable<Boolean> writer = () -> {
            FencingGate gate = open();
            for (int i = 0; i < 40; i++) {
                Fence fence = fence(1, generations.incrementAndGet());
                try {
                    gate.write(fence, () -> applied.add(fence.token()));
                } catch (StaleTokenException e) {
                    assertThat(e.refused().token())
                            .as("the gate refused a token although it was not below the highest")
                            .isLessThan(e.highest().token());
                }
            }
            return true;
        };
        List<Boolean> unused = ConcurrentStart.call(Collections.nCopies(8, writer));
        assertThat(applied)
                .as("the gate let a write with a lower token run after one with a higher (rule 3.6)")
                .isSorted()
                .as("a writer with the highest token of all is never refused")
                .contains(new FencingToken(1, generations.get()));
    }

    /** Inside a write, a second pass of the same thread could only wait for itself, or let a newer fence into an older write. */
    @Test
    void r3_6_passInsideAWriteIsRefusedAndDoesNotWaitForEver() throws Exception {
        FencingGate gate = open();
        Fence outer = fence(1, 1);
        gate.write(outer, () -> {
            assertThatThrownBy(
                            () -> gate.enter(fence(1, 2)),
                            "a newer fence in the midst of an older one's write, on the same thread (rule 3.6)")
                    .isInstanceOf(Exception.class);
            return "done";
        });
        new Probe(gate).accepts(Pass.WRITE, outer, "the refused pass inside must not have raised the maximum");
    }

    /** The first call has nothing to remove, because the store has forgotten nothing. */
    private static boolean canPrune(FencingGate gate, ForgettingStore store, TestReporter report) throws Exception {
        try {
            assertEquals(0, gate.prune(store.client(), ORDERS), "only keys that the store has forgotten may go");
            return true;
        } catch (UnsupportedOperationException e) {
            report.publishEntry("untested", "3.6 after pruning: the gate cannot be pruned");
            return false;
        }
    }

    private static void requireLate(FencingGate gate, Fence fence) throws Exception {
        assertThat(new Probe(gate).attempt(Pass.WRITE, fence))
                .as("the refusal of %s: pruning must not let a late writer in (rule 3.6)", fence)
                .isNotNull();
    }

    @Test
    void r3_6_prunedKeysRefuseTheirOldHoldersAndAdmitNewOnes(TestReporter report) throws Exception {
        FencingGate gate = open();
        try (ForgettingStore store = new ForgettingStore()) {
            Fence old = store.use("order/1");
            Fence last = store.use("order/1");
            gate.enter(last);
            gate.enter(store.use("order/2"));
            if (!canPrune(gate, store, report)) {
                return;
            }
            store.forget(ORDERS);
            assertEquals(2, gate.prune(store.client(), ORDERS), "the entries of forgotten keys");
            assertEquals(0, gate.prune(store.client(), ORDERS), "they are gone");

            FencingGate reopened = remembersAfterReopening() ? open() : gate;
            requireLate(reopened, old);
            requireLate(reopened, twinOf(last));
            new Probe(reopened).accepts(Pass.WRITE, store.use("order/1"), "a forgotten key begins above the floor");
            new Probe(reopened).accepts(Pass.WRITE, store.use("order/3"), "a new key begins above the floor");
        }
    }

    /** Tokens of different keys are not ordered by time: all these keys go on below the floor. */
    @Test
    void r3_6_pruningLocksOutNoRightfulHolder(TestReporter report) throws Exception {
        FencingGate gate = open();
        try (ForgettingStore store = new ForgettingStore();
                Lease entered = store.client().acquire("order/entered");
                Lease unseen = store.client().acquire("order/unseen")) {
            if (!canPrune(gate, store, report)) {
                return;
            }
            gate.enter(entered.fence());
            Fence beforeIdle = store.use("order/idle");
            store.use("order/idle");
            store.use("invoice/1");
            for (int grant = 0; grant < 5; grant++) {
                gate.enter(store.use("order/gone"));
            }
            store.forget("order/gone");
            assertEquals(1, gate.prune(store.client(), ORDERS), "the entries of forgotten keys");

            Probe probe = new Probe(gate);
            probe.accepts(Pass.WRITE, entered.fence(), "it had entered before the pruning");
            probe.accepts(Pass.WRITE, unseen.fence(), "it was held during the pruning");
            requireLate(gate, beforeIdle);
            probe.accepts(Pass.WRITE, store.use("order/idle"), "the store has kept the key");
            probe.accepts(Pass.WRITE, store.use("invoice/1"), "it has another prefix");
        }
    }

    /** After a restore, the store begins again with low generations, in a higher term. */
    @Test
    void r3_6_floorsAreComparedTermFirst(TestReporter report) throws Exception {
        FencingGate gate = open();
        try (ForgettingStore store = new ForgettingStore()) {
            if (!canPrune(gate, store, report)) {
                return;
            }
            Fence lost = new Fence("order/lost", new FencingToken(1, 1_000), LeaseId.random());
            Fence higher = new Fence("order/higher", new FencingToken(3, 1), LeaseId.random());
            gate.enter(lost);
            gate.enter(higher);
            store.client().admin().raiseLowestTerm(2, ForgettingStore.TIMEOUT, unreadable -> {});
            assertEquals(1, gate.prune(store.client(), ORDERS), "the entries below the store's lowest term");

            requireLate(gate, twinOf(lost));
            try (Lease lease = store.client().acquire(LeaseSpec.of("order/new").term(() -> 2))) {
                new Probe(gate).accepts(Pass.WRITE, lease.fence(), "its term is above that of the floor");
            }
            new Probe(gate).accepts(Pass.WRITE, higher, "its entry is above all that the store has forgotten");
        }
    }

    /** A store that has lost its data names an old token as the last grant of a pruned key. */
    @Test
    void r3_6_pruningWithAWrongStoreLetsNoLateWriterIn(TestReporter report) throws Exception {
        FencingGate gate = open();
        try (ForgettingStore store = new ForgettingStore();
                ForgettingStore wrong = new ForgettingStore()) {
            if (!canPrune(gate, store, report)) {
                return;
            }
            store.use("order/1");
            gate.enter(store.use("order/1"));
            store.forget(ORDERS);
            gate.prune(store.client(), ORDERS);

            Fence late = wrong.use("order/1");
            wrong.use("order/gone");
            wrong.use("order/gone");
            gate.enter(wrong.use("order/gone"));
            wrong.forget("order/gone");
            gate.prune(wrong.client(), ORDERS);
            requireLate(gate, late);
        }
    }

    /** Two writers use one key after another, and keep coming back with old fences. Meanwhile two threads prune. */
    @Test
    void r3_6_pruningRacesWithWriters(TestReporter report) throws Exception {
        FencingGate gate = open();
        try (ForgettingStore store = new ForgettingStore()) {
            if (!canPrune(gate, store, report)) {
                return;
            }
            Semaphore written = new Semaphore(0);
            AtomicLong orders = new AtomicLong();
            Callable<Long> writer = () -> {
                try {
                    writeAndComeLate(gate, store, orders, written);
                    return 0L;
                } catch (Exception | AssertionError e) {
                    written.release(2 * ROUNDS);
                    throw e;
                }
            };
            Callable<Long> pruner = () -> {
                long pruned = 0;
                for (int round = 0; round < ROUNDS; round++) {
                    written.acquire();
                    synchronized (orders) { // a first grant that is paused during a whole pruning may be refused
                        store.forget(ORDERS);
                    }
                    pruned += gate.prune(store.client(), ORDERS);
                }
                return pruned;
            };
            long pruned = ConcurrentStart.call(List.of(writer, writer, pruner, pruner)).stream()
                    .mapToLong(Long::longValue)
                    .sum();
            store.forget(ORDERS);
            assertThat(pruned + gate.prune(store.client(), ORDERS))
                    .as("the entries that were removed")
                    .isGreaterThanOrEqualTo(2 * ROUNDS);
        }
    }

    private static void writeAndComeLate(FencingGate gate, ForgettingStore store, AtomicLong orders, Semaphore written)
            throws Exception {
        List<Fence> superseded = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            Lease next;
            synchronized (orders) {
                String key = ORDERS + orders.incrementAndGet();
                superseded.add(store.use(key));
                next = store.client().acquire(key);
            }
            try (next) {
                new Probe(gate).accepts(Pass.WRITE, next.fence(), "its lease is held");
            }
            written.release();
            for (Fence late : superseded.subList(Math.max(0, round - 3), round + 1)) {
                requireLate(gate, late);
            }
        }
    }

    /** A gate that forgets lets every old writer in again. */
    @Test
    void r3_6_reopeningKeepsTheMaximum(TestReporter report) throws Exception {
        if (!remembersAfterReopening()) {
            report.publishEntry(
                    "untested", "3.6 after reopening: the fixture says that the gate's memory is one object");
            return;
        }
        Fence highest = fence(3, 5);
        for (Pass pass : Pass.values()) {
            new Probe(open()).accepts(pass, highest, "its token is the highest");
            Probe reopened = new Probe(open());
            reopened.refuses(Pass.WRITE, fence(3, 4), highest, "opening the gate again must not forget the maximum");
            reopened.refuses(Pass.WRITE, twinOf(highest), highest, "opening it again must not forget the lease id");
        }
        new Probe(open()).accepts(Pass.WRITE, highest, "it is the highest itself, through a gate opened again");
    }
}
