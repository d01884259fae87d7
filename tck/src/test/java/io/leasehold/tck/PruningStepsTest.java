package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LeaseId;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.TableGate;
import io.leasehold.tck.internal.harness.ForgettingStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Interrupts a pruning before each of its requests to the gate. The store was restored with the key at token 1-1, and has term 2 now. The gate has
 * pruned that key, and its floor is about to rise from 1-3 to 2-5.
 */
class PruningStepsTest {

    private static final String KEY = "order/1";

    private final ForgettingStore store = new ForgettingStore();
    private final Table start = new Table(Map.of());
    private Fence inBackup;

    @BeforeEach
    void restore() throws Exception {
        try (ForgettingStore lost = new ForgettingStore()) {
            useAndForget(lost, KEY, 3);
            assertThat(start.gate().prune(lost.client(), "order/")).isOne();
        }
        inBackup = store.use(KEY);
        store.client().admin().raiseLowestTerm(2, ForgettingStore.TIMEOUT, unreadable -> {});
        useAndForget(store, "order/other", 5);
    }

    private void useAndForget(ForgettingStore in, String key, int grants) throws Exception {
        for (int i = 0; i < grants; i++) {
            start.gate().announce(in.use(key));
        }
        in.forget(key);
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void aCrashAtAnyStepAdmitsNoRefusedFenceAndSparesTheNextHolder() throws Exception {
        List<Table> states = new ArrayList<>();
        start.beforeRequest = () -> states.add(start.copy());
        assertThat(prune(start)).isOne();
        states.add(start.copy());

        List<Fence> refused = List.of(inBackup, fence(1, 3));
        for (Table state : states) {
            assertThat(refusedBy(state)).containsAll(refused).doesNotContain(fence(2, 2));
            refused = refusedBy(state);
            prune(state);
            assertThat(refusedBy(state)).containsAll(refused).doesNotContain(fence(2, 2));
        }
    }

    /** A holder below the lowest term is valid if its lease began before the switch of a move. */
    @ParameterizedTest
    @CsvSource({"2, 2", "1, 5"})
    void aHolderThatEntersAtAnyStepKeepsItsEntry(long term, long generation) throws Exception {
        Fence holder = fence(term, generation);
        assertThat(interleave(table -> table.gate().announce(holder)))
                .allSatisfy(table -> assertThat(table.gate().highest(KEY)).contains(holder));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4})
    void aHolderThatPausesWhileItEntersKeepsItsEntry(int pausedRequest) throws Exception {
        Table undisturbed = start.copy();
        prune(undisturbed);
        for (int begin = 1; begin <= undisturbed.requests; begin++) {
            for (int resume = begin; resume <= undisturbed.requests + 1; resume++) {
                assertThat(pruneBesidePausedHolder(begin, pausedRequest, resume)
                                .gate()
                                .highest(KEY))
                        .as("begun at request %d of the pruner, and resumed at %d", begin, resume)
                        .contains(fence(2, 2));
            }
        }
    }

    /** Only one of the two threads runs at a time. */
    private Table pruneBesidePausedHolder(int begin, int pausedRequest, int resume) throws Exception {
        Table pruners = start.copy();
        Table holders = new Table(pruners);
        CompletableFuture<Void> begun = new CompletableFuture<>();
        CompletableFuture<Void> paused = new CompletableFuture<>();
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        CompletableFuture<Void> entered =
                begun.thenRunAsync(() -> holders.gate().announce(fence(2, 2)), task -> new Thread(task).start());
        holders.beforeRequest = () -> {
            if (holders.requests == pausedRequest) {
                paused.complete(null);
                resumed.join();
            }
        };
        pruners.beforeRequest = () -> {
            if (pruners.requests == begin) {
                begun.complete(null);
                CompletableFuture.anyOf(paused, entered).join();
            }
            if (pruners.requests == resume) {
                resumed.complete(null);
                entered.join();
            }
        };
        prune(pruners);
        resumed.complete(null);
        entered.join();
        return pruners;
    }

    @Test
    void aSecondPrunerAtAnyStepChangesNothing() throws Exception {
        Table alone = start.copy();
        prune(alone);
        assertThat(interleave(this::prune))
                .allSatisfy(table -> assertThat(table.values).isEqualTo(alone.values));
    }

    @Test
    void theHighestGenerationCanBeAFloor() throws Exception {
        start.values.put("floors", "floor " + new FencingToken(1, Long.MAX_VALUE).text() + ":order%2F\n");
        assertThat(prune(start)).isOne();
        assertThat(refusedBy(start)).contains(fence(1, 7)).doesNotContain(fence(2, 2));
    }

    /** Prunes once for each request, and lets the other party come before that request. */
    private List<Table> interleave(Party other) throws Exception {
        Table undisturbed = start.copy();
        prune(undisturbed);
        List<Table> results = new ArrayList<>();
        for (int request = 1; request <= undisturbed.requests; request++) {
            int at = request;
            Table table = start.copy();
            table.beforeRequest = () -> {
                if (table.requests == at) {
                    try {
                        other.use(table);
                    } catch (Exception e) {
                        throw new AssertionError("before request " + at, e);
                    }
                }
            };
            prune(table);
            results.add(table);
        }
        assertThat(results).isNotEmpty();
        return results;
    }

    private long prune(Table table) throws Exception {
        return table.gate().prune(store.client(), "order/");
    }

    private List<Fence> refusedBy(Table table) {
        List<Fence> fences = new ArrayList<>(List.of(inBackup));
        for (int generation = 1; generation <= 7; generation++) {
            fences.addAll(List.of(fence(1, generation), fence(2, generation)));
        }
        List<Fence> refused = new ArrayList<>();
        for (Fence fence : fences) {
            try {
                table.copy().gate().announce(fence);
            } catch (StaleTokenException e) {
                refused.add(fence);
            }
        }
        return refused;
    }

    private static Fence fence(long term, long generation) {
        return new Fence(KEY, new FencingToken(term, generation), new LeaseId(term, generation));
    }

    private interface Party {
        void use(Table table) throws Exception;
    }

    private static final class Table implements TableGate.Table {
        private final Map<String, String> values;
        private Runnable beforeRequest = () -> {};
        private int requests;

        Table(Map<String, String> values) {
            this.values = new HashMap<>(values);
        }

        /** The same table, as another process reaches it. */
        Table(Table shared) {
            this.values = shared.values;
        }

        Table copy() {
            return new Table(values);
        }

        TableGate gate() {
            return new TableGate(this);
        }

        private Map<String, String> request() {
            requests++;
            beforeRequest.run();
            return values;
        }

        @Override
        public Optional<String> read(String name) {
            return Optional.ofNullable(request().get(name));
        }

        @Override
        public boolean replace(String name, Optional<String> expected, String value) {
            return expected.isPresent()
                    ? request().replace(name, expected.get(), value)
                    : request().putIfAbsent(name, value) == null;
        }

        @Override
        public boolean delete(String name, String expected) {
            return request().remove(name, expected);
        }

        @Override
        public void forEach(BiConsumer<String, String> visitor) {
            Map.copyOf(request()).forEach(visitor);
        }
    }
}
