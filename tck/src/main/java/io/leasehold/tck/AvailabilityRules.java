package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.tck.FaultProxy.Direction;
import io.leasehold.tck.internal.faults.Ending;
import io.leasehold.tck.internal.harness.Duty;
import io.leasehold.tck.internal.plan.Lane;
import io.leasehold.tck.internal.plan.ShortRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** The part of group 10 that is about a back end that works badly, but works. These rules use the default ttl, as most applications do. */
interface AvailabilityRules {

    /** Above one second, which many drivers and health checks take for the sign of a dead server. */
    Duration LATE = Duration.ofMillis(1_100);

    /** The peers have to notice that a member is gone, and may have to elect a leader. */
    Duration TIME_TO_AVOID_A_MEMBER = Duration.ofSeconds(10);

    Duration TIME_TO_RECONNECT = Duration.ofSeconds(15);

    int REQUESTS_OF_A_FIRST_GRANT = 4;

    /** One client has a single lease, and another one has so many that they share their heartbeats. */
    @LeaseRule(id = "10.8")
    @Lane.Early
    default void r10_8_lateAnswersAreOnlySlow(Kit kit) {
        FaultProxy proxy = kit.fixture().proxy();
        kit.useRealTime();
        KitClient single = kit.client("single");
        KitClient many = kit.client("many");
        KitClient caller = kit.client("caller");
        KitClient.release(single.lease(usual(kit, "used")));
        Lease alone = single.lease(usual(kit, "alone"));
        List<Lease> together = IntStream.range(0, 10)
                .mapToObj(i -> many.lease(usual(kit, "together-" + i)))
                .toList();
        long start = kit.nanoTime();
        proxy.delay(Direction.TO_CLIENT, LATE, LATE);
        try {
            Lease used = requireGrantedLate(kit, caller, usual(kit, "used"));
            Lease fresh = requireGrantedLate(kit, caller, usual(kit, "new"));
            kit.pass(Durations.max(Duration.ZERO, LeaseSpec.DEFAULT_TTL.minus(kit.since(start))));
            assertThat(List.of(alone, used, fresh))
                    .as("leases over a back end whose answers are late")
                    .allMatch(Lease::isHeld);
            assertThat(together)
                    .as("the leases of a client that has many, over a back end whose answers are late")
                    .allMatch(Lease::isHeld);
            KitClient.release(alone);
        } finally {
            proxy.heal();
        }
    }

    private static Lease requireGrantedLate(Kit kit, KitClient caller, LeaseSpec spec) {
        long start = kit.nanoTime();
        CompletableFuture<Lease> call = caller.leases().acquireAsync(spec, LeaseSpec.DEFAULT_TTL);
        kit.await("the end of an acquire", LeaseSpec.DEFAULT_TTL.plus(kit.timeout()), call::isDone);
        assertThat(call)
                .as("the acquire of a free key while each answer is late")
                .isCompleted();
        if (!kit.time().isVirtual()) {
            assertThat(kit.since(start))
                    .as("the control: a grant that came through the fixture's proxy was late, or nothing was measured")
                    .isGreaterThanOrEqualTo(LATE);
        }
        return call.join();
    }

    /** Each member is isolated in turn, so the rule meets the leader, and the member that the clients have chosen. */
    @LeaseRule(id = "10.9")
    @Lane.WholeServer
    default void r10_9_clientsAvoidAMemberThatIsCutFromItsPeers(Kit kit) {
        kit.useRealTime();
        KitClient holder = kit.client("holder");
        KitClient waiter = kit.client("waiter");
        for (int member = 0; member < 3; member++) {
            String name = "member-" + member;
            Lease lease = holder.lease(usual(kit, name));
            CompletableFuture<Lease> wait = waiter.leases().acquireAsync(usual(kit, name), Duration.ofHours(1));
            kit.fixture().isolateMember(member);
            try {
                requireEightGrantsInARow(kit, holder, name);
                requireEightGrantsInARow(kit, kit.client("new-" + name), name);
                int heartbeats = heartbeats(holder, lease);
                kit.await(
                        "a heartbeat while " + name + " is isolated",
                        LeaseSpec.DEFAULT_TTL,
                        () -> heartbeats(holder, lease) > heartbeats || !lease.isHeld());
                assertTrue(lease.isHeld(), "a lease that was held when " + name + " was isolated");
                KitClient.release(lease);
                kit.await("the grant to a waiter while " + name + " is isolated", TIME_TO_AVOID_A_MEMBER, wait::isDone);
                KitClient.release(wait.join());
            } finally {
                kit.fixture().rejoinMember(member);
            }
        }
    }

    /** Single tries may fail at first. A client that goes on asking the member now and then never gets so many keys in a row. */
    private static void requireEightGrantsInARow(Kit kit, KitClient client, String member) {
        long since = kit.nanoTime();
        List<Lease> granted = new ArrayList<>();
        String lastFailure = "no try has failed";
        for (int i = 0, inARow = 0; inARow < 8; i++) {
            try {
                granted.add(client.lease(usual(kit, member + "/" + client.holder() + "/" + i)));
                inARow++;
            } catch (LeaseUnavailableException | LeaseOutcomeUnknownException e) {
                inARow = 0;
                lastFailure = e.toString();
                kit.pass(Duration.ofMillis(100));
            }
            assertThat(kit.since(since))
                    .as(
                            "how long '%s' has needed for 8 new keys in a row while %s is isolated; %s",
                            client.holder(), member, lastFailure)
                    .isLessThan(TIME_TO_AVOID_A_MEMBER);
        }
        granted.forEach(KitClient::release);
    }

    /** The answers that a call gets are lost one by one, each with its connection. Only the write of a grant may then stay in doubt. */
    @LeaseRule(id = "10.10")
    @ShortRun
    @Lane.WholeServer
    default void r10_10_readsAndHarmlessWritesAreRepeated(Kit kit, String key) throws InterruptedException {
        FaultProxy proxy = kit.fixture().proxy();
        kit.useRealTime();
        KitClient client = kit.client("caller");
        client.release(client.grant(key));
        int lost = 0;
        try {
            ChosenMessage ofRead = proxy.drop(Direction.TO_CLIENT, any -> true);
            Ending<Optional<LeaseRecord>> read =
                    Ending.of(() -> client.provider().inspect(key, TIME_TO_RECONNECT));
            assertThat(read.failure().orElse(null))
                    .as("an inspect whose connection broke once must be repeated within its timeout")
                    .isNull();
            Duty.FAILED_READ.require(
                    read.isAnswer(Optional::isPresent),
                    "an inspect whose connection broke once found no record of a used key");
            lost += ofRead.await(Duration.ZERO) ? 1 : 0;
            for (int nth = 1; nth <= REQUESTS_OF_A_FIRST_GRANT; nth++) {
                proxy.heal();
                AtomicInteger toPass = new AtomicInteger(nth);
                ChosenMessage chosen = proxy.drop(Direction.TO_CLIENT, any -> toPass.decrementAndGet() == 0);
                AcquireRequest request = client.request(kit.key("new-" + nth), 0);
                Throwable failure =
                        catchThrowable(() -> assertThat(client.provider().acquire(request, TIME_TO_RECONNECT))
                                .isNotNull());
                if (!(failure instanceof LeaseOutcomeUnknownException)) {
                    assertThat(failure)
                            .as(
                                    "the acquire of a new key whose connection broke once, at answer %d, must succeed or end in doubt. Likely cause: a reset counts as 'unavailable'",
                                    nth)
                            .isNull();
                }
                toPass.set(0);
                lost += chosen.await(Duration.ZERO) ? 1 : 0;
            }
        } finally {
            proxy.heal();
        }
        assertThat(lost)
                .as("the control: answers that the fixture's proxy has dropped")
                .isPositive();
    }

    private static int heartbeats(KitClient holder, Lease lease) {
        return (int) holder.events(LeaseEvent.Extended.class).stream()
                .filter(extended -> extended.fence().equals(lease.fence()))
                .count();
    }

    private static LeaseSpec usual(Kit kit, String name) {
        return LeaseSpec.of(kit.key(name));
    }
}
