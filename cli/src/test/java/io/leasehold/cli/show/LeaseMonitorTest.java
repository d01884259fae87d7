package io.leasehold.cli.show;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.HolderId;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseRecord.Revocation;
import io.leasehold.LeaseRecord.Waiter;
import io.leasehold.LeaseSpec;
import io.leasehold.cli.show.LeaseMonitor.Change;
import io.leasehold.cli.show.LeaseMonitor.Outage;
import io.leasehold.cli.show.LeaseMonitor.Seen;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What happened is told from two records alone. A look comes every two seconds; the ttl is ten. */
class LeaseMonitorTest {

    private static final Instant START = Instant.parse("2026-01-02T03:00:00Z");
    private static final LeaseId ANNS = new LeaseId(0, 1);
    private static final LeaseId BOBS = new LeaseId(0, 2);
    private static final LeaseRecord FREE =
            LeaseRecord.neverUsed("k").toBuilder().term(1).build();

    private final LeaseMonitor monitor = new LeaseMonitor();
    private int seconds;

    private LeaseRecord grant(long generation, LeaseId lease, String holder) {
        return FREE.toBuilder()
                .generation(generation)
                .leaseId(lease)
                .holder(HolderId.of(holder))
                .ttl(Duration.ofSeconds(10))
                .acquiredAt(START.plusSeconds(seconds))
                .expiresAt(START.plusSeconds(seconds + 10))
                .build();
    }

    private LeaseRecord beat(LeaseRecord record) {
        return record.toBuilder()
                .beat(record.beat() + 1)
                .expiresAt(START.plusSeconds(seconds + 10))
                .build();
    }

    private void look(LeaseRecord... records) {
        monitor.saw(
                List.of(records),
                List.of(),
                START.plusSeconds(seconds),
                Duration.ofSeconds(seconds).toNanos());
        monitor.sawAll(START.plusSeconds(seconds), Duration.ofSeconds(seconds).toNanos());
        seconds += 2;
    }

    private List<String> told() {
        return java.util.stream.Stream.of(
                        monitor.result().others(),
                        monitor.result().unclearEnds(),
                        monitor.result().losses())
                .flatMap(List::stream)
                .map(change -> (change.kind() + " " + change.holder() + " " + change.detail()).strip())
                .toList();
    }

    /** A holder that sends heartbeats for twenty seconds; then the record changes. */
    private List<String> afterALongLease(UnaryOperator<LeaseRecord> change) {
        LeaseRecord record = grant(1, ANNS, "ann");
        for (int i = 0; i < 10; i++) {
            record = beat(record);
            look(record);
        }
        look(change.apply(record));
        return told();
    }

    @Test
    void whatWasThereAtTheFirstLookIsNoChange() {
        LeaseRecord dead = grant(1, ANNS, "ann").toBuilder()
                .expiresAt(START.minusSeconds(99))
                .build();
        for (int i = 0; i < 20; i++) {
            look(dead);
        }
        assertThat(told()).isEmpty();
    }

    @Test
    void aReleaseIsNoLoss() {
        assertThat(afterALongLease(
                        record -> record.toBuilder().free().lastReleased(ANNS).build()))
                .containsExactly("RELEASED ann");
        assertThat(monitor.result().lossesPerMinute()).isEmpty();
    }

    @Test
    void aHolderThatIsSilentForItsTtlHasLostItsLeaseOnce() {
        assertThat(afterALongLease(record -> record)).isEmpty();
        LeaseRecord silent = monitor.result().keys().get(0).record();
        for (int i = 0; i < 20; i++) {
            look(silent);
        }
        assertThat(told()).containsExactly("EXPIRED ann no heartbeat for 10 s");
        look(grant(2, BOBS, "bob"));
        assertThat(told()).containsExactly("GRANTED bob token 1-2", "EXPIRED ann no heartbeat for 10 s");
        assertThat(monitor.result().lossesPerMinute()).hasSize(1).containsValue(1);
    }

    @Test
    void aTakeoverBetweenTwoLooksMeansThatTheHolderWasSilentBefore() {
        afterALongLease(record -> record);
        LeaseRecord silent = monitor.result().keys().get(0).record();
        look(silent);
        look(silent);
        look(silent);
        seconds++;
        look(grant(2, BOBS, "bob"));
        assertThat(told())
                .containsExactly("GRANTED bob token 1-2", "EXPIRED ann no heartbeat for 8 s; taken over by bob");
    }

    @Test
    void aGrantToAnotherSoonAfterAHeartbeatMeansARelease() {
        assertThat(afterALongLease(record -> grant(2, BOBS, "bob")))
                .containsExactly("GRANTED bob token 1-2", "RELEASED ann");
    }

    @Test
    void whatCannotBeKnownAfterAnOutageIsNotGuessed() {
        afterALongLease(this::beat);
        seconds += 60;
        look(grant(5, BOBS, "bob"));
        assertThat(told())
                .containsExactly(
                        "GRANTED bob token 1-5; those after 1-1 were not seen",
                        "ENDED ann released or expired, between two looks");
    }

    @Test
    void anOperatorsReasonAndSuccessorAreTold() {
        Revocation revocation = new Revocation(ANNS, "eve", "it hangs", START);
        assertThat(afterALongLease(record -> record.toBuilder()
                        .revoked(revocation)
                        .reservedFor(HolderId.of("bob"))
                        .build()))
                .containsExactly("REVOKED ann by eve: it hangs; handed over to bob");
        look(monitor.result().keys().get(0).record().toBuilder()
                .free()
                .lastReleased(ANNS)
                .build());
        assertThat(told()).hasSize(1);
    }

    @Test
    void aHigherTermAndADeletedRecordAreLosses() {
        assertThat(afterALongLease(record -> record.toBuilder().term(3).build()))
                .containsExactly("FENCED ann term 3 was published, and its term is 1");
        look();
        assertThat(told()).hasSize(1);

        look(grant(1, BOBS, "bob"));
        look();
        assertThat(told()).contains("DELETED bob its record was deleted");
    }

    @Test
    void onlyTheLastHourAndTheNewestChangesAreKept() {
        for (int i = 1; i <= LeaseMonitor.MAX_CHANGES + 10; i++) {
            seconds = 0;
            look(grant(i, new LeaseId(1, i), "h" + i));
        }
        assertThat(monitor.result().others()).hasSize(LeaseMonitor.MAX_CHANGES);
        assertThat(monitor.result().others().get(0))
                .extracting(Change::holder)
                .isEqualTo("h" + (LeaseMonitor.MAX_CHANGES + 10));
        seconds = 3_700;
        look();
        assertThat(told()).singleElement().asString().startsWith("DELETED");
    }

    @Test
    void aTimeWithoutAnswersIsRemembered() {
        look();
        monitor.begin(START.plusSeconds(2));
        assertThat(monitor.outage(START.plusSeconds(3))).isEmpty();
        assertThat(monitor.outage(START.plusSeconds(20))).isPresent(); // this look takes long
        monitor.failed("no connection");
        monitor.begin(START.plusSeconds(22));
        monitor.failed("no connection either");
        Outage outage = new Outage(START.plusSeconds(2), START.plusSeconds(30), "no connection either");
        assertThat(monitor.outage(START.plusSeconds(30))).contains(outage);
        seconds = 30;
        look();
        assertThat(monitor.outage(START.plusSeconds(31))).isEmpty();
        assertThat(monitor.result().outages()).containsExactly(outage);
    }

    @Test
    void aProcessOfAnotherContainerMayHaveCrashed() {
        look(grant(1, ANNS, "ann").toBuilder().process("linux:another:1:1:7:7").build());
        look(grant(2, BOBS, "bob"));
        assertThat(told()).contains("ENDED ann released or crashed, between two looks");
    }

    @Test
    void aWaiterThatNeverTakesItsTurnLosesNothing() {
        LeaseRecord turn =
                grant(1, ANNS, "ann").toBuilder().claim(Duration.ofSeconds(2)).build();
        look(turn);
        look(turn);
        assertThat(told()).singleElement().asString().startsWith("ENDED ann a waiter was not seen to take its turn");
    }

    private LeaseRecord limited() {
        return grant(1, ANNS, "ann").toBuilder()
                .attributes(Map.of(LeaseMonitor.LIMIT, "3s"))
                .build();
    }

    @Test
    void aKeyIsReadOnceMoreJustBeforeItsLimit() {
        look(limited());
        assertThat(monitor.takeKeysAtLimit(START.plusSeconds(2))).isEmpty();
        assertThat(monitor.takeKeysAtLimit(START.plusMillis(2_700))).containsExactly("k");
        assertThat(monitor.takeKeysAtLimit(START.plusMillis(2_800))).isEmpty();
    }

    @Test
    void anEndAroundTheLimitIsNotGuessed() {
        LeaseRecord held = limited();
        look(held);
        look(held);
        look(held.toBuilder().free().lastReleased(ANNS).build());
        assertThat(told()).singleElement().asString().startsWith("ENDED ann released, or stopped at its limit of 3s");
        assertThat(monitor.result().unclearEnds()).hasSize(1);
    }

    @Test
    void aGrantUnderTheSameNameMayHaveReclaimedTheLease() {
        assertThat(afterALongLease(record -> grant(2, BOBS, "ann")))
                .last()
                .asString()
                .startsWith("ENDED ann released, or reclaimed");
    }

    @Test
    void anEndAtTheLimitIsALossAndThatOfAMinimumHoldIsNone() {
        LeaseMonitor own = new LeaseMonitor();
        List<LeaseRecord> held = Stream.of(LeaseMonitor.LIMIT, LeaseSpec.MINIMUM_HOLD)
                .map(mark -> new LeaseRecord.Builder(mark)
                        .generation(1)
                        .grantedTerm(1)
                        .leaseId(LeaseId.random())
                        .holder(HolderId.of("job"))
                        .ttl(Duration.ofSeconds(5))
                        .expiresAt(Instant.ofEpochSecond(5))
                        .attributes(Map.of(mark, "5s"))
                        .build())
                .toList();
        own.saw(held, List.of(), Instant.ofEpochMilli(4_800), 0);
        own.saw(
                List.of(held.get(0).toBuilder().free().build(), held.get(1)),
                List.of(),
                Instant.ofEpochSecond(10),
                6_000_000_000L);
        assertThat(own.result().losses())
                .map(LeaseMonitor.Change::detail)
                .singleElement()
                .asString()
                .contains("limit of 5s");
    }

    private static LeaseRecord released(LeaseRecord record) {
        return record.toBuilder().free().lastReleased(ANNS).build();
    }

    private static LeaseRecord shortLived(LeaseRecord record) {
        return record.toBuilder().attributes(Map.of(LeaseSpec.SHORT_LIVED, "")).build();
    }

    /** The first look shows the grant, and the others show no heartbeat. */
    private LeaseRecord silentFor(int looks, LeaseRecord record) {
        for (int i = 0; i < looks; i++) {
            look(record);
        }
        return record;
    }

    @Test
    void theNormalEndOfAShortLivedKeyIsNoLoss() {
        look(shortLived(grant(1, ANNS, "ann")));
        look();
        assertThat(told()).containsExactly("RELEASED ann");
        assertThat(monitor.result().lossesPerMinute()).isEmpty();
    }

    @Test
    void aShortLivedKeyWhoseHolderWasSilentForItsValidityIsALoss() {
        silentFor(5, shortLived(grant(1, ANNS, "ann")));
        look();
        assertThat(told()).containsExactly("EXPIRED ann no heartbeat for 8 s");
    }

    @Test
    void aShortLivedKeyWithAWaiterMayHaveOutlivedACrash() {
        Waiter bob = new Waiter(BOBS, HolderId.of("bob"), Duration.ofSeconds(10), Optional.empty(), "", Map.of());
        look(shortLived(grant(1, ANNS, "ann")).toBuilder()
                .process("linux:another:1:1:7:7")
                .queue(List.of(bob))
                .build());
        look();
        assertThat(told()).containsExactly("ENDED ann released or crashed, between two looks");
    }

    @Test
    void aShortLivedKeyThatHasOutlivedItsHoldersProcessIsALoss() {
        LeaseRecord held = shortLived(grant(1, ANNS, "ann"));
        Seen withoutHolder = new Seen(held, START, Heartbeat.first(held, 0, START, 0), false, START, 0, true);
        assertThat(LeaseEnd.ofDeletedRecord(withoutHolder, START, 0).detail()).contains("its process has ended");
    }

    @Test
    void aShortLivedKeyThatVanishesAroundItsLimitIsNotCalledReleased() {
        silentFor(
                2,
                grant(1, ANNS, "ann").toBuilder()
                        .attributes(Map.of(LeaseMonitor.LIMIT, "3s", LeaseSpec.SHORT_LIVED, ""))
                        .build());
        look();
        assertThat(told()).singleElement().asString().startsWith("ENDED ann released, or stopped at its limit");
    }

    /** The validity is eight seconds. */
    @ParameterizedTest
    @CsvSource({
        "3, RELEASED ann",
        "4, 'ENDED ann released or expired, between two looks'",
        "5, EXPIRED ann no heartbeat for 8 s"
    })
    void aReleaseIsJudgedByTheSilenceBeforeIt(int looks, String verdict) {
        look(released(silentFor(looks, grant(1, ANNS, "ann"))));
        assertThat(told()).containsExactly(verdict);
    }

    @Test
    void aHandOverAfterALongSilenceIsALoss() {
        silentFor(5, grant(1, ANNS, "ann"));
        look(grant(2, BOBS, "bob").toBuilder().lastReleased(ANNS).build());
        assertThat(told()).containsExactly("GRANTED bob token 1-2", "EXPIRED ann no heartbeat for 8 s");
    }

    @Test
    void aGrantToAnotherAroundTheEndOfTheValidityIsNotCalledARelease() {
        silentFor(4, grant(1, ANNS, "ann"));
        look(grant(2, BOBS, "bob"));
        assertThat(told()).containsExactly("GRANTED bob token 1-2", "ENDED ann released or expired, between two looks");
    }

    @Test
    void aMinimumHoldAfterALongSilenceDoesNotMakeItARelease() {
        silentFor(5, grant(1, ANNS, "ann"));
        look(grant(2, BOBS, "ann").toBuilder()
                .attributes(Map.of(LeaseSpec.MINIMUM_HOLD, ""))
                .build());
        assertThat(told()).containsExactly("EXPIRED ann no heartbeat for 8 s");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHeartbeatThatAHangingStoreAppliesLateDoesNotCount(boolean isSeenBeforeTheRelease) {
        LeaseRecord held = silentFor(1, grant(1, ANNS, "ann"));
        seconds = 4;
        LeaseRecord late = beat(held);
        seconds = 9;
        if (isSeenBeforeTheRelease) {
            look(late);
        }
        look(released(late));
        assertThat(told()).containsExactly("ENDED ann released or expired, between two looks");
    }

    @Test
    void heartbeatsBetweenTwoDistantLooksShowARelease() {
        LeaseRecord held = silentFor(1, grant(1, ANNS, "ann"));
        for (seconds = 2; seconds < 60; seconds += 2) {
            held = beat(held);
        }
        look(released(held));
        assertThat(told()).containsExactly("RELEASED ann");
    }

    @Test
    void aHoldersWrongClockMakesNoLoss() {
        assertThat(afterALongLease(record -> record)).isEmpty();
        LeaseRecord behind = beat(monitor.result().keys().getFirst().record()).toBuilder()
                .expiresAt(START.minusSeconds(3_600))
                .build();
        look(behind);
        look(released(behind));
        assertThat(told()).containsExactly("RELEASED ann");
    }

    @Test
    void aLeaseThatNoLookHasShownIsCalledReleasedOnlyIfItHadNoTimeToExpire() {
        look();
        look(released(grant(1, ANNS, "ann")));
        LeaseRecord unseen = released(grant(2, BOBS, "bob"));
        seconds += 60;
        look(unseen);
        assertThat(told()).contains("RELEASED ann between two looks", "ENDED bob between two looks");
        assertThat(monitor.result().unclearEnds()).isEmpty();
    }

    @Test
    void aSilenceIsCountedFromItsHeartbeatAlsoAfterAnOutage() {
        LeaseRecord last = beat(silentFor(1, grant(1, ANNS, "ann")));
        seconds = 42;
        silentFor(6, last);
        assertThat(told()).containsExactly("EXPIRED ann no heartbeat for 50 s");
    }

    @Test
    void unclearEndsOutlastGrantsAndAreListedOnceForEachHolder() {
        for (int i = 1; i <= 3; i++) {
            look(grant(i, new LeaseId(1, i), "ann"));
        }
        for (int i = 4; i < LeaseMonitor.MAX_CHANGES; i++) {
            look(grant(i, new LeaseId(1, i), "h" + i));
        }
        assertThat(monitor.result().unclearEnds()).map(Change::holder).containsExactly("ann");
    }

    private void beginGracePeriod() {
        monitor.sawGracePeriod(Optional.of(new GraceNotice(START.plusSeconds(seconds), LeaseSpec.DEFAULT_TTL)));
    }

    /** After a restart the server has no record, and after a failover an older one. */
    private LeaseRecord[] lostGrant(boolean isFailover) {
        return isFailover
                ? new LeaseRecord[] {grant(1, BOBS, "bob").toBuilder().free().build()}
                : new LeaseRecord[0];
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aGrantThatIsWrittenBackHasNeverEnded(boolean isFailover) {
        LeaseRecord held = silentFor(1, grant(2, ANNS, "ann"));
        beginGracePeriod();
        look(lostGrant(isFailover));
        for (int i = 0; i < 10; i++) {
            held = beat(held);
            look(held);
        }
        assertThat(told()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aGrantThatIsNotWrittenBackIsListedAfterTheGracePeriod(boolean isFailover) {
        look(shortLived(grant(2, ANNS, "ann")));
        beginGracePeriod();
        for (int i = 0; i < 5; i++) {
            look(lostGrant(isFailover));
        }
        assertThat(told()).isEmpty();
        look(lostGrant(isFailover));
        look(lostGrant(isFailover));
        assertThat(told())
                .containsExactly("ENDED ann the server has lost it, and its holder was not seen to write it back");
    }

    @Test
    void aRecordThatIsDeletedDuringAGracePeriodIsALoss() {
        beginGracePeriod();
        look(grant(1, ANNS, "ann"));
        look();
        assertThat(told()).containsExactly("DELETED ann its record was deleted");
    }

    @Test
    void aLeaseWhoseReleaseTheServerHasLostDoesNotEndAgain() {
        LeaseRecord held = silentFor(1, grant(1, ANNS, "ann"));
        look(released(held));
        beginGracePeriod();
        silentFor(10, held);
        assertThat(told()).containsExactly("RELEASED ann");
    }

    @Test
    void anOlderRecordWithoutAGracePeriodIsNoRelease() {
        look(grant(2, ANNS, "ann"));
        look(lostGrant(true));
        assertThat(told()).containsExactly("ENDED ann the store has gone back to an older record");
    }
}
