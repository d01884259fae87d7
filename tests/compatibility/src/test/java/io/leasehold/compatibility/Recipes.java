package io.leasehold.compatibility;

import static io.leasehold.compatibility.RecipeScenario.PREFIX;
import static io.leasehold.compatibility.RecipeScenario.spec;
import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.CountMismatchException;
import io.leasehold.recipe.LeaderElection;
import io.leasehold.recipe.LeaseGroup;
import io.leasehold.recipe.LeaseSet;
import io.leasehold.recipe.Partitions;
import io.leasehold.recipe.Permits;
import io.leasehold.recipe.ReadWriteLeases;
import io.leasehold.recipe.RecipeKey;
import io.leasehold.recipe.RecipeStatus;
import io.leasehold.spring.LeaseSkippedEvent;
import io.leasehold.testing.ManualClock;
import io.leasehold.testing.ScriptedProvider;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;

/**
 * Checks that today's recipes see and respect what a release held in the {@link RecipeScenario}. Those leases are over by now, and some stores can prove
 * that. So the recipes meet the records in memory, on a clock that stands at the time of the sample.
 */
final class Recipes {

    private final LeaseClient client;
    private final List<LeaseRecord> records;

    private Recipes(LeaseClient client, List<LeaseRecord> records) {
        this.client = client;
        this.records = records;
    }

    /** Changes nothing in the store. */
    static void requireRespected(Sample sample, LeaseClient store) throws InterruptedException {
        List<LeaseRecord> records = store.admin().list(PREFIX, Sample.TIMEOUT);
        // the last grant of the scenario; at an earlier time, ShedLock would take its hold for dead and wait
        Instant then = store.inspect(PREFIX + "shedlock").orElseThrow().acquiredAt();
        try (LeaseClient client = inMemory(records, then)) {
            Recipes recipes = new Recipes(client, records);
            recipes.statusCountsTheHolders();
            recipes.theLeaderStays();
            recipes.allMembersAreFound();
            recipes.partitionCountsMustAgree();
            recipes.whatIsHeldIsRefused();
            recipes.noJobRunsTwice();
        }
        // only a living holder's count matters, and a slow server let the permits of one sample run out before the
        // scenario's end
        LeaseRecord permit = store.inspect(PREFIX + "exports/~permits/permit-0").orElseThrow();
        try (LeaseClient client = inMemory(records, permit.expiresAt().minus(permit.ttl()))) {
            new Recipes(client, records).permitCountsMustAgree();
        }
        if (sample.isOfThirdScenarioOrLater()) {
            LeaseRecord changing =
                    store.inspect(PREFIX + "changing/~permits/permit-0").orElseThrow();
            try (LeaseClient client = inMemory(records, changing.expiresAt().minus(changing.ttl()))) {
                Recipes recipes = new Recipes(client, records);
                recipes.bothCountsOfChangingPermitsAreAccepted();
                recipes.closedSeatsAreSkippedUntilTheyOpenAgain();
            }
        }
        if (sample.isOfFourthScenarioOrLater()) {
            anEarlyRunIsNotRepeated(store.inspect(PREFIX + "early").orElseThrow(), then);
        }
    }

    /** Only {@code leasehold.call} tells a run that began early from the note of a clock that is wrong. */
    private static void anEarlyRunIsNotRepeated(LeaseRecord record, Instant time) throws InterruptedException {
        Map<String, String> withoutCall = new HashMap<>(record.attributes());
        assertThat(withoutCall.remove("leasehold.call")).isNotNull();

        assertThat(grantsTheRunBefore(record, time)).isFalse();
        assertThat(grantsTheRunBefore(record.toBuilder().attributes(withoutCall).build(), time))
                .as("the control without the attribute")
                .isTrue();
    }

    private static boolean grantsTheRunBefore(LeaseRecord record, Instant time) throws InterruptedException {
        try (LeaseClient client = inMemory(List.of(record), time)) {
            return RecipeScenario.earlyJob(client)
                    .tryAcquire(RecipeScenario.DUE.minus(Duration.ofDays(1)), RecipeScenario.DUE)
                    .isPresent();
        }
    }

    private static LeaseClient inMemory(List<LeaseRecord> records, Instant time) {
        ManualClock clock = new ManualClock();
        clock.stepWall(Duration.ofMillis(time.toEpochMilli() - clock.wallMillis()));
        ScriptedProvider memory = new ScriptedProvider(clock);
        records.forEach(memory::put);
        return LeaseClient.builder().provider(memory).clock(clock).open();
    }

    private void statusCountsTheHolders() {
        Map<String, String> texts = records.stream()
                .filter(record -> RecipeKey.parse(record.key()).isPresent())
                .collect(Collectors.groupingBy(
                        record -> RecipeKey.parse(record.key()).orElseThrow().name(),
                        Collectors.collectingAndThen(
                                Collectors.toList(),
                                ofOne -> RecipeStatus.of(ofOne, any -> false).text())));
        assertThat(texts)
                .containsEntry(PREFIX + "members", "5 members")
                .containsEntry(PREFIX + "outbox", "2 of 2 held, 1 worker")
                .containsEntry(PREFIX + "exports", "2 of 2 held")
                .containsEntry(PREFIX + "read", "1 reader")
                .containsEntry(PREFIX + "written", "1 writer");
    }

    private void theLeaderStays() {
        try (LeaderElection election = LeaderElection.start(client, spec("leader"), lease -> {})) {
            Awaitility.await()
                    .pollDelay(ZERO)
                    .atMost(Sample.TIMEOUT)
                    .until(() -> election.leader().isPresent());
            assertThat(election.leader().orElseThrow().attributes()).isEqualTo(RecipeScenario.ADDRESS);
            assertThat(election.isLeader()).isFalse();
        }
    }

    private void allMembersAreFound() throws InterruptedException {
        assertThat(LeaseGroup.of(client, spec("members")).members())
                .map(member -> member.attributes().get("member"))
                .containsExactlyInAnyOrder("0", "1", "2", "3", "4");
    }

    private void permitCountsMustAgree() {
        assertThatThrownBy(() -> Permits.of(client, spec("exports"), RecipeScenario.PERMITS + 1)
                        .tryAcquire())
                .isInstanceOf(CountMismatchException.class);
    }

    private void bothCountsOfChangingPermitsAreAccepted() {
        for (int count : List.of(RecipeScenario.PERMITS, RecipeScenario.NEW_PERMITS)) {
            requireRefused(() -> Permits.of(client, spec("changing"), count).acquire(ZERO));
        }
        assertThatThrownBy(() -> Permits.of(client, spec("changing"), RecipeScenario.NEW_PERMITS + 1)
                        .tryAcquire())
                .isInstanceOf(CountMismatchException.class);
    }

    private void closedSeatsAreSkippedUntilTheyOpenAgain() throws InterruptedException {
        LeaseGroup group = LeaseGroup.of(client, spec("shrunk"));
        // a plain lease does not open the block, so only somebody who reads closed seats finds it
        try (Lease hidden = client.acquire(spec("shrunk/~group/seat-7"), ZERO)) {
            assertThat(group.members()).isEmpty();
            List<Lease> members = new ArrayList<>(List.of(hidden));
            for (int i = 0; i < RecipeScenario.MEMBERS; i++) {
                members.add(group.join(Map.of()));
            }
            assertThat(LeaseGroup.of(client, spec("shrunk")).members())
                    .map(LeaseRecord::key)
                    .containsExactlyInAnyOrderElementsOf(
                            members.stream().map(Lease::key).toList());
        }
    }

    private void partitionCountsMustAgree() {
        assertThatThrownBy(() -> Partitions.start(
                        client, spec("outbox"), RecipeScenario.PARTITIONS + 1, RecipeScenario.onAssigned(() -> {})))
                .isInstanceOf(CountMismatchException.class);
    }

    private void whatIsHeldIsRefused() throws InterruptedException {
        requireRefused(() ->
                Permits.of(client, spec("exports"), RecipeScenario.PERMITS).acquire(ZERO));
        requireRefused(() -> LeaseSet.acquire(client, List.of(spec("account/8"), spec("account/9")), ZERO));
        requireRefused(() -> ReadWriteLeases.of(client, spec("written")).acquireRead(ZERO));
        requireRefused(() -> ReadWriteLeases.of(client, spec("written")).acquireWrite(ZERO));
        requireRefused(() -> ReadWriteLeases.of(client, spec("read")).acquireWrite(ZERO));
        ReadWriteLeases.of(client, spec("read")).acquireRead(ZERO).close();
    }

    private static void requireRefused(ThrowingCallable acquire) {
        assertThatThrownBy(acquire).isInstanceOf(LeaseHeldByOtherException.class);
    }

    private void noJobRunsTwice() throws InterruptedException {
        assertThat(client.inspect(PREFIX + "shedlock").orElseThrow().attributes())
                .containsKey(LeaseSpec.MINIMUM_HOLD);
        assertThat(RecipeScenario.shedLock(client)).isEmpty();
        assertThat(ScheduledJobs.runOnce(client))
                .containsOnlyKeys(ScheduledJobs.NAMES)
                .allSatisfy(
                        (job, reason) -> assertThat(reason).as(job).isEqualTo(LeaseSkippedEvent.Reason.RUN_ELSEWHERE));
    }
}
