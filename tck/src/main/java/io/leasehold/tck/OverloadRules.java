package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseSpec;
import io.leasehold.tck.FaultProxy.Direction;
import io.leasehold.tck.internal.harness.BusyCallers;
import io.leasehold.tck.internal.harness.Duty;
import io.leasehold.tck.internal.plan.Lane;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/** The part of group 10 that is about a healthy holder whose own client is in trouble. These rules use the default ttl, in real time. */
interface OverloadRules {

    int FLOOD_THREADS = 500;
    int BURST_THREADS = 20;
    int SLOW_LOCKS = 6;

    /** For notifications and for a driver's monitors. */
    int EXTRA_CONNECTIONS = 8;

    /** Answers take a fiftieth of the ttl, which is 300 ms. */
    @LeaseRule(id = "10.11")
    @Lane.WholeJvm
    default void r10_11_aFloodOfCallsCostsNoLease(Kit kit) throws InterruptedException {
        FaultProxy proxy = kit.fixture().proxy();
        KitClient process = limitedClient(kit);
        Duration ttl = kit.parts().usualTtl();
        int limit = process.provider().maxConcurrentRequests().orElseThrow();
        try (LeaseClient client = process.newEngine()) {
            List<Lease> leases = hold(kit, client, "held", 3);
            proxy.delay(Direction.TO_CLIENT, ttl.dividedBy(50), ttl.dividedBy(50));
            try (BusyCallers flood = new BusyCallers(client, FLOOD_THREADS, i -> spec(kit, "flood-" + i))) {
                requireKept(kit, leases, ttl.dividedBy(2), "during a flood of calls");
                int before = flood.grants();
                requireKept(kit, leases, ttl.dividedBy(2), "during a flood of calls");
                assertThat(flood.grants() - before)
                        .as("locks in half a ttl during a flood of calls")
                        .isGreaterThanOrEqualTo(Math.min(limit, FLOOD_THREADS) / 2);
                assertThat((long) proxy.openConnections())
                        .as(
                                "connections during a flood of calls, of a provider that declares %d requests at once",
                                limit)
                        .isLessThanOrEqualTo(2L * limit + EXTRA_CONNECTIONS);
                proxy.heal();
            } finally {
                proxy.heal();
            }
            requireOneTry(kit, client, "after", "after a flood of calls");
        }
    }

    /** A burst has filled the pools. One client has a single lease, one shares its heartbeats, and one is idle until its job is due. */
    @LeaseRule(id = "10.12")
    @Lane.WholeJvm
    default void r10_12_silentConnectionsCostNoLeaseAndNoRun(Kit kit) throws InterruptedException {
        FaultProxy proxy = kit.fixture().proxy();
        LeaseClient single = limitedClient(kit).leases();
        LeaseClient many = kit.client("many").leases();
        LeaseClient idle = kit.client("idle").leases();
        Duration ttl = kit.parts().usualTtl();
        List<Lease> leases = new ArrayList<>(hold(kit, single, "alone", 1));
        leases.addAll(hold(kit, many, "together", 10));
        requireOneTry(kit, idle, "job", "before any fault");
        kit.pass(ttl.dividedBy(4));
        proxy.delay(Direction.TO_CLIENT, ttl.dividedBy(150), ttl.dividedBy(150));
        try {
            burst(kit, single, "single");
            burst(kit, many, "many");
            burst(kit, idle, "idle");
        } finally {
            proxy.heal();
        }
        long connections = proxy.connections();

        proxy.silenceOpenConnections();

        requireKept(kit, leases, ttl, Duty.RECONNECT.explain("after all open connections have gone silent"));
        requireOneTry(kit, idle, "job", Duty.RECONNECT.explain("of an idle client whose connections have gone silent"));
        requireOneTry(
                kit, single, "after", Duty.RECONNECT.explain("one ttl after all open connections have gone silent"));
        assertThat(proxy.connections())
                .as("the control: clients had to connect again through the fixture's proxy")
                .isGreaterThan(connections);
    }

    @LeaseRule(id = "10.13")
    @Lane.WholeJvm
    @SuppressWarnings("try") // the resource is only held
    default void r10_13_aBlockedKeyHoldsUpNoOther(Kit kit) throws Exception {
        KitClient process = limitedClient(kit);
        Duration ttl = kit.parts().usualTtl();
        int callers = Math.min(
                        FLOOD_THREADS / 2,
                        process.provider().maxConcurrentRequests().orElseThrow())
                * 2;
        try (LeaseClient client = process.newEngine()) {
            requireOneTry(kit, client, "blocked", "before any fault");
            List<Lease> leases = hold(kit, client, "held", 3);
            try (AutoCloseable unused = kit.fixture().blockKey(kit.key("blocked"));
                    BusyCallers blocked = new BusyCallers(client, callers, i -> spec(kit, "blocked"))) {
                for (int i = 0; i < 10; i++) {
                    requireKept(kit, leases, ttl.dividedBy(10), "beside a blocked key");
                    requireOneTry(kit, client, "other-" + i, "beside a blocked key");
                }
                assertThat(blocked.grants())
                        .as("the control: locks of the key that the fixture has blocked")
                        .isZero();
                assertThat(blocked.failures())
                        .as("the control: tries of the blocked key that have ended")
                        .isPositive();
            }
            client.acquire(spec(kit, "blocked"), ttl.multipliedBy(2)).release();
        }
    }

    /**
     * The proxy knows a write by an attribute of its lease, and holds it for a twelfth of the ttl. That is 1.25 s, and a caller that waits only briefly
     * has 2 s for its request.
     */
    @LeaseRule(id = "10.14")
    @Lane.WholeJvm
    default void r10_14_slowWritesAreNotTakenForDeadConnections(Kit kit) throws InterruptedException {
        FaultProxy proxy = kit.fixture().proxy();
        kit.useRealTime();
        LeaseClient client = kit.client("quiet").leases();
        Duration write = kit.parts().usualTtl().dividedBy(12);
        String mark = "a-slow-write";
        LeaseSpec spec = spec(kit, "slow").attributes(Map.of("mark", mark));
        client.acquire(spec, kit.timeout()).release();
        long before = proxy.connections();
        for (int i = 0; i < SLOW_LOCKS; i++) {
            client.acquire(spec, kit.timeout()).release();
        }
        long usualConnections = proxy.connections() - before;

        AtomicInteger writes = new AtomicInteger();
        proxy.delayRequests(request -> carries(request, mark) && writes.incrementAndGet() > 0, write);
        try {
            before = proxy.connections();
            Duration wait = Duration.ZERO;
            for (int i = 0; i < SLOW_LOCKS; i++) {
                writes.set(0);
                Lease lease = requireGrant(client, spec, wait, write);
                if (writes.get() == 0) {
                    lease.release();
                    throw new Untested(
                            "the proxy cannot tell a write from a read, because it cannot read the requests");
                }
                wait = writes.get() == 1 ? write.dividedBy(4) : Duration.ZERO; // two writes need the time of one try
                assertThatCode(lease::release)
                        .as("a release while writes are slow")
                        .doesNotThrowAnyException();
            }
            assertThat(proxy.connections() - before - usualConnections)
                    .as("connections that %d locks have opened only because writes are slow", SLOW_LOCKS)
                    .isLessThan(SLOW_LOCKS / 2);
        } finally {
            proxy.heal();
        }
    }

    /** As text, or as hexadecimal digits. */
    private static boolean carries(byte[] request, String mark) {
        String text = new String(request, StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT);
        return text.contains(mark) || text.contains(HexFormat.of().formatHex(mark.getBytes(StandardCharsets.US_ASCII)));
    }

    private static Lease requireGrant(LeaseClient client, LeaseSpec spec, Duration wait, Duration write)
            throws InterruptedException {
        try {
            return client.acquire(spec, wait);
        } catch (LeaseException e) {
            throw new AssertionError(
                    "the acquire of a free key has failed while writes are slow: they take " + Durations.rounded(write)
                            + ", and reads no time. Does something abort a request because another one was answered?",
                    e);
        }
    }

    /**
     * Nothing passes for a fifth of the ttl, which is 3 s. That is too short for a timeout, so a connection that is closed meanwhile counts on. While the
     * server works off its backlog, calls may time out, and their connections may be replaced.
     */
    @LeaseRule(id = "10.15")
    @Lane.WholeJvm
    default void r10_15_aStallOpensNoConnectionsBeyondTheBound(Kit kit) throws InterruptedException {
        FaultProxy proxy = kit.fixture().proxy();
        int ofOthers = proxy.connectionsInUse();
        KitClient process = limitedClient(kit);
        Duration stall = kit.parts().usualTtl().dividedBy(5);
        int limit = process.provider().maxConcurrentRequests().orElseThrow();
        int bound = kit.fixture().maxConnections().orElse(2 * limit + EXTRA_CONNECTIONS);
        AtomicInteger most = new AtomicInteger();
        BooleanSupplier exceedsBound =
                () -> most.accumulateAndGet(proxy.connectionsInUse() - ofOthers, Math::max) > bound;
        try (LeaseClient client = process.newEngine()) {
            List<Lease> leases = hold(kit, client, "held", 7);
            proxy.cut();
            try (BusyCallers callers =
                    new BusyCallers(client, Math.min(FLOOD_THREADS / 4, 2 * limit), i -> spec(kit, "stall-" + i))) {
                boolean unused = kit.time().passUntil(stall, exceedsBound);
                int grantsInStall = callers.grants();
                proxy.heal();
                unused = kit.time().passUntil(stall, exceedsBound);
                assertThat(most.get())
                        .as("connections during and after a stall, of a provider whose bound is %d", bound)
                        .isLessThanOrEqualTo(bound);
                assertThat(grantsInStall)
                        .as("the control: locks while nothing passes")
                        .isZero();
                kit.await("a lock after the stall", kit.timeout(), () -> callers.grants() > 0);
                requireKept(kit, leases, Duration.ZERO, "in a stall of a fifth of the ttl");
            } finally {
                proxy.heal();
            }
        }
    }

    /** Without a limit, the client sends every call at once, and so cannot keep these rules for the provider. */
    private static KitClient limitedClient(Kit kit) {
        kit.useRealTime();
        KitClient client = kit.client("busy");
        if (client.provider().maxConcurrentRequests().isEmpty()) {
            throw new Untested("the provider does not declare maxConcurrentRequests");
        }
        return client;
    }

    private static List<Lease> hold(Kit kit, LeaseClient client, String name, int count) throws InterruptedException {
        List<Lease> leases = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            leases.add(client.acquire(spec(kit, name + "-" + i), kit.timeout()));
        }
        return leases;
    }

    private static void burst(Kit kit, LeaseClient client, String name) {
        try (BusyCallers burst = new BusyCallers(client, BURST_THREADS, i -> spec(kit, name + "-" + i))) {
            kit.await("a burst of locks", kit.timeout(), () -> burst.grants() >= BURST_THREADS);
        }
    }

    private static void requireKept(Kit kit, List<Lease> leases, Duration time, String when) {
        boolean isLost = kit.time().passUntil(time, () -> !leases.stream().allMatch(Lease::isHeld));
        assertThat(isLost)
                .as(
                        "whether a healthy holder has lost a lease %s. The first is %s",
                        when,
                        leases.stream()
                                .filter(lease -> !lease.isHeld())
                                .limit(1)
                                .toList())
                .isFalse();
    }

    private static void requireOneTry(Kit kit, LeaseClient client, String name, String when) {
        assertThatCode(() -> client.acquire(spec(kit, name), Duration.ZERO).release())
                .as("one try of a free key %s", when)
                .doesNotThrowAnyException();
    }

    private static LeaseSpec spec(Kit kit, String name) {
        return LeaseSpec.of(kit.key(name)).ttl(kit.parts().usualTtl());
    }
}
