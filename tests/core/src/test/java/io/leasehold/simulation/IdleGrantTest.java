package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.simulation.IdleGrant.Condition;
import io.leasehold.simulation.Network.Leg;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** One request grants a key that another client had last. Each condition for that has a schedule that fails without it. */
class IdleGrantTest {

    private static final LeaseSpec SPEC = LeaseSpec.of(World.KEY);
    private static final Duration LONG = Duration.ofDays(1);
    private static final double LATE = 5;

    private World world;

    private interface Schedule {
        void play(IdleGrantTest test) throws Exception;
    }

    private static final Map<Mutant, Schedule> OF_MUTANTS = new EnumMap<>(Map.<Mutant, Schedule>of(
            Mutant.KNOWN_RECORD_WAS_NEVER_GRANTED, test -> test.forgottenKeyHasAnEmptyRecord(true),
            Mutant.KNOWN_RECORD_HAS_ANY_TERM, test -> test.termIsRaised(true),
            Mutant.KNOWN_RECORD_LOSES_ITS_REVOCATION, test -> test.leaseIsRevoked(true),
            Mutant.KNOWN_RECORD_IS_OF_ANY_EPOCH, test -> test.failoverLosesAGrant(true),
            Mutant.SWEEP_LETS_A_LATE_FIRST_GRANT_IN, IdleGrantTest::shortLivedKeyIsGivenUp,
            Mutant.ATTEMPT_THAT_IS_GIVEN_UP_LEAVES_ITS_RECORD, IdleGrantTest::shortLivedKeyIsGivenUp));

    static Set<Mutant> mutants() {
        return OF_MUTANTS.keySet();
    }

    private static Schedule scheduleOf(Condition condition) {
        return switch (condition) {
            case EXISTS -> IdleGrantTest::keyIsForgotten;
            case WAS_GRANTED -> test -> test.forgottenKeyHasAnEmptyRecord(false);
            case NO_LEASE -> IdleGrantTest::keyIsHeld;
            case NO_RESERVATION -> IdleGrantTest::keyIsHandedOver;
            case NO_REVOCATION -> test -> test.leaseIsRevoked(false);
            case SAME_TERM -> test -> test.termIsRaised(false);
            case SAME_EPOCH -> test -> test.failoverLosesAGrant(false);
            case REACHES_THE_START -> IdleGrantTest::crashLosesAGrant;
            case NOT_GIVEN_UP -> IdleGrantTest::clockIsSetBackBeforeALateRequest;
            case WRITTEN_BY_THIS_SERVER -> IdleGrantTest::anotherServerStandsInForAWhile;
            case WRITTEN_BEFORE -> IdleGrantTest::requestComesAfterOtherGrants;
            case TIME_IS_REACHED -> IdleGrantTest::clockIsSetBackBeforeADoubledRequest;
            case NO_TRAVEL_TIME -> IdleGrantTest::networkBecomesFast;
        };
    }

    @ParameterizedTest
    @EnumSource
    void r10_6_eachConditionIsNeeded(Condition condition) {
        Schedule schedule = scheduleOf(condition);
        assertThat(failures(schedule, Builds.TODAY, Optional.empty())).isEmpty();
        assertThat(failures(schedule, Builds.TODAY, Optional.of(condition))).isNotEmpty();
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void r15_1_onlyTheMutantFails(Mutant mutant, @TempDir Path directory) throws IOException {
        Schedule schedule = OF_MUTANTS.get(mutant);
        assertThat(failures(schedule, Builds.TODAY, Optional.empty())).isEmpty();
        assertThat(failures(schedule, mutant.load(directory), Optional.empty())).isNotEmpty();
    }

    @Test
    void aLockOnAKeyThatAnotherClientHadLastIsTwoRequests() {
        Schedule schedule = test -> {
            LeaseClient first = client("first");
            LeaseClient second = client("second");
            use(first);
            for (LeaseClient next : new LeaseClient[] {second, second, first, second}) {
                world.time.pass(1);
                long before = world.server.requests;
                use(next);
                assertThat(world.server.requests - before).isEqualTo(2);
            }
        };
        assertThat(failures(schedule, Builds.TODAY, Optional.empty())).isEmpty();
    }

    /** Random schedules lose no writes while the clock is behind, because a second loss can repeat a token. */
    @Test
    void r3_4_tokensGrowAfterOneLossAlthoughTheServersClockIsBehind() {
        Schedule schedule = test -> {
            LeaseClient first = client("first");
            use(first);
            world.time.pass(2);
            use(first);
            long lost = world.server.record(World.KEY).generation();
            world.server.stepClock(-LONG.toSeconds());
            world.server.restart(0.1, 1).forEach(world.safety::wentBack);
            world.time.pass(1);
            assertThat(world.server.record(World.KEY).generation()).isLessThan(lost);
            assertThat(world.server.micros()).isLessThan(lost);

            use(client("next"));

            assertThat(world.server.record(World.KEY).generation()).isGreaterThan(lost);
        };
        assertThat(failures(schedule, Builds.TODAY, Optional.empty())).isEmpty();
    }

    @Test
    void r10_6_aClientWhoseClockIsFastNamesNoFutureTime() {
        Schedule schedule = test -> {
            use(client("first"));
            Node fast = new Node(world, new Machine(world.time, "fast", 0.002, 1 + 1.0 / 9, 0), builder -> builder);
            world.time.pass(30);
            giveUpLateRequest(fast);
            use(client("other"));
            requireFreeAfterLateRequest();
        };
        assertThat(failures(schedule, Builds.TODAY, Optional.empty())).isEmpty();
    }

    private Map<Check, String> failures(Schedule schedule, ClientCode code, Optional<Condition> ignored) {
        Scenario scenario = new Scenario();
        scenario.hasAges = true;
        scenario.hasEpochs = true;
        scenario.canCreate = true;
        scenario.grantsIfIdle = true;
        scenario.ignoredCondition = ignored;
        world = World.of(scenario, code);
        world.progress.disturb(Scenario.FOREVER);
        return world.play(() -> {
                    try {
                        schedule.play(this);
                    } catch (Exception e) {
                        throw new AssertionError(e);
                    }
                })
                .failures;
    }

    private LeaseClient client(String name) {
        return world.node(name).client;
    }

    private static void use(LeaseClient client) throws InterruptedException {
        client.tryAcquire(SPEC).orElseThrow().release();
    }

    /** A client that begins a second after the last write, and may have read the record. */
    private LeaseClient newcomer(boolean knowsRecord) throws InterruptedException {
        LeaseClient client = client("newcomer");
        world.time.pass(1);
        Optional<LeaseRecord> unused = client.inspect(knowsRecord ? World.KEY : "another key");
        return client;
    }

    /** Writes what the release of an attempt writes that was never granted. */
    private void giveUpSomeAttempt() {
        LeaseRecord next = world.server.record(World.KEY).toBuilder()
                .lastReleased(LeaseId.random())
                .build();
        var version = world.server.row(World.KEY).map(Server.Row::versionWithNote);
        assertThat(world.server.write(version.orElse(Version.ABSENT), next, world.server.startMicros()))
                .isPresent();
    }

    private void forgetUsedKey() throws InterruptedException {
        LeaseClient first = client("first");
        use(first);
        world.time.pass(30);
        assertThat(first.admin().forget("", Duration.ZERO, LONG).keys()).isOne();
    }

    private void keyIsForgotten() throws InterruptedException {
        forgetUsedKey();
        use(newcomer(false));
    }

    /** The record names the epoch, as that of a raised term does in a store that tells restores. */
    private void forgottenKeyHasAnEmptyRecord(boolean knowsRecord) throws InterruptedException {
        forgetUsedKey();
        LeaseRecord empty = LeaseRecord.neverUsed(World.KEY).toBuilder()
                .incarnation(world.server.epoch())
                .build();
        assertThat(world.server.write(Version.ABSENT, empty, 0)).isPresent();
        use(newcomer(knowsRecord));
    }

    private void keyIsHeld() throws InterruptedException {
        Lease held = client("first").tryAcquire(SPEC).orElseThrow();
        assertThat(newcomer(false).tryAcquire(SPEC)).isEmpty();
        held.release();
    }

    private void keyIsHandedOver() throws InterruptedException {
        client("first").tryAcquire(SPEC).orElseThrow().handOver(HolderId.of("successor"));
        assertThat(newcomer(false).tryAcquire(SPEC)).isEmpty();
    }

    private void leaseIsRevoked(boolean knowsRecord) throws InterruptedException {
        LeaseClient first = client("first");
        Lease revoked = first.tryAcquire(SPEC).orElseThrow();
        first.admin().revoke(World.KEY, new RevokeOrder("operator", "NOW", LeaseAdmin.Urgency.NOW), LONG);
        Lease next = newcomer(knowsRecord).tryAcquire(SPEC).orElseThrow();
        assertThat(world.server.record(World.KEY).revoked().map(LeaseRecord.Revocation::leaseId))
                .contains(revoked.fence().leaseId());
        next.release();
    }

    private void termIsRaised(boolean knowsRecord) throws InterruptedException {
        LeaseClient first = client("first");
        use(first);
        first.admin().publishTerm(World.KEY, 2, LONG);
        LeaseClient deposed = newcomer(knowsRecord);
        assertThatThrownBy(() -> deposed.tryAcquire(SPEC.term(1))).isInstanceOf(LeaseFencedException.class);
    }

    private void useTwiceAndLoseTheSecond(boolean keepsEpoch) throws InterruptedException {
        LeaseClient first = client("first");
        use(first);
        world.time.pass(2);
        use(first);
        (keepsEpoch ? world.server.recover(0.1, 1) : world.server.restart(0.1, 1)).forEach(world.safety::wentBack);
        world.time.pass(1);
        giveUpSomeAttempt();
    }

    private void failoverLosesAGrant(boolean knowsRecord) throws InterruptedException {
        useTwiceAndLoseTheSecond(false);
        use(newcomer(knowsRecord));
    }

    private void crashLosesAGrant() throws InterruptedException {
        useTwiceAndLoseTheSecond(true);
        use(newcomer(false));
    }

    /** The next request of this process comes after so many seconds, once for each delay. */
    private void delayNextRequest(Node node, double... delays) {
        world.network.steer(message -> {
            if (message.machine() != node.machine || message.leg() != Leg.REQUEST) {
                return world.network.calm(message);
            }
            world.network.steer(world.network::calm);
            return delays;
        });
    }

    private void giveUpLateRequest(Node node) {
        giveUpLateRequest(node, SPEC);
    }

    /** The connection breaks, and so do those of the next tries. The client gives the attempt up, and the first request is still under way. */
    private void giveUpLateRequest(Node node, LeaseSpec spec) {
        int[] requests = {0};
        world.scenario.longestCall = 0.01;
        world.network.steer(message -> {
            if (message.machine() != node.machine || message.leg() != Leg.REQUEST) {
                return new double[] {0.0005};
            }
            requests[0]++;
            return requests[0] == 1
                    ? new double[] {LATE}
                    : requests[0] <= (spec.isShortLived() ? 6 : 3) ? new double[0] : new double[] {0.0005};
        });
        Optional<LeaseId> before = world.server.record(World.KEY).lastReleased();
        node.machine.task(
                0,
                () -> assertThatThrownBy(() -> node.client.tryAcquire(spec))
                        .isInstanceOfAny(LeaseUnavailableException.class, LeaseOutcomeUnknownException.class));
        world.time.pass(0.1);
        assertThat(world.server.record(World.KEY).lastReleased()).isNotEqualTo(before);
    }

    private void requireFreeAfterLateRequest() {
        world.time.pass(LATE + 1);
        assertThat(world.server.record(World.KEY).namesLease()).isFalse();
    }

    private Node waitsForUsedKey() throws InterruptedException {
        use(client("first"));
        Node late = world.node("late");
        world.time.pass(3);
        Optional<LeaseRecord> unused = late.client.inspect("another key");
        return late;
    }

    private void requestComesAfterOtherGrants() throws InterruptedException {
        giveUpLateRequest(waitsForUsedKey());
        use(client("other"));
        requireFreeAfterLateRequest();
    }

    private void networkBecomesFast() throws InterruptedException {
        use(client("first"));
        Node late = new Node(world, new Machine(world.time, "late", 0.6, 1, 0), builder -> builder);
        world.network.steer(message -> new double[] {message.leg() == Leg.REQUEST ? 0.6 : 0.0005});
        Optional<LeaseRecord> unused = late.client.inspect("another key");
        giveUpLateRequest(late);
        use(client("other"));
        requireFreeAfterLateRequest();
    }

    private void clockIsSetBackBeforeALateRequest() throws InterruptedException {
        Node late = waitsForUsedKey();
        world.server.stepClock(-1);
        giveUpLateRequest(late);
        requireFreeAfterLateRequest();
    }

    private void clockIsSetBackBeforeADoubledRequest() throws InterruptedException {
        Node late = waitsForUsedKey();
        world.server.stepClock(-3_600);
        delayNextRequest(late, 0.001, LATE);
        use(late.client);
        use(client("other"));
        requireFreeAfterLateRequest();
    }

    /** The epoch of MySQL is its name, so it comes back. The other server's clock is behind. */
    private void anotherServerStandsInForAWhile() throws InterruptedException {
        giveUpLateRequest(waitsForUsedKey());
        world.server.letStandIn(-60, this::giveUpSomeAttempt);
        requireFreeAfterLateRequest();
    }

    private void shortLivedKeyIsGivenUp() throws InterruptedException {
        Node late = world.node("late");
        late.client
                .tryAcquire(LeaseSpec.of("another key").shortLived())
                .orElseThrow()
                .release();
        world.time.pass(30); // so that it knows the record of the cleanup, which is above all tokens
        giveUpLateRequest(late, SPEC.shortLived());
        late.exit();
        world.time.pass(1);
        assertThat(world.server.row(World.KEY)).isEmpty();
        requireFreeAfterLateRequest();
    }
}
