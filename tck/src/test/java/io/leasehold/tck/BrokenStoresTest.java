package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import io.leasehold.Capability;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.tck.internal.harness.ConcurrentStart;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.testkit.engine.EngineTestKit;
import org.junit.platform.testkit.engine.Event;
import org.junit.platform.testkit.engine.Events;

/** Each mistake that authors of stores make is caught by a rule for stores, in words about the store. */
@Tag("integration")
class BrokenStoresTest {

    private static volatile BiFunction<MemoryStore.Server, LeaseClock, RecordStore> subject = MemoryStore::new;

    /** The kit on the subject; started by this class only. */
    static class StoreTck extends LeaseProviderTck {

        @Override
        protected LeaseProviderFixture newFixture() {
            return new Fixture();
        }

        @Override
        Kit.Parts parts() {
            return new Kit.Parts() {
                @Override
                Duration backgroundTimeout() {
                    return Duration.ofMillis(500);
                }
            };
        }
    }

    private static final class Fixture implements LeaseProviderFixture {
        private final KitTime time = KitTime.virtual();
        private final MemoryStore.Server server = new MemoryStore.Server();

        @Override
        public String name() {
            return "a store in memory";
        }

        @Override
        public WriteLeaseProvider open(ProviderContext context) {
            return RecordStoreProvider.over(subject.apply(server, context.clock()), context)
                    .traits(ProviderTraits.of(Duration.ofMillis(500), Capability.FORGETS_KEYS))
                    .build();
        }

        @Override
        public Optional<RecordStore> store(ProviderContext context) {
            return Optional.of(subject.apply(server, context.clock()));
        }

        @Override
        public KitTime time() {
            return time;
        }

        @Override
        public void pauseBackend() {
            server.pause();
        }

        @Override
        public void resumeBackend() {
            server.resume();
        }

        @Override
        public void close() {}
    }

    static List<Method> rules() {
        return Arrays.stream(StoreRules.class.getDeclaredMethods())
                .filter(method -> method.isAnnotationPresent(LeaseRule.class))
                .toList();
    }

    @Test
    void aCorrectStoreKeepsAllRules() {
        subject = IdleKeysStore::new;
        assertThat(rules()).hasSize(20);
        assertThat(Trial.of(StoreTck.class, rules().stream()).messages()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void isCaughtByARuleForStores(BrokenStore broken) {
        subject = broken::open;
        Stream<Method> tried =
                rules().stream().filter(test -> SpecTest.rule(test).id().equals(broken.rule));
        assertThat(Trial.of(StoreTck.class, tried).messages())
                .hasEntrySatisfying(
                        broken.rule,
                        messages -> assertThat(messages).anyMatch(message -> message.contains(broken.message)));
    }

    @Test
    void aStoreWhosePagesAreSlowKeepsTheRuleOfScans() {
        subject = (server, clock) -> new MemoryStore(server, clock) {
            @Override
            public Stream<String> scanKeys(
                    String prefix, Supplier<Duration> timeouts, Consumer<InvalidLeaseRecordException> nameless)
                    throws TimeoutException {
                if (timeouts.get().toMillis() < 400) {
                    throw new TimeoutException("a page takes 400 ms");
                }
                return keys(prefix, timeouts.get()).stream();
            }
        };
        Stream<Method> tried =
                rules().stream().filter(rule -> SpecTest.rule(rule).id().equals("S16"));
        assertThat(Trial.of(StoreTck.class, tried).messages()).isEmpty();
    }

    static Stream<Method> rulesOfRaces() {
        return rules().stream().filter(rule -> SpecTest.rule(rule).id().equals("S3"));
    }

    /** As on a busy machine, no thread runs between the read and the write of another one. */
    @ParameterizedTest
    @MethodSource("rulesOfRaces")
    void aRareFalseSuccessIsCaughtAlthoughNoThreadLosesARace(Method rule) {
        ReentrantLock processor = new ReentrantLock();
        subject = (server, clock) -> new MemoryStore(server, clock) {
            private final AtomicInteger refusals = new AtomicInteger();

            @Override
            public Optional<Stored> read(String key, Duration timeout) throws Exception {
                if (Thread.currentThread().getName().startsWith(ConcurrentStart.THREAD_NAME)) {
                    processor.lock();
                }
                return super.read(key, timeout);
            }

            @Override
            public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
                    throws Exception {
                Written answer = super.compareAndSet(key, expected, record, timeout);
                if (processor.isHeldByCurrentThread()) {
                    processor.unlock();
                }
                return answer.version().isEmpty() && refusals.incrementAndGet() % 50 == 0
                        ? Written.as(expected)
                        : answer;
            }
        };

        assertThat(Trial.of(StoreTck.class, Stream.of(rule)).messages())
                .hasEntrySatisfying(
                        "S3",
                        messages -> assertThat(messages)
                                .singleElement()
                                .asString()
                                .contains("applied two writes that both expect version"));
    }

    @Test
    void noRuleOfLeasesIsTriedOverABrokenStore() {
        subject = BrokenStore.RETURNS_THE_NEXT_VERSION::open;
        Method lease = SpecTest.tests().get(0);
        Method store = rules().stream()
                .filter(rule -> SpecTest.rule(rule).id().equals("S2"))
                .findFirst()
                .orElseThrow();
        Events tests = EngineTestKit.engine("junit-jupiter")
                .selectors(selectMethod(StoreTck.class, lease), selectMethod(StoreTck.class, store))
                .configurationParameter("leasehold.tck.directory", "target/tck-broken")
                .configurationParameter(ExpectedResults.DIRECTORY, "target/no-table")
                .execute()
                .testEvents();
        assertThat(tests.started().stream().map(BrokenStoresTest::name))
                .as("the tests, in their order")
                .containsExactly(store.getName(), lease.getName());
        assertThat(tests.failed().stream().map(BrokenStoresTest::name)).containsExactly(store.getName());
        assertThat(tests.aborted().stream().map(event -> event.getPayload().toString()))
                .singleElement()
                .asString()
                .contains("the store breaks S2; correct that first");
    }

    private static String name(Event event) {
        return event.getTestDescriptor().getDisplayName().replaceFirst("\\(.*", "");
    }
}
