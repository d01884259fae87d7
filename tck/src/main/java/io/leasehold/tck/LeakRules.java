package io.leasehold.tck;

import static io.leasehold.tck.LeaseRule.Side.ENGINE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.OperatingSystemMXBean;
import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.Watch;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.Granted;
import io.leasehold.tck.internal.harness.ConcurrentStart;
import io.leasehold.tck.internal.harness.OpenResources;
import io.leasehold.tck.internal.harness.Unchecked;
import io.leasehold.tck.internal.plan.Lane;
import io.leasehold.tck.internal.plan.OnLockServices;
import io.leasehold.tck.internal.plan.ShortRun;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Group 12: what a client leaves open. */
interface LeakRules {

    private static void requireNoMoreThan(Kit kit, OpenResources before, String story) {
        requireNoMoreThan(kit, before, Duration.ofSeconds(10), story);
    }

    private static void requireNoMoreThan(Kit kit, OpenResources before, Duration timeout, String story) {
        int comeAndGo = 5;
        assertTrue(
                KitTime.real()
                        .passUntil(
                                timeout,
                                () -> OpenResources.now(kit.time()::pendingTimers)
                                        .isWithin(before, comeAndGo)),
                () -> "left open after %s: %s, before it was %s"
                        .formatted(story, OpenResources.now(kit.time()::pendingTimers), before));
    }

    /** Opens everything that a client can have open, and closes the client. */
    private static KitClient useEverything(Kit kit, String name) {
        KitClient client = kit.client(name);
        Lease lease = client.lease(kit.key("held-" + name));
        Watch watch = kit.isLockService() ? Watch.NONE : client.leases().watch(kit.key("watched"), record -> {});
        CompletableFuture<Lease> wait = client.waitFor(lease.key());
        kit.pass(kit.ttl(0.3));
        client.close();
        assertThat(wait).as("a wait of a client that is closed").isCompletedExceptionally();
        watch.close();
        return client;
    }

    /** A closed client leaves no thread, timer, socket, file handle or watch. */
    @LeaseRule(id = "12.1")
    @Lane.WholeJvm
    @OnLockServices
    default void r12_1_closeLeavesNothingOpen(Kit kit) {
        useEverything(kit, "first");
        OpenResources before = OpenResources.now(kit.time()::pendingTimers);
        for (int i = 0; i < 10; i++) {
            assertEquals(0, useEverything(kit, "again-" + i).provider().openWatches(), "watches after close");
        }
        requireNoMoreThan(kit, before, "ten clients were opened, used and closed");
    }

    /** A closed client leaves no session and no subscription in the back end. */
    @LeaseRule(id = "12.1")
    @ShortRun
    @Lane.WholeServer
    @OnLockServices
    default void r12_1_nothingIsLeftInTheBackEnd(Kit kit) {
        int before = kit.fixture().leftBehind();
        useEverything(kit, "only");
        kit.await(
                "the end of all that a closed client had in the back end",
                kit.timeout(),
                () -> kit.fixture().leftBehind() <= before);
    }

    /** 2,000 cycles of acquire, wait, cancel and release leave no more open than the first quarter of them. */
    @LeaseRule(id = "12.2", side = ENGINE)
    @Lane.WholeJvm
    default void r12_2_cyclesDoNotGrow(Kit kit, KitClient client, KitClient other) {
        int cycles = kit.times(2_000, 400);
        OpenResources early = OpenResources.now(kit.time()::pendingTimers);
        int watches = 0;
        for (int i = 1; i <= cycles; i++) {
            String key = kit.key("cycle-" + i % 7);
            List<Lease> granted = new ArrayList<>();
            kit.await("a grant of '" + key + "', for which nobody waits any more,", kit.ttl(), () -> {
                // a wait that was cancelled on its way may have been granted, and gives the key back at once
                client.tryLease(client.spec(key)).ifPresent(granted::add);
                return !granted.isEmpty();
            });
            other.waitFor(key).cancel(false);
            KitClient.release(granted.get(0));
            if (i == cycles / 4) {
                kit.pass(kit.ttl());
                early = OpenResources.now(kit.time()::pendingTimers);
                watches = other.provider().openWatches();
            }
        }
        kit.pass(kit.ttl());
        assertThat(other.provider().openWatches())
                .as("watches after %s cycles; after a quarter of them there were %s", cycles, watches)
                .isLessThanOrEqualTo(watches);
        // slow answers make a pool grow, and it may keep its spare connections and threads for a minute
        requireNoMoreThan(kit, early, Duration.ofSeconds(75), cycles + " cycles, compared with a quarter of them");
    }

    /** While the back end cannot be reached, a client sends few requests and needs less than 5 % of a core. */
    @LeaseRule(id = "12.2", side = ENGINE)
    @Lane.WholeJvm
    @OnLockServices
    default void r12_2_anUnreachableBackEndCostsLittle(Kit kit, String key, KitClient client, KitClient other) {
        Lease lease = client.lease(kit.key("held"));
        Lease others = other.lease(key);
        List<CompletableFuture<Lease>> waits =
                Stream.generate(() -> client.waitFor(key)).limit(5).toList();
        client.provider().cut(Fault.REFUSE);
        int seconds = kit.times(40, 16);
        kit.pass(Duration.ofSeconds(seconds / 2));
        OpenResources early = OpenResources.now(kit.time()::pendingTimers);
        OperatingSystemMXBean process = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        long requests = client.requests(Verb.values());
        long cpu = process.getProcessCpuTime();
        kit.pass(Duration.ofSeconds(seconds));
        assertThat((client.requests(Verb.values()) - requests) / seconds)
                .as("requests per second to a back end that is away")
                .isLessThan(50);
        if (!kit.time().isVirtual()) {
            assertThat(Duration.ofNanos(process.getProcessCpuTime() - cpu))
                    .as("CPU time in %d s of an unreachable back end", seconds)
                    .isLessThan(Duration.ofSeconds(seconds).dividedBy(20));
        }
        requireNoMoreThan(kit, early, "an unreachable back end for longer");
        assertFalse(lease.isHeld(), "the lease after the outage");
        assertTrue(others.isHeld(), "the lease of a client that was not cut off");
        client.provider().heal();
        others.close();
        kit.await("a grant after the outage", kit.ttl(2), () -> waits.get(0).isDone());
    }

    /** A client that cannot be opened, because the provider lacks a capability, leaves nothing open. */
    @LeaseRule(id = "12.3", side = ENGINE)
    @Lane.WholeJvm
    @OnLockServices
    default void r12_3_aFailedConstructionLeaksNothing(Kit kit, KitClient client) {
        Capability missing = Stream.of(Capability.values())
                .filter(capability -> !kit.declares(capability))
                .findFirst()
                .orElseThrow(() ->
                        new Untested("the provider declares every capability, so that none can be demanded in vain"));
        OpenResources before = OpenResources.now(kit.time()::pendingTimers);
        for (int i = 0; i < 20; i++) {
            CapabilityRules.requireRefusal(client, missing);
        }
        requireNoMoreThan(kit, before, "20 constructions that failed");
    }

    /** Several threads can close a client, again and again. Close releases every lease that it can, although some releases fail. */
    @LeaseRule(id = "12.3", side = ENGINE)
    @OnLockServices
    default void r12_3_closeTriesEveryLease(Kit kit, KitClient client, KitClient other) {
        List<Lease> leases = IntStream.range(0, 6)
                .mapToObj(i -> client.lease(kit.key("lease-" + i)))
                .toList();
        client.provider().next(Verb.RELEASE, Fault.REFUSE).next(Verb.RELEASE, Fault.REFUSE);
        ConcurrentStart.run(client.leases()::close, client.leases()::close, client.leases()::close);
        client.leases().close();
        assertThat(leases).as("leases of a closed client").noneMatch(Lease::isHeld);
        assertThat(leases.stream().filter(lease -> other.isFree(lease.key())).count())
                .as("keys that close freed, of 6 of which 2 releases failed: it must try every lease")
                .isGreaterThanOrEqualTo(4);
        assertThat(client.requests(Verb.RELEASE)).as("releases sent by close").isGreaterThanOrEqualTo(6);
    }

    /** Close returns within 2 ttl, although a release gets no answer. */
    @LeaseRule(id = "12.3", side = ENGINE)
    @OnLockServices
    default void r12_3_closeIsBounded(Kit kit, KitClient client) {
        LeaseClient leases = client.newEngine();
        List<Lease> held = IntStream.range(0, 3)
                .mapToObj(i -> client.spec(kit.key("stuck-" + i)))
                .map(spec -> Unchecked.call(() -> leases.tryAcquire(spec)).orElseThrow())
                .toList();
        CountDownLatch stuck = new CountDownLatch(1);
        client.provider().before(Verb.RELEASE, () -> {
            try {
                stuck.await();
            } catch (InterruptedException e) {
                Kit.<RuntimeException>throwAsIs(e);
            }
        });
        CompletableFuture<Void> closed = ConcurrentStart.runAsync(leases::close);
        // the 2 ttl count from the release, however late the closing thread starts
        KitTime.real().passUntil(kit.timeout(), () -> closed.isDone() || client.requests(Verb.RELEASE) > 0);
        int steps = 40;
        for (int i = 0; i < steps && !closed.isDone(); i++) { // the closing thread works in real time
            kit.pass(kit.ttl(2).dividedBy(steps));
            KitTime.real().passUntil(Duration.ofMillis(kit.times(50, 0)), closed::isDone);
        }
        boolean ended = KitTime.real().passUntil(Duration.ofMillis(1_500), closed::isDone);
        stuck.countDown();
        closed.join();
        assertTrue(ended, "close() returns within 2 ttl although a release hangs");
        assertThat(held).as("leases of a closed client").noneMatch(Lease::isHeld);
    }

    /** If the application drops a lease without releasing it, the lease expires, and the loss is reported. */
    @LeaseRule(id = "12.3", side = ENGINE)
    @Lane.WholeJvm
    @OnLockServices
    default void r12_3_aForgottenLeaseExpires(Kit kit, String key, KitClient forgetful, KitClient other) {
        leaseAndForget(forgetful, key);
        boolean freed = false;
        for (int i = 0; i < 200 && !freed; i++) {
            System.gc();
            kit.pass(kit.ttl(0.2));
            freed = other.tryAcquire(key) instanceof Granted;
        }
        assertTrue(freed, "the key of a lease whose handle was forgotten is granted again");
        kit.await(
                "the report of the loss",
                kit.timeout(),
                () -> !forgetful.events(LeaseEvent.Lost.class).isEmpty());
        assertThat(forgetful.events(LeaseEvent.Lost.class))
                .as("the loss of a forgotten lease is reported")
                .hasSize(1);
    }

    /** A method of its own, so that no local variable keeps the lease. */
    private static void leaseAndForget(KitClient client, String key) {
        assertTrue(client.lease(key).isHeld(), "a lease just granted");
    }
}
