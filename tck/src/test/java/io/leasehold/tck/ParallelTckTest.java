package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import io.leasehold.ProviderContext;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.tck.internal.harness.Unchecked;
import io.leasehold.tck.internal.plan.Lane;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.testkit.engine.EngineTestKit;

/** Tests that run in parallel do overlap, disturb no neighbour, and find what they find one at a time. */
@Tag("integration")
class ParallelTckTest {

    private static final Set<Thread> THREADS = ConcurrentHashMap.newKeySet();

    /** A fixture of a shared server fails the test that asks it for a fault of the whole server. */
    static class SharedServerTck extends ParallelBrokenTck {
        private static final Set<String> HARMLESS = Set.of(
                "name",
                "open",
                "store",
                "time",
                "ttl",
                "keyPrefix",
                "uri",
                "sharedThreads",
                "proxy",
                "damageRecord",
                "exhaustGeneration",
                "close");

        @Override
        protected LeaseProviderFixture newFixture() {
            LeaseProviderFixture fixture = new MemoryFixture(MemoryBackEnd::new);
            Class<?>[] types = {LeaseProviderFixture.class};
            return (LeaseProviderFixture) Proxy.newProxyInstance(
                    getClass().getClassLoader(), types, (proxy, method, arguments) -> {
                        assertThat(method.getName())
                                .as("what a test without @Lane.WholeServer asks of the fixture")
                                .isIn(HARMLESS);
                        try {
                            return method.invoke(fixture, arguments);
                        } catch (InvocationTargetException e) {
                            throw e.getCause();
                        }
                    });
        }

        @Override
        protected Optional<Supplier<LeaseProviderFixture>> dedicatedFixtures() {
            return Optional.of(() -> new MemoryFixture(MemoryBackEnd::new));
        }

        @Override
        Kit.Parts parts() {
            return new Kit.Parts();
        }
    }

    @Test
    void aCorrectProviderPassesAndNoTestDisturbsASharedServer() {
        assertThat(Trial.of(SharedServerTck.class, SpecTest.tests().stream()).messages())
                .isEmpty();
    }

    @Test
    void testsThatWaitDoSoTogether() {
        CyclicBarrier all = new CyclicBarrier(4);
        Broken meeting = new Broken() {
            @Override
            public LeaseProviderFixture fixture() {
                int unused = Unchecked.call(() -> all.await(1, TimeUnit.MINUTES));
                return Broken.super.fixture();
            }
        };
        assertThat(tests("5.4")).hasSize(all.getParties());
        assertThat(Trial.of(ParallelBrokenTck.class, meeting, Set.of("5.4")).messages())
                .isEmpty();
    }

    @Test
    void aThreadThatIsLeftFailsTheRunAndTheMessageSaysHowToFindItsTest() {
        CompletableFuture<Void> over = new CompletableFuture<>();
        Broken leaking = new Broken() {
            @Override
            public WriteLeaseProvider provider(WriteLeaseProvider correct, ProviderContext context) {
                DaemonThreads.start("left-by-the-driver", over::join);
                return correct;
            }
        };
        try {
            assertThat(Trial.of(ParallelBrokenTck.class, leaking, Set.of("1.1"))
                            .messages()
                            .get("12.1"))
                    .singleElement()
                    .asString()
                    .contains("left-by-the-driver", "r1_1_aGrantIsComplete", "-D" + ParallelRun.ENABLED + "=false");
        } finally {
            over.complete(null);
        }
    }

    @Test
    void aRandomRunThatFailsOnAFurtherKitFailsItsTest() {
        assertThat(Trial.of(ParallelBrokenTck.class, BrokenLife.EXPIRES_EARLY, Set.of("15.1"))
                        .messages()
                        .get("15.1"))
                .singleElement()
                .asString()
                .contains("-Dleasehold.tck.seed=");
    }

    static class ExtendedTck extends ParallelBrokenTck {
        @LeaseRule(id = "5.4")
        void addedByTheSubclass() {
            assertThat(parallelFixtures).isNull();
        }

        @Override
        protected boolean mustRunAlone(String rule) {
            return rule.equals("1.1");
        }
    }

    @Test
    void whatCouldDisturbOthersRunsAlone() throws NoSuchMethodException {
        ExtendedTck tck = new ExtendedTck();
        Method added = ExtendedTck.class.getDeclaredMethod("addedByTheSubclass");
        assertThat(Stream.of(List.of(added), tests("1.1"), tests("10.2"), tests("12.2"))
                        .flatMap(List::stream))
                .allMatch(test -> ParallelRun.laneOf(test, tck) == Lane.ALONE);
        assertThat(Trial.of(ExtendedTck.class, Stream.of(added)).messages()).isEmpty();
    }

    static class PlainTck extends LeaseProviderTck {
        @Override
        protected LeaseProviderFixture newFixture() {
            THREADS.add(Thread.currentThread());
            return new MemoryFixture(MemoryBackEnd::new);
        }
    }

    @Test
    void aSubclassThatHasNotAskedForItRunsOneTestAtATime() {
        EngineTestKit.engine("junit-jupiter")
                .selectors(tests("5.4").stream()
                        .map(test -> selectMethod(PlainTck.class, test))
                        .toArray(DiscoverySelector[]::new))
                .configurationParameter("leasehold.tck.directory", "target/tck-broken")
                .configurationParameter(ParallelRun.ENABLED, "true")
                .execute()
                .testEvents()
                .assertStatistics(tests -> tests.succeeded(3));
        assertThat(THREADS).hasSize(1);
    }

    private static List<Method> tests(String rule) {
        return SpecTest.tests().stream()
                .filter(test -> SpecTest.rule(test).id().equals(rule))
                .toList();
    }
}
