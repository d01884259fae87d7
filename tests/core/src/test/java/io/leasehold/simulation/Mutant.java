package io.leasehold.simulation;

import java.io.IOException;
import java.nio.file.Path;

/** A rule of the production code that is broken on purpose. Some seed must show each, or the simulation proves nothing (rule 15.1). */
enum Mutant {
    // the five principles of progress, see docs/design.md
    RELEASER_RETAKES_ITS_PLACE(
            "spi/QueueRules.java", "return NEWCOMER_BYTES + doublings * PLACE_BYTES;", "return QUEUE_BYTES;"),
    EVERY_CALLER_GETS_A_PLACE("spi/QueueRules.java", "|| !staysForTurn(record, request.patience(), remaining)", ""),
    NO_POLL_AT_THE_TIMEOUT("client/WaitQueue.java", "isNotified = plan.isNotified();", ""),
    NOBODY_WAITS_OUT_A_DEAD_HOLDER("client/Waiters.java", "if (caller.waitsOutHolder() ||", "if (true ||"),
    DEAD_HOLDER_WAITED_OUT_ONLY_IF_ASKED(
            "client/Waiters.java",
            "if (caller.waitsOutHolder() ||",
            "if (!caller.spec.waitsOutDeadHolder() || caller.waitsOutHolder() ||"),
    CLOSE_FREES_KEYS_DURING_WORK("client/Engine.java", "time instanceof RunningClock", "false"),
    FIRST_GRANT_IGNORES_THE_TIME("recordstore/FirstGrant.java", "? floorByTime() :", "? 1 :"),
    LOST_LEASE_FREED_AT_ONCE(
            "client/HeldLeases.java",
            "(reason == LossReason.FENCED || isNeverReleased) && lease.timing.lockDelay().isZero()",
            "true"),
    SESSION_CHECKS_NO_RECORD("recordstore/OwnSession.java", "if (!asked.isEmpty()) {", "if (false) {"),

    LIMIT_FREES_NO_KEY(
            "client/HeldLeases.java", "limit.ifPresent(length -> releaser.releaseAfterLimit(lease, length));", ""),
    CLAIM_GIVEN_TO_THE_APPLICATION("client/Acquirer.java", "&& isUnconfirmed(turn)", "&& false"),
    TURN_COUNTED_FROM_ITS_NOTIFICATION(
            "client/Acquirer.java",
            "isSoon ? inQueue.awaiting() :",
            "true ? new Attempt(inQueue.caller, inQueue.request.withTurn(Turn.AWAIT), clock.start()) :"),
    OVERTAKEN_WAITER_COUNTS_AS_NEW(
            "recordstore/OwnAttempts.java", "clock.nanoTime() - LONG_AGO_NANOS", "clock.nanoTime()"),

    JOINER_OVERTAKES_FOR_EVER("client/Piggyback.java", "mayOvertake(turns)", "true"),
    WINDOW_WITHOUT_MARGIN("client/Timing.java", "(long) (usable * margin)", "(long) (usable * 0.01)"),
    SUSPEND_NOT_NOTICED("client/ValidityClock.java", "Math.abs(drift) <= window.threshold() ? left :", "true ? left :"),
    FORWARD_STEP_NOT_COUNTED("client/ValidityClock.java", "Math.max(suspended, drift)", "suspended"),
    FORWARD_STEP_ENDS_THE_LEASE(
            "client/ValidityClock.java",
            "Math.max(suspended, drift)",
            "(drift - suspended > window.threshold() + BOOT_RESOLUTION ? left : suspended)"),
    WINDOW_COUNTED_FROM_THE_ANSWER(
            "client/KeepAlive.java",
            "ValidityWindow.of(sent, lease.timing",
            "ValidityWindow.of(clock.start(), lease.timing"),
    CONTENDER_WAITS_NINE_TENTHS_OF_THE_TTL(
            "recordstore/ExpiryTracker.java",
            "lasts(record).plus(HEAD_START",
            "lasts(record).multipliedBy(9).dividedBy(10).plus(HEAD_START"),
    CONTENDER_BLIND_TO_HEARTBEATS("spi/LeaseRules.java", "+ \" beat \" + record.beat())", ")"),
    CONTENDER_NEVER_TAKES_OVER("recordstore/ExpiryTracker.java", ".minus(silence)", ""),
    GENERATION_RESET_ON_RELEASE("spi/LeaseRules.java", "next.free()", "next.free().generation(0)"),
    TERM_RESET_ON_RELEASE("spi/LeaseRules.java", "next.free()", "next.free().term(1).grantedTerm(1)"),
    PLACE_KEPT_AFTER_GIVING_UP("spi/LeaseRules.java", "without(request.leaseId(), record.queue())", "record.queue()"),
    SUCCESSOR_IGNORED("spi/LeaseRules.java", "return isPromised ?", "return false ?"),
    FAILOVER_IGNORED(
            "recordstore/CasLoop.java",
            "protocol.wallTime(), life.leastGeneration(record))",
            "protocol.wallTime(), 1)"),
    CRASH_RESTARTS_NO_OBSERVATION("recordstore/ExpiryTracker.java", "store.life(key).name()", "store.life(key).id()"),
    FIRST_GRANT_IGNORES_THE_CLEANUP("recordstore/FirstGrant.java", "cleanup.generation() + 1,", "1,"),
    FIRST_GRANT_COMPARES_NO_CLEANUP("recordstore/FirstGrant.java", "compared.map(Known::version)", "Optional.empty()"),
    FIRST_GRANT_IGNORES_THE_COUNT_OF_WRITES("recordstore/FirstGrant.java", "store.leastFirstGeneration()", "1"),
    SESSION_ALTHOUGH_REFUSED(
            "recordstore/RecordStoreProvider.java", "store.allowsSession(", "!String.valueOf(1).equals("),
    SWEEP_RAISES_NO_FLOOR("recordstore/FloorCall.java", "last.generation() <= record.generation()", "true"),
    SWEEP_DELETES_A_TURN("recordstore/ShortLivedKeys.java", "|| LeaseRules.signOfLife(record).isPresent()", ""),
    SWEEP_DELETES_A_RAISED_TERM("recordstore/ShortLivedKeys.java", "freed.term() <= cleanup.term()", "true"),
    FORGOTTEN_WITH_ITS_RAISED_TERM("spi/LeaseRules.java", "return record.term() <= lowestTerm &&", "return"),
    FIRST_GRANT_IGNORES_THE_LOWEST_TERM("recordstore/FirstGrant.java", "new Limits(cleanup.term(),", "new Limits(1,"),
    LOWEST_TERM_SKIPS_PRESENT_KEYS("recordstore/StoreAdmin.java", "row.record().term() < lowest &&", "false &&"),
    FORGOTTEN_BY_THE_WALL_CLOCK("recordstore/Cleanup.java", "return remaining.isZero();", "return true;"),
    DEAD_WAITERS_KEEP_A_RECORD("recordstore/Cleanup.java", "record.toBuilder().queue(List.of()).build()", "record"),
    SESSION_DROPS_LIVING_LEASES("recordstore/OwnSession.java", "(BitSet) keeps.clone()", "new BitSet()"),
    SESSION_NAMED_BEFORE_IT_EXISTS("recordstore/Protocol.java", "&& slot.get().session().create(timeout)", ""),
    MISSING_SESSION_COUNTS_AS_DEAD(
            "recordstore/ExpiryTracker.java", "session.beat() == 0 ? Durations", "false ? Durations"),

    // see IdleGrantTest
    KNOWN_RECORD_WAS_NEVER_GRANTED("recordstore/FirstAttempt.java", "return free.generation() > 0 &&", "return"),
    KNOWN_RECORD_HAS_ANY_TERM("recordstore/FirstAttempt.java", "&& free.term() == request.term()", ""),
    KNOWN_RECORD_LOSES_ITS_REVOCATION("recordstore/FirstAttempt.java", "&& free.revoked().isEmpty()", ""),
    KNOWN_RECORD_IS_OF_ANY_EPOCH(
            "recordstore/FirstAttempt.java", "&& life.leastGeneration(free) <= free.generation() + 1", ""),
    SWEEP_LETS_A_LATE_FIRST_GRANT_IN("recordstore/FloorCall.java", "!writesAnyway &&", ""),
    ATTEMPT_THAT_IS_GIVEN_UP_LEAVES_ITS_RECORD(
            "recordstore/ReleaseCall.java", "attempts.isShortLived(request.leaseId())", "false"),

    // see FailoverSchedules
    SERVER_CLOCK_BELIEVED_ALONE("recordstore/ExpiryTracker.java", "sign, agreedAge(stored)", "sign, stored.age()"),
    SERVER_CLOCK_BELIEVED_FOR_SESSIONS("recordstore/ExpiryTracker.java", "this::agreedAge", "Stored::age"),
    WALL_CLOCKS_BELIEVED_ALONE(
            "recordstore/ExpiryTracker.java", "Durations.min(stored.age(),", "Durations.max(stored.age(),"),
    WALL_CLOCKS_DELAY_A_RUNNING_CLIENT(
            "recordstore/ExpiryTracker.java", "Durations.max(sinceFirstAnswer, byWallClocks)", "byWallClocks"),
    NO_GRACE_PERIOD("recordstore/AcquireCall.java", "if (!left.isZero()) {", "if (false) {"),
    GRACE_PERIOD_OF_HALF_A_TTL("recordstore/GracePeriod.java", "ttl.minus(age)", "ttl.dividedBy(2).minus(age)"),
    GRACE_PERIOD_NEVER_ENDS("recordstore/GracePeriod.java", "ttl.minus(age)", "ttl"),
    RELEASE_GRANTS_IN_THE_GRACE_PERIOD(
            "recordstore/CasLoop.java", "&& graceLeft(record, life, record.queue().get(0).ttl()).isZero()", ""),
    OLD_TURN_CONFIRMED_IN_THE_GRACE_PERIOD(
            "recordstore/AcquireCall.java", "names(record) ? attempts.issued(request.leaseId()) :", "names(record) ||"),
    HOLD_REFUSED_IN_THE_GRACE_PERIOD("recordstore/AcquireCall.java", "&& !isOfValidLease(record)", ""),
    REFUSAL_RESTS_ON_A_REMEMBERED_RECORD(
            "recordstore/CasLoop.java", "if (isRead || InGracePeriod", "if (true || InGracePeriod"),
    NOTE_NOT_WRITTEN("recordstore/EpochNote.java", "if (write(key,", "if (true || write(key,"),
    NOTE_TELLS_NO_AGE(
            "recordstore/EpochNote.java", "Optional.of(byBoth)", "Optional.of(byBoth == 0 ? 0 : origin.began())"),
    NOTE_OF_A_FORMER_EPOCH_IGNORED(
            "recordstore/EpochNote.java", ": Math.min(origin.began(), timeIn(key, noted));", ": 0;"),
    NO_WRITE_BACK("recordstore/HeartbeatCall.java", "if (granted.isEmpty() ||", "if (true ||"),
    WRITE_BACK_WITHOUT_A_GRACE_PERIOD(
            "recordstore/HeartbeatCall.java", "|| graceLeft(found, store.life(key), guard.ttl()).isZero()", ""),
    WRITE_BACK_IGNORES_THE_LOWEST_TERM(
            "recordstore/HeartbeatCall.java", "Math.max(own.term(), lowestTerm())", "own.term()"),
    WRITE_BACK_UNDOES_A_REVOCATION("recordstore/HeartbeatCall.java", "own -> found.revoked().isEmpty()", "own -> true"),
    HOLD_NOT_WRITTEN_BACK(
            "client/Releaser.java", "return found.generation() <", "return false && found.generation() <"),
    NO_HEARTBEAT_AT_A_NEW_EPOCH("client/HeldLeases.java", "leases.values().forEach(keepAlive::heartbeatNow);", ""),
    NO_SHARED_HEARTBEAT_AT_A_NEW_EPOCH("client/HeldLeases.java", "keepAlive.heartbeatGroupsNow();", ""),
    IDLE_CLIENT_LEAVES_NO_NOTE(
            "client/ProviderConnection.java", "threads.request(() -> learnGracePeriod(periods));", ""),
    NOBODY_STAYS_FOR_THE_GRACE_PERIOD("client/Waiters.java", "forGracePeriod(error)", "forGracePeriod(null)"),
    EVERYBODY_STAYS_FOR_THE_GRACE_PERIOD(
            "client/Waiters.java", "Stay.of(caller.spec)", "Stay.of(caller.spec.waitOutDeadHolder())"),
    TURN_NOT_WRITTEN_BACK("recordstore/OwnAttempts.java", "own.sent == null ? own.joined : own.sent", "own.sent"),
    HOLD_OF_A_TURN_REFUSED_IN_THE_GRACE_PERIOD("recordstore/AcquireCall.java", "|| attempts.waited(id)", ""),
    EPOCH_THAT_IS_OVER_HAS_NO_GRACE_PERIOD("recordstore/GracePeriod.java", ".orElse(MOMENT)", ".orElse(Duration.ZERO)"),
    AGE_OF_THE_SERVER_OVERRIDES_THE_NOTE("recordstore/EpochNote.java", "isOfThisEpoch ? timeIn(key, noted) :", ""),
    REVOCATION_FINDS_NOBODY_IN_THE_GRACE_PERIOD("recordstore/Protocol.java", "if (!left.isZero()) {", "if (false) {"),

    // see RecipeFailoverSchedules
    SIZE_NOT_WRITTEN_BACK("recordstore/SeatSizes.java", "if (!sizes.isEmpty() &&", "if (false &&"),
    SIZE_WRITTEN_BACK_WITH_THE_TERM_OF_ITS_SEAT("recordstore/SeatSizes.java", "grantedTerm() + 1", "grantedTerm()"),
    READ_TRUSTED_IN_THE_GRACE_PERIOD(
            "recordstore/StoreAdmin.java", "protocol.grace.requireNone(keys, ttl, lately);", ""),
    READ_JUDGED_BY_ITS_END("recordstore/GracePeriod.java", ".minus(lately.get())", ""),

    // see OwnGrantSchedules
    RECLAIM_FOLLOWS_THE_KEY(
            "client/Acquirer.java",
            "changed = spent.record();",
            "changed = spent.record(); toReclaim = attempt.request.reclaim() == Reclaim.NEVER ? null : changed.generation();"),
    GIVEN_UP_GRANT_REFUSES_ITS_CLIENT("client/Releaser.java", "givenUp.add(leaseId);", ""),
    FAILED_RELEASE_REFUSES_ITS_CLIENT("client/Releaser.java", "if (request.successor().isEmpty())", "if (false)"),
    FAILED_HAND_OVER_TAKEN_BACK("client/Releaser.java", "if (request.successor().isEmpty())", "if (true)"),
    GIVEN_UP_GRANT_OVERTAKES("client/GivenUpGrants.java", "id -> has(id) ||", "id -> true ||"),
    GIVEN_UP_GRANT_TAKEN_BACK_IN_THE_GRACE_PERIOD(
            "recordstore/AcquireCall.java", "request.attributes().containsKey(LeaseSpec.MINIMUM_HOLD) &&", ""),
    GIVEN_UP_GRANT_ENDS_A_STAY("client/Acquirer.java", "&& !releaser.givenUp.hasLastGrant(changed, caller.holder)", ""),

    // see TermSchedules
    LOWEST_TERM_NOT_FOLLOWED("client/Terms.java", "spec.followsLowestTerm() ? known.get() : own", "own"),
    NAMED_TERM_FOLLOWS_THE_LOWEST(
            "client/Terms.java", "spec.followsLowestTerm() ? known.get() : own", "Math.max(known.get(), own)"),
    LATEST_TERM_IGNORES_THE_LOWEST("client/Terms.java", "Math.max(own, known.get())", "own"),
    LATEST_TERM_NOT_LEARNT("client/Terms.java", "latest.put(spec.key(), fenced.current());", ""),
    EVERY_REFUSAL_IS_FOLLOWED("client/Terms.java", "if (!spec.followsLatestTerm())", "if (false)"),
    TERM_OF_A_KEY_TAKEN_FOR_THE_LOWEST(
            "client/Terms.java",
            "< demanded) { long stored = stored(timeout);",
            "< demanded) { long stored = demanded;"),
    CLOSING_TERM_FOLLOWED("client/Terms.java", "move.ifPresent(last -> last.requireOpen(stored));", ""),
    HIGH_TERM_NOT_CHECKED("client/Terms.java", "term > admitted.get() &&", "false &&"),
    CLOSING_TERM_ADMITTED("client/Terms.java", "MoveRecord.TERM_STEP - 2", "MoveRecord.TERM_STEP - 1"),
    MOVE_KEPT_OUT_OF_ITS_STORE("client/Terms.java", "&& !(spec.term() instanceof MoveTerm)", ""),
    TERM_OF_THE_MOVE_NOT_LEARNT("client/Terms.java", "known.accumulateAndGet(ofMove.lowest(), Math::max);", ""),
    LOSS_NOT_SEEN_IN_THE_CACHE("client/Terms.java", "cached.orElse(term) < term", "false"),
    LOSS_NOT_SEEN_IN_A_RECORD("client/Terms.java", "record != null && record.term() < term", "false"),
    OUTAGE_RAISES_NO_DOUBT("client/Terms.java", "isInDoubt.set(true);", ""),
    FAILED_CHECK_NOT_REPEATED("client/Terms.java", "next acquire\", e); metOutage();", "next acquire\", e);"),
    LOST_TERM_WRITTEN_ONLY_LATER(
            "client/Terms.java", "LeaseRecord unused = admin.publishTerm(LeaseAdmin.CLEANUP, term, timeout);", ""),
    KEYS_KEEP_THE_LOST_TERM("client/Terms.java", "threads.request(() -> raiseKeys(term, admin));", ""),
    FAILED_RAISE_NOT_REPEATED("client/Terms.java", "keysLackIt.set(true); metOutage();", ""),
    LOST_TERM_OPENS_A_CLOSED_STORE("client/Terms.java", "&& !move.get().isOpen(stored)", "&& false"),
    LOST_TERM_STAYS_ADMITTED("client/Terms.java", "admitted.set(BELOW_ALL_MOVES);", ""),
    CLOSED_STORE_TAKEN_FOR_AN_OUTAGE(
            "client/Terms.java", "(UnsafeBackendException e) { throw e;", "(UnsafeBackendException e) { metOutage();"),
    REOPENING_NOT_REMEMBERED("client/Terms.java", "learntAfter = move;", ""),

    // see AdmissionSchedules
    EVERY_CALL_ADMITTED("client/Admission.java", "while (taken < places)", "while (true)"),
    NO_ROOM_FOR_HEARTBEATS("client/Admission.java", "requests * 3L / 4", "requests"),
    LAST_CALL_ADMITTED_FIRST(
            "client/Admission.java", "queueOf(place).addLast(place);", "queueOf(place).addFirst(place);"),
    RELEASE_QUEUES_BEHIND_OTHERS("client/Admission.java", "Kind.RELEASE ? releases", "Kind.RELEASE ? others"),
    CALL_SENT_TOO_LATE("client/Admission.java", "place.timeout.toNanos() > needed", "place.timeout.toNanos() > 0"),
    WAIT_OUTLASTS_THE_TIMEOUT(
            "client/Admission.java", "place.timeout.toNanos() / 4 * 3", "place.timeout.toNanos() * 3"),
    WAIT_ADDS_TO_THE_TIMEOUT(
            "client/Admission.java", "place.timeout = Durations.min(place.timeout, limit.left());", ""),
    WAIT_SHORTENS_THE_LEASE("client/Admission.java", "place.hasWaited = true;", ""),
    PLACE_KEPT_AFTER_A_TIMEOUT("client/Admission.java", "if (!isUsable) {", "if (false) {"),
    FREE_PLACE_NOT_PASSED_ON(
            "client/Admission.java", "resumeOneOf(key.deferred); } admitNext();", "resumeOneOf(key.deferred); }"),
    ONE_KEY_TAKES_ALL_PLACES(
            "client/Admission.java", "this.mostShared = (int) (ofCalls / 3);", "this.mostShared = places;"),
    KEY_HAS_NO_PLACE_OF_ITS_OWN(
            "client/Admission.java", "(key.taken == 0 || shared < mostShared) &&", "shared < mostShared &&"),
    SHARED_PLACE_NOT_RETURNED("client/Admission.java", "shared -= --key.taken > 0 ? 1 : 0;", "key.taken--;"),
    DEFERRED_CALL_NOT_RESUMED("client/Admission.java", "resumeOneOf(key.deferred);", ""),
    DEFERRED_RELEASE_GOES_LAST("client/Admission.java", "key.deferred.addFirst(next);", "key.deferred.addLast(next);"),
    BACKGROUND_TAKES_ALL_PLACES("client/Admission.java", "&& takenInBackground < Math.max(1, places / 3)", ""),
    SMALL_STORE_HAS_NO_BACKGROUND("client/Admission.java", "Math.max(1, places / 3)", "places / 3"),
    BACKGROUND_PLACE_NOT_RETURNED("client/Admission.java", "takenInBackground--;", ""),
    ONE_KEY_TAKES_THE_BACKGROUND("client/Admission.java", "&& !(isBackground && key.isReleasedInBackground)", ""),
    CLOSE_WAKES_NO_CALL(
            "client/Admission.java", ".forEach(place -> place.signal.complete(null));", ".forEach(place -> {});"),
    CLOSE_ENDS_NO_CALL("client/Admission.java", "isClosing = true;", ""),
    CLOSE_ENDS_RELEASES("client/Admission.java", "isClosing && place.kind == Kind.OTHER", "isClosing");

    final String file;
    final String right;
    final String wrong;

    Mutant(String file, String right, String wrong) {
        this.file = file;
        this.right = right;
        this.wrong = wrong;
    }

    ClientCode load(Path directory) throws IOException {
        return Builds.mutated(file, right, wrong, directory.resolve(name()));
    }
}
