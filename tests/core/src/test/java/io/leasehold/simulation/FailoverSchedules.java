package io.leasehold.simulation;

import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Schedules in which the server's clock steps, or the server loses grants. */
final class FailoverSchedules {

    private static final double TTL = 15;
    private static final LeaseSpec SPEC = LeaseSpec.of(World.KEY);
    private static final Duration LONG = Duration.ofDays(1);

    private final World world;

    private interface Script {
        void play(FailoverSchedules schedules) throws InterruptedException;
    }

    private FailoverSchedules(World world) {
        this.world = world;
    }

    static Stream<Schedule> all() {
        return Stream.of(
                schedule(
                        "the server's clock steps",
                        FailoverSchedules::serverClockSteps,
                        Map.of(Mutant.SERVER_CLOCK_BELIEVED_ALONE, Check.TWO_HOLDERS)),
                schedule(
                        "the server's clock steps under a session",
                        FailoverSchedules::serverClockStepsUnderSession,
                        Map.of(Mutant.SERVER_CLOCK_BELIEVED_FOR_SESSIONS, Check.TWO_HOLDERS)),
                schedule(
                        "a new client's clock is ahead",
                        FailoverSchedules::newClientIsAhead,
                        Map.of(Mutant.WALL_CLOCKS_BELIEVED_ALONE, Check.TWO_HOLDERS)),
                schedule(
                        "a running client's clock is behind",
                        FailoverSchedules::runningClientIsBehind,
                        Map.of(Mutant.WALL_CLOCKS_DELAY_A_RUNNING_CLIENT, Check.RECOVERY)),
                schedule(
                        "a forgotten holder is cut off",
                        FailoverSchedules::forgottenHolderIsCutOff,
                        Map.of(
                                Mutant.NO_GRACE_PERIOD, Check.TWO_HOLDERS,
                                Mutant.GRACE_PERIOD_OF_HALF_A_TTL, Check.TWO_HOLDERS,
                                Mutant.GRACE_PERIOD_NEVER_ENDS, Check.RECOVERY)),
                schedule(
                        "a forgotten holder is healthy",
                        FailoverSchedules::forgottenHolderIsHealthy,
                        Map.of(
                                Mutant.NO_WRITE_BACK, Check.LOSS,
                                Mutant.REFUSAL_RESTS_ON_A_REMEMBERED_RECORD, Check.ERROR)),
                schedule(
                        "a forgotten holder has its key from the queue",
                        FailoverSchedules::forgottenTurn,
                        Map.of(Mutant.TURN_NOT_WRITTEN_BACK, Check.LOSS)),
                schedule(
                        "the epoch ends while a forgotten holder asks how it began",
                        FailoverSchedules::epochEndsDuringQuestion,
                        Map.of(Mutant.EPOCH_THAT_IS_OVER_HAS_NO_GRACE_PERIOD, Check.LOSS)),
                schedule(
                        "a job from the queue ends just after a failover",
                        FailoverSchedules::turnEndsAfterFailover,
                        Map.of(Mutant.HOLD_OF_A_TURN_REFUSED_IN_THE_GRACE_PERIOD, Check.MINIMUM_HOLD)),
                schedule(
                        "a server that has run for long replaces another",
                        FailoverSchedules::oldServerReplacesAnother,
                        Map.of(Mutant.AGE_OF_THE_SERVER_OVERRIDES_THE_NOTE, Check.TWO_HOLDERS)),
                schedule(
                        "a key without a record is revoked before the write-back",
                        FailoverSchedules::absentKeyIsRevoked,
                        Map.of(Mutant.REVOCATION_FINDS_NOBODY_IN_THE_GRACE_PERIOD, Check.REVOCATION)),
                schedule(
                        "the grace period is off",
                        FailoverSchedules::gracePeriodIsOff,
                        Map.of(Mutant.WRITE_BACK_WITHOUT_A_GRACE_PERIOD, Check.UNNOTICED)),
                schedule(
                        "a lost release is repeated",
                        FailoverSchedules::lostReleaseIsRepeated,
                        Map.of(Mutant.RELEASE_GRANTS_IN_THE_GRACE_PERIOD, Check.TWO_HOLDERS)),
                schedule(
                        "a turn comes back that was passed on",
                        FailoverSchedules::turnComesBack,
                        Map.of(Mutant.OLD_TURN_CONFIRMED_IN_THE_GRACE_PERIOD, Check.TWO_HOLDERS)),
                schedule(
                        "a job ends just after a failover that has kept its grant",
                        schedules -> schedules.jobEndsAfterFailover(0),
                        Map.of(Mutant.HOLD_REFUSED_IN_THE_GRACE_PERIOD, Check.MINIMUM_HOLD)),
                schedule(
                        "a job ends just after a failover that has lost its grant",
                        schedules -> schedules.jobEndsAfterFailover(1),
                        Map.of(Mutant.HOLD_NOT_WRITTEN_BACK, Check.MINIMUM_HOLD)),
                schedule(
                        "only a running client can tell the restart",
                        FailoverSchedules::onlyRunningClientCanTell,
                        Map.of(
                                Mutant.NOTE_NOT_WRITTEN, Check.TWO_HOLDERS,
                                Mutant.IDLE_CLIENT_LEAVES_NO_NOTE, Check.TWO_HOLDERS)),
                schedule(
                        "the server does not know when it took over",
                        FailoverSchedules::serverDoesNotKnowWhen,
                        Map.of(Mutant.NOTE_TELLS_NO_AGE, Check.RECOVERY)),
                schedule(
                        "the server restarts within the grace period",
                        FailoverSchedules::secondRestart,
                        Map.of(Mutant.NOTE_OF_A_FORMER_EPOCH_IGNORED, Check.TWO_HOLDERS)),
                schedule("a restart loses nothing", FailoverSchedules::losslessRestart, Map.of()),
                schedule(
                        "the lowest term is raised before the write-back",
                        FailoverSchedules::lowestTermIsRaised,
                        Map.of(Mutant.WRITE_BACK_IGNORES_THE_LOWEST_TERM, Check.TOKENS)),
                schedule(
                        "the key is revoked before the write-back",
                        FailoverSchedules::keyIsRevoked,
                        Map.of(Mutant.WRITE_BACK_UNDOES_A_REVOCATION, Check.REVOCATION)),
                schedule(
                        "a holder with a long ttl sees the new epoch",
                        schedules -> schedules.longTtlMeetsNewEpoch(8),
                        Map.of(Mutant.NO_HEARTBEAT_AT_A_NEW_EPOCH, Check.LOSS)),
                schedule(
                        "a session with a long ttl sees the new epoch",
                        schedules -> schedules.longTtlMeetsNewEpoch(1),
                        Map.of(Mutant.NO_SHARED_HEARTBEAT_AT_A_NEW_EPOCH, Check.LOSS)),
                schedule(
                        "a request and two instances of a job meet the grace period",
                        FailoverSchedules::requestAndJobs,
                        Map.of(
                                Mutant.NOBODY_STAYS_FOR_THE_GRACE_PERIOD, Check.RECOVERY,
                                Mutant.EVERYBODY_STAYS_FOR_THE_GRACE_PERIOD, Check.TIMEOUT)));
    }

    private static Schedule schedule(String name, Script script, Map<Mutant, Check> catches) {
        return new Schedule(name, code -> play(script, code), catches);
    }

    private static World play(Script script, ClientCode code) {
        World world = World.of(Scenario.withGracePeriod(), code);
        world.progress.disturb(Scenario.FOREVER);
        return world.play(() -> {
            try {
                script.play(new FailoverSchedules(world));
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        });
    }

    /** Waits for the key, and lets the world check the lease. */
    private CompletableFuture<Lease> use(Node node, LeaseSpec spec) {
        return node.client.acquireAsync(spec, LONG).thenApply(lease -> {
            world.safety.began(node, lease, spec);
            return lease;
        });
    }

    private Lease hold(Node node) {
        CompletableFuture<Lease> lease = use(node, SPEC);
        world.time.pass(0.1);
        return lease.getNow(null);
    }

    private void serverClockSteps() {
        hold(world.node("holder"));
        stepBeforeNewClient();
    }

    private void serverClockStepsUnderSession() {
        world.scenario.shareFrom = 1;
        hold(world.node("holder"));
        world.time.pass(0.5 * TTL);
        stepBeforeNewClient();
    }

    private void stepBeforeNewClient() {
        world.server.stepClockAlone(3_600);
        CompletableFuture<Lease> next = use(world.node("new"), SPEC);
        world.time.pass(2 * TTL);
        world.expect(!next.isDone(), Check.TWO_HOLDERS, "the new client waits");
    }

    private void newClientIsAhead() {
        hold(world.node("holder"));
        Node ahead = world.node("new");
        ahead.machine.stepWallClock(3_600);
        CompletableFuture<Lease> next = use(ahead, SPEC);
        world.time.pass(2 * TTL);
        world.expect(!next.isDone(), Check.TWO_HOLDERS, "the new client waits");
    }

    private void runningClientIsBehind() throws InterruptedException {
        Node behind = world.node("running");
        behind.machine.stepWallClock(-3_600);
        Node holder = world.node("holder");
        hold(holder);
        holder.crash();
        world.time.pass(1.1 * TTL);
        world.expect(behind.client.tryAcquire(SPEC).isPresent(), Check.RECOVERY, "one try gets the dead holder's key");
    }

    /** Another server takes over without the writes of the last seconds. */
    private void failOver(double lostSeconds) {
        world.server.restart(0.01, lostSeconds).forEach(world.safety::lostWrites);
        world.time.pass(0.02);
    }

    private Lease holdAndGetCutOff() {
        Node holder = world.node("holder");
        Lease lease = hold(holder);
        holder.machine.cut(10 * TTL);
        return lease;
    }

    private void expectGrantAfterGracePeriod(Node rival) {
        CompletableFuture<Lease> next = use(rival, SPEC);
        world.time.pass(1.05 * TTL);
        world.expect(next.isDone(), Check.RECOVERY, "the rival has the key after one ttl");
    }

    private void forgottenHolderIsCutOff() {
        holdAndGetCutOff();
        failOver(1);
        expectGrantAfterGracePeriod(world.node("rival"));
    }

    private void forgottenHolderIsHealthy() throws InterruptedException {
        Node rival = world.node("rival");
        rival.client.tryAcquire(SPEC).orElseThrow().release();
        world.time.pass(2);
        CompletableFuture<Lease> held = use(world.node("holder"), SPEC.attributes(Map.of("address", "db1")));
        world.time.pass(0.1);
        failOver(1);
        var unused = rival.client.inspect("another key");
        world.time.pass(0.3 * TTL);

        LeaseRecord record = world.server.record(World.KEY);
        world.expect(record.generation() == held.getNow(null).token().generation(), Check.LOSS, "the token stays");
        world.expect(record.attributes().containsKey("address"), Check.LOSS, "the attributes stay");
        try {
            world.expect(rival.client.tryAcquire(SPEC).isEmpty(), Check.TWO_HOLDERS, "the rival is refused");
        } catch (LeaseUnavailableException e) {
            world.fail(Check.ERROR, "the key has a holder, but %s", e);
        }
        world.time.pass(2 * TTL);
        world.expect(held.getNow(null).isHeld(), Check.LOSS, "the lease goes on");
    }

    /** The turn comes so soon that the waiter sends no request for it. */
    private Lease takeTurn(LeaseSpec spec) throws InterruptedException {
        Lease first = world.node("first").client.tryAcquire(SPEC).orElseThrow();
        CompletableFuture<Lease> turn = use(world.node("waiter"), spec);
        world.time.pass(0.1);
        first.release();
        world.time.pass(0.1);
        world.expect(!world.server.record(World.KEY).claim().isZero(), Check.ERROR, "the turn is not confirmed");
        return turn.getNow(null);
    }

    private void forgottenTurn() throws InterruptedException {
        Lease turn = takeTurn(SPEC);
        failOver(1);
        world.time.pass(2 * TTL);
        world.expect(turn.isHeld(), Check.LOSS, "the lease goes on");
    }

    private void turnEndsAfterFailover() throws InterruptedException {
        Lease job = takeTurn(SPEC.minimumHold(Duration.ofMinutes(1)));
        failOver(1e-3);
        world.safety.ended(job);
        job.close();
        world.expect(LeaseRules.isMinimumHold(world.server.record(World.KEY)), Check.MINIMUM_HOLD, "the hold is kept");
    }

    /** As Redis, which takes another id when its first replica attaches. */
    private void epochEndsDuringQuestion() {
        Lease lease = hold(world.node("holder"));
        failOver(1);
        world.network.steer(message -> {
            if (message.what().equals("origin") && world.counted("second epochs") == 0) {
                world.count("second epochs");
                world.server.restart(0, 0);
            }
            return message.what().equals("origin") && message.leg() == Network.Leg.REQUEST
                    ? new double[] {0.1}
                    : world.network.calm(message);
        });
        world.time.pass(2 * TTL);
        world.expect(lease.isHeld(), Check.LOSS, "the lease goes on");
    }

    private void oldServerReplacesAnother() throws InterruptedException {
        world.server.secondsBeforeTakeover = 2 * TTL;
        onlyRunningClientCanTell();
    }

    private void absentKeyIsRevoked() throws InterruptedException {
        Lease lease = hold(world.node("holder"));
        failOver(1);
        RevokeOrder order = new RevokeOrder("operator", "NOW 1", Urgency.NOW, Optional.empty());
        LeaseAdmin admin = world.node("operator").client.admin();
        try {
            var unused = admin.revoke(World.KEY, order, LONG);
        } catch (LeaseUnavailableException e) {
            world.time.pass(0.3 * TTL);
            var unused = admin.revoke(World.KEY, order, LONG);
        }
        world.time.pass(0.3 * TTL);
        world.expect(!lease.isHeld(), Check.REVOCATION, "the lease ends");
    }

    private void gracePeriodIsOff() throws InterruptedException {
        world.scenario.hasGracePeriod = false;
        Lease lease = hold(world.node("holder"));
        failOver(1);
        world.expect(world.node("rival").client.tryAcquire("other").isPresent(), Check.RECOVERY, "nobody waits");
        world.time.pass(0.3 * TTL);
        world.expect(!lease.isHeld(), Check.UNNOTICED, "the holder hears of the loss");
    }

    /** The former server has given the key to the waiter, and then to a third client. */
    private void lostReleaseIsRepeated() throws InterruptedException {
        Node first = world.node("first");
        Lease released = first.client.tryAcquire(SPEC).orElseThrow();
        CompletableFuture<Lease> turn = world.node("waiter").client.acquireAsync(SPEC, LONG);
        world.time.pass(0.25 * TTL); // a heartbeat shows the waiter to the holder
        world.network.steer(message -> message.machine() == first.machine && message.leg() == Network.Leg.ANSWER
                ? new double[0]
                : world.network.calm(message));
        CompletableFuture<?> unused = released.releaseAsync();
        world.time.pass(0.1);
        turn.getNow(null).release();
        holdAndGetCutOff();
        failOver(0.5);
        world.network.steer(world.network::calm);
        world.time.pass(TTL);
    }

    private void turnComesBack() throws InterruptedException {
        Lease first = world.node("first").client.tryAcquire(SPEC).orElseThrow();
        Node waiter = world.node("waiter");
        CompletableFuture<Lease> turn = use(waiter, SPEC);
        world.time.pass(2);
        waiter.machine.pause(0.4 * TTL);
        first.release();
        world.time.pass(0.3 * TTL);
        holdAndGetCutOff();
        failOver(1);
        world.time.pass(1.5 * TTL);
        world.expect(turn.isDone(), Check.RECOVERY, "the waiter has the key after the grace period");
    }

    private void jobEndsAfterFailover(double lostSeconds) throws InterruptedException {
        Node holder = world.node("holder");
        Lease job = holder.client
                .tryAcquire(SPEC.minimumHold(Duration.ofMinutes(1)))
                .orElseThrow();
        world.time.pass(0.1);
        failOver(lostSeconds);
        failOver(1e-3);
        job.close();
        world.expect(LeaseRules.isMinimumHold(world.server.record(World.KEY)), Check.MINIMUM_HOLD, "the hold is kept");
    }

    private void onlyRunningClientCanTell() throws InterruptedException {
        world.server.tellsLoss = false;
        Node running = world.node("running");
        holdAndGetCutOff();
        failOver(1);
        var unused = running.client.inspect("another key");
        world.time.pass(0.1);
        expectGrantAfterGracePeriod(world.node("new"));
    }

    private void serverDoesNotKnowWhen() {
        world.server.tellsBegin = false;
        failOver(1);
        expectGrantAfterGracePeriod(world.node("first"));
        world.expect(isGrantedAtOnce(world.node("later")), Check.RECOVERY, "a later client does not wait");
    }

    private boolean isGrantedAtOnce(Node node) {
        CompletableFuture<Lease> call = node.client.acquireAsync(LeaseSpec.of("another key"), Duration.ZERO);
        world.time.pass(0.1);
        return call.isDone() && !call.isCompletedExceptionally();
    }

    private void secondRestart() {
        holdAndGetCutOff();
        failOver(1);
        world.expect(!isGrantedAtOnce(world.node("first")), Check.TWO_HOLDERS, "the grace period begins");
        failOver(0);
        expectGrantAfterGracePeriod(world.node("second"));
    }

    private void losslessRestart() {
        failOver(1);
        expectGrantAfterGracePeriod(world.node("first"));
        failOver(0);
        world.expect(isGrantedAtOnce(world.node("second")), Check.RECOVERY, "no grace period follows");
    }

    private void lowestTermIsRaised() throws InterruptedException {
        Lease lease = hold(world.node("holder"));
        failOver(1);
        world.raiseTerm();
        world.safety.demandTerm(world.node("operator").client.admin().raiseLowestTerm(2, LONG, unreadable -> {}));
        world.time.pass(0.3 * TTL);
        world.expect(!lease.isHeld(), Check.TOKENS, "the lease is fenced");
    }

    /** The operator sees the lease before the lost one, and revokes that. */
    private void keyIsRevoked() throws InterruptedException {
        Lease before = world.node("before").client.tryAcquire(SPEC).orElseThrow();
        world.time.pass(2);
        before.release();
        Lease lease = hold(world.node("holder"));
        failOver(1);
        RevokeOrder order = new RevokeOrder("operator", "NOW 1", Urgency.NOW, Optional.empty());
        var unused = world.node("operator").client.admin().revoke(World.KEY, order, LONG);
        world.time.pass(0.3 * TTL);
        world.expect(!lease.isHeld(), Check.REVOCATION, "the lease ends");
    }

    private void longTtlMeetsNewEpoch(int shareFrom) throws InterruptedException {
        world.scenario.shareFrom = shareFrom;
        world.scenario.ttl = 120; // so that the server can lose as many seconds
        Node holder = world.node("holder");
        CompletableFuture<Lease> held = use(holder, SPEC.ttl(Duration.ofSeconds(120)));
        world.time.pass(shareFrom == 1 ? 27 : 1);
        failOver(30);
        var unused = holder.client.inspect("another key");
        CompletableFuture<Lease> next = use(world.node("rival"), SPEC);
        world.time.pass(2 * TTL);
        world.expect(held.getNow(null).isHeld() && !next.isDone(), Check.LOSS, "the long lease stays the only one");
    }

    private void requestAndJobs() {
        failOver(1);
        CompletableFuture<Lease> request =
                world.node("web").client.acquireAsync(LeaseSpec.of("order"), Duration.ofSeconds(5));
        List<CompletableFuture<Lease>> runs = Stream.of("one", "other")
                .map(name -> world.node(name).client.acquireAsync(SPEC.waitOutDeadHolder(), Duration.ZERO))
                .toList();
        runs.forEach(run -> {
            CompletableFuture<?> unused = run.thenAccept(Lease::releaseAsync);
        });
        world.time.pass(5.1);
        Throwable refusal = request.handle((lease, error) -> error).getNow(null);
        world.expect(
                refusal instanceof LeaseUnavailableException
                        && refusal.getMessage().matches(".*ends in (9\\.|10).*"),
                Check.TIMEOUT,
                "the request hears how long the grace period lasts, and not " + refusal);

        world.time.pass(TTL);
        List<String> outcomes = runs.stream()
                .map(run -> run.handle((lease, error) ->
                        lease != null ? "run" : error.getClass().getSimpleName()))
                .map(outcome -> outcome.getNow("waits"))
                .sorted()
                .toList();
        world.expect(
                outcomes.equals(List.of("LeaseHeldByOtherException", "run")),
                Check.RECOVERY,
                "one run, not " + outcomes);
    }
}
