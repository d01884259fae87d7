package io.leasehold.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderTraits;
import io.leasehold.Watch;
import io.leasehold.recipe.RecipeKey.Kind;
import io.leasehold.recipe.RecipeKey.Part;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the simulation cannot show of the recipes: real threads, interrupts, closing, and their errors. */
@Timeout(120)
class RecipesOnThreadsTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final LeaseSpec NAME = LeaseSpec.of("name").ttl(LONG);

    private final InMemoryRecordStore.Table table = new InMemoryRecordStore.Table();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final LeaseClient a = client();
    private final LeaseClient b = client();

    private LeaseClient client() {
        return LeaseClient.builder()
                .provider(context -> RecordStoreProvider.over(new InMemoryRecordStore(table, context.clock()), context)
                        .traits(ProviderTraits.of(
                                Duration.ofMillis(50), Capability.PUSH_WATCH, Capability.FORGETS_KEYS))
                        .build())
                .open();
    }

    @AfterEach
    void close() {
        threads.shutdownNow();
        a.close();
        b.close();
    }

    private void race(Callable<?> first, Callable<?> second) throws Exception {
        List<Future<?>> all = new ArrayList<>();
        for (int thread = 0; thread < 8; thread++) {
            Callable<?> turn = thread % 2 == 0 ? first : second;
            all.add(threads.submit(() -> {
                for (int i = 0; i < 100; i++) {
                    turn.call();
                }
                return null;
            }));
        }
        for (Future<?> done : all) {
            done.get();
        }
    }

    private static Object inside(Lease lease, AtomicInteger weights, int weight, int most) {
        try (lease) {
            assertThat(weights.addAndGet(weight)).isLessThanOrEqualTo(most);
            Thread.yield();
            return weights.addAndGet(-weight);
        }
    }

    @Test
    void threadsNeverHoldMorePermitsThanThereAre() throws Exception {
        AtomicInteger held = new AtomicInteger();
        Permits here = Permits.of(a, NAME, 3);
        Permits there = Permits.of(b, NAME, 3);
        race(
                () -> inside(here.acquire(LONG), held, 1, 3),
                () -> inside(there.acquireAsync(LONG).get(), held, 1, 3));
    }

    @Test
    void noThreadReadsWhileOneWrites() throws Exception {
        AtomicInteger held = new AtomicInteger();
        AtomicInteger turns = new AtomicInteger();
        List<ReadWriteLeases> both = List.of(ReadWriteLeases.of(a, NAME), ReadWriteLeases.of(b, NAME));
        Callable<?> turn = () -> {
            int number = turns.incrementAndGet();
            ReadWriteLeases leases = both.get(number % 2);
            return number % 5 == 0
                    ? inside(leases.acquireWrite(LONG), held, 100, 100)
                    : inside(leases.acquireRead(LONG), held, 1, 100);
        };
        race(turn, turn);
    }

    @Test
    void processesThatDisagreeAboutThePermitsAreToldUntilNoneIsHeld() throws Exception {
        Lease permit =
                Permits.of(a, NAME.heartbeatPeriod(Duration.ofMillis(20)), 3).acquire(LONG);
        for (int other : List.of(1, 5)) {
            assertThatThrownBy(() -> Permits.of(b, NAME, other).acquire(LONG))
                    .isInstanceOf(CountMismatchException.class)
                    .hasMessageContaining("'name' has " + other + " permits here, but 3 for ");
        }
        Permits.of(a, NAME, 3).acquire(LONG).close();
        permit.close();
        assertThat(Permits.of(b, NAME, 5).tryAcquire()).isPresent();
    }

    private boolean isQueued() throws InterruptedException {
        return a.inspect("name/~permits/queue-0")
                .filter(LeaseRecord::namesLease)
                .isPresent();
    }

    @Test
    void aWaitForAPermitEndsWithItsTimeoutItsFutureOrItsClient() throws Exception {
        Lease only = Permits.of(a, NAME, 1).acquire(LONG);
        Permits permits = Permits.of(b, NAME, 1);
        assertThat(permits.tryAcquire()).isEmpty();
        assertThatThrownBy(() -> permits.acquire(Duration.ofMillis(50)))
                .isInstanceOf(LeaseHeldByOtherException.class)
                .hasMessageContaining(only.key());

        CompletableFuture<Lease> cancelled = permits.acquireAsync(LONG.multipliedBy(9));
        await().atMost(LONG).until(this::isQueued);
        cancelled.cancel(false);
        await().atMost(LONG).until(() -> !isQueued());

        Future<Lease> blocked = threads.submit(() -> permits.acquire());
        await().atMost(LONG).until(this::isQueued);
        b.close();
        assertThatThrownBy(blocked::get).hasCauseInstanceOf(IllegalStateException.class);
        assertThatThrownBy(permits.acquireAsync(LONG)::get).hasCauseInstanceOf(IllegalStateException.class);
        assertThat(only.isHeld()).isTrue();
    }

    @Test
    void aWriterThatGivesUpKeepsNoMinimumHoldAndAPlainLeaseIsNoWriter() throws Exception {
        Lease plain = b.acquire(NAME, LONG);
        Lease read = ReadWriteLeases.of(a, NAME).acquireRead(Duration.ZERO);
        ReadWriteLeases leases = ReadWriteLeases.of(b, NAME.minimumHold(LONG));
        assertThatThrownBy(() -> leases.acquireWrite(Duration.ZERO)).isInstanceOf(LeaseHeldByOtherException.class);
        assertThat(List.of(plain, read, leases.acquireRead(Duration.ZERO))).allMatch(Lease::isHeld);
    }

    @Test
    void aSetThatLacksOneKeyKeepsNone() throws Exception {
        Lease taken = b.acquire("c", LONG);
        List<LeaseSpec> specs = List.of(LeaseSpec.of("c"), LeaseSpec.of("a").minimumHold(LONG), LeaseSpec.of("b"));
        assertThatThrownBy(() -> LeaseSet.acquire(a, specs, Duration.ofMillis(50)))
                .isInstanceOf(LeaseHeldByOtherException.class);
        taken.close();
        try (LeaseSet all = LeaseSet.acquire(b, specs, Duration.ZERO)) {
            assertThat(all.leases()).extracting(Lease::key).containsExactly("a", "b", "c");
            assertThat(all.get("b").isHeld()).isTrue();
        }
    }

    @Test
    void aWatchTellsWhoJoinsAndLeaves() throws Exception {
        List<List<String>> told = new CopyOnWriteArrayList<>();
        Watch watch = LeaseGroup.of(a, NAME.ttl(Duration.ofMillis(100)))
                .watch(members -> told.add(members.stream()
                        .map(member -> member.attributes().get("pin"))
                        .toList()));
        await().atMost(LONG).until(() -> told.size() == 1);
        Lease member = LeaseGroup.of(b, NAME).join(Map.of("pin", "17"));
        await().atMost(LONG).until(() -> told.size() == 2);
        member.close();
        await().atMost(LONG).until(() -> told.size() == 3);
        watch.close();
        assertThat(told).containsExactly(List.of(), List.of("17"), List.of());
    }

    private static final class Work implements Partitions.Listener {
        final Set<Integer> running = ConcurrentHashMap.newKeySet();
        final AtomicInteger failures = new AtomicInteger(1);

        @Override
        public void onAssigned(int partition, Lease lease) {
            running.add(partition);
            if (failures.getAndDecrement() > 0) {
                throw new IllegalStateException("the first one fails on purpose");
            }
        }

        @Override
        public void onRevoked(int partition, Lease lease) {
            running.remove(partition);
        }
    }

    @Test
    void workersRevokeAllWhenTheyOrTheirClientsCloseAndRefuseAnotherCount() throws Exception {
        LeaseSpec spec = NAME.ttl(Duration.ofSeconds(4));
        Work here = new Work();
        Work there = new Work();
        Partitions first = Partitions.start(a, spec, 6, here);
        assertThatThrownBy(() -> Partitions.start(b, spec, 8, there))
                .isInstanceOf(CountMismatchException.class)
                .hasMessageContaining("8 partitions here, but 6");
        Partitions second = Partitions.start(b, spec, 6, there);
        await().atMost(LONG)
                .until(() -> first.owned().size() == 3 && second.owned().size() == 3);
        first.close();
        assertThat(here.running).isEmpty();
        assertThat(a.held()).isEmpty();
        await().atMost(LONG).until(() -> there.running.size() == 6);
        b.close();
        second.close();
        assertThat(there.running).isEmpty();
    }

    @Test
    void limitsAreChecked() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Permits.of(a, NAME, 1_025))
                .withMessageContaining("1 to 1024");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Partitions.start(a, NAME, 0, new Work()))
                .withMessageContaining("1 to 4096");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> LeaseGroup.of(a, LeaseSpec.of("n".repeat(481))))
                .withMessageContaining("the limit is 480");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> LeaseSet.acquire(a, Collections.nCopies(2, NAME), LONG))
                .withMessageContaining("twice");
    }

    @Test
    void theLongestDerivedKeyFitsAndTellsItsRecipe() {
        RecipeKey longest = new RecipeKey("n".repeat(480), Kind.PARTITIONS, Part.PARTITION, 4_095);
        assertThat(RecipeKey.parse(LeaseSpec.requireKey(longest.key()))).contains(longest);
        assertThat(RecipeKey.parse("orders/~permits")).isEmpty();
        assertThat(Partitions.partitionOf("123456789", 4_096)).isEqualTo(0xCBF43926L % 4_096);
    }

    @Test
    void thePartitionsOfAWorkerCanBeListedWhileItGivesThemUp() throws Exception {
        Partitions.Listener idle = new Partitions.Listener() {
            @Override
            public void onAssigned(int partition, Lease lease) {}

            @Override
            public void onRevoked(int partition, Lease lease) {}
        };
        Partitions worker = Partitions.start(a, NAME.ttl(Duration.ofSeconds(8)), 2_000, idle);
        await().atMost(LONG).until(() -> worker.owned().size() == 2_000);

        CompletableFuture<Void> closed = worker.closeAsync().toCompletableFuture();
        for (int before = 2_000; !closed.isDone(); ) {
            int now = worker.owned().size();
            assertThat(now).isLessThanOrEqualTo(before);
            before = now;
        }
        assertThat(worker.owned()).isEmpty();
    }
}
