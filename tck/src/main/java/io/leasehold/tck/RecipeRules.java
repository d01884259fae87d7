package io.leasehold.tck;

import static io.leasehold.tck.LeaseRule.Side.ENGINE;
import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.Watch;
import io.leasehold.recipe.CountMismatchException;
import io.leasehold.recipe.LeaseGroup;
import io.leasehold.recipe.LeaseSet;
import io.leasehold.recipe.Partitions;
import io.leasehold.recipe.Permits;
import io.leasehold.recipe.ReadWriteLeases;
import io.leasehold.recipe.RecipeKey;
import io.leasehold.recipe.RecipeKey.Kind;
import io.leasehold.recipe.RecipeKey.Part;
import io.leasehold.tck.Contention.Turn;
import io.leasehold.tck.internal.plan.Lane;
import io.leasehold.tck.internal.plan.OnLockServices;
import io.leasehold.tck.internal.plan.ShortRun;
import io.leasehold.testing.FlakyProvider.Fault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * Group 16: the recipes, and what they need of a provider. No test needs a capability or a fault of the fixture: a holder crashes by being
 * cut off for good, so that the test can still ask whether it considers its lease valid.
 */
interface RecipeRules {

    /** The reader has read each former state, so a cache would have it: also that the key has no record. */
    @LeaseRule(id = "16.1")
    default void r16_1_inspectShowsWhatOtherClientsWereAnswered(Kit kit, String key, KitClient one, KitClient other) {
        for (int round = 1; round <= 10; round++) {
            KitClient writer = round % 4 < 2 ? one : other;
            KitClient reader = round % 4 < 2 ? other : one;
            assertTrue(reader.isFree(key), "whether inspect shows a free key before round " + round);
            Map<String, String> attributes = Map.of("round", Integer.toString(round));
            Lease lease = writer.lease(lasting(kit, key).attributes(attributes));
            LeaseRecord granted = reader.inspect(key);
            assertEquals(
                    Optional.of(lease.fence().leaseId()),
                    granted.leaseId(),
                    "the lease that inspect shows right after another client's grant. Reads must be linearizable");
            assertEquals(attributes, granted.attributes(), "the attributes that inspect shows of a lease");
            KitClient.release(lease);
            assertTrue(
                    reader.isFree(key),
                    "whether inspect shows a free key right after another client's release. Reads must be linearizable");
        }
    }

    /** As above. The keys in between have no record. */
    @LeaseRule(id = "16.1")
    @ShortRun
    default void r16_1_inspectAllShowsWhatOtherClientsWereAnswered(Kit kit, KitClient writer, KitClient reader)
            throws InterruptedException {
        List<String> keys = Stream.of("c", "unused", "a", "b").map(kit::key).toList();
        assertThat(reader.leases().inspectAll(keys))
                .as("the records of new keys")
                .isEmpty();
        for (int round = 0; round < 6; round++) {
            String key = keys.get(round % 2 * 2);
            Lease lease = writer.lease(lasting(kit, key));
            assertThat(reader.leases().inspectAll(keys).values().stream().flatMap(record -> record.leaseId().stream()))
                    .as("the leases that inspectAll shows right after another client's grant")
                    .containsExactly(lease.fence().leaseId());
            KitClient.release(lease);
            assertThat(reader.leases().inspectAll(keys).values())
                    .as("the records right after another client's release")
                    .noneMatch(LeaseRecord::namesLease);
        }
        assertThat(reader.leases().inspectAll(keys).keySet())
                .as("the keys that were used, in the order of the request")
                .containsExactly(keys.get(0), keys.get(2));
    }

    /** Groups note their size in such records. */
    @LeaseRule(id = "16.2")
    @Lane.WholeServer
    default void r16_2_aRecordWithARaisedTermStays(Kit kit, KitClient user, KitClient raiser, KitClient reader) {
        String granted = kit.key("raised/by-a-grant");
        String refused = kit.key("raised/by-a-refusal");
        Runnable requireKept = () -> Stream.of(granted, refused)
                .forEach(key ->
                        assertEquals(2, reader.inspect(key).term(), "the raised term that inspect shows of " + key));
        KitClient.release(raiser.lease(raiser.spec(granted).term(2).shortLived()));
        Lease lease = user.lease(lasting(kit, refused).shortLived());
        raiser.inTerm(2).requireRefused(refused, "an acquire with a higher term while the key is held");
        lease.close();
        requireKept.run();
        user.close(); // deletes the records of short-lived keys
        raiser.close();
        kit.pass(kit.ttl(1.5));
        requireKept.run();
        if (kit.declares(Capability.FORGETS_KEYS)) {
            reader.forget(kit.key("raised/"));
            requireKept.run();
        }
    }

    /** Nine members that join at the same time double the seats twice. */
    @LeaseRule(id = "16.3", side = ENGINE)
    default void r16_3_aGroupShowsEveryMember(Kit kit, String name, KitClient observer) throws InterruptedException {
        LeaseGroup group = LeaseGroup.of(observer.leases(), lasting(kit, name));
        assertThat(group.members()).as("the members of a new group").isEmpty();
        BlockingCalls calls = new BlockingCalls(kit);
        List<CompletableFuture<List<Lease>>> joins = kit.clients("member", 3).stream()
                .map(client -> calls.start(client, leases -> join(leases, lasting(kit, name), 3)))
                .toList();
        List<Lease> members = new ArrayList<>();
        joins.forEach(joined -> members.addAll(calls.await("three joins", turnLimit(kit), joined)));
        while (!members.isEmpty()) {
            List<LeaseRecord> found = group.members();
            assertThat(found.stream().map(LeaseRecord::key))
                    .as("the seats of the members that the group shows")
                    .containsExactlyInAnyOrderElementsOf(
                            members.stream().map(Lease::key).toList());
            assertThat(found)
                    .as("the attributes of the members")
                    .allMatch(member -> member.attributes().containsKey("number"));
            for (int i = 0; i < 3; i++) {
                KitClient.release(members.remove(0));
            }
        }
        assertThat(group.members()).as("the members after all have left").isEmpty();
    }

    /** The dead client has so many members that they share a heartbeat, if the provider can do that. */
    @LeaseRule(id = "16.3", side = ENGINE)
    default void r16_3_deadMembersLeave(Kit kit, String name, KitClient living, KitClient dead, KitClient observer)
            throws InterruptedException {
        Lease stays = LeaseGroup.of(living.leases(), lasting(kit, name)).join();
        List<Lease> lost = join(dead.leases(), dead.spec(name), 9);
        kit.pass(kit.ttl(0.5));
        crash(dead);
        AtomicReference<List<String>> told = new AtomicReference<>(List.of());
        Watch watch = LeaseGroup.of(observer.leases(), observer.spec(name))
                .watch(members ->
                        told.set(members.stream().map(LeaseRecord::key).toList()));
        kit.await(
                "a group of the living member alone",
                crashLimit(kit, 1),
                () -> List.of(stays.key()).equals(told.get()));
        watch.close();
        requireOver(lost, "a member that the group no longer shows");
    }

    private static List<Lease> join(LeaseClient leases, LeaseSpec spec, int members) throws InterruptedException {
        LeaseGroup group = LeaseGroup.of(leases, spec);
        List<Lease> joined = new ArrayList<>();
        for (int number = 0; number < members; number++) {
            joined.add(group.join(Map.of("number", Integer.toString(number))));
        }
        return joined;
    }

    @LeaseRule(id = "16.4", side = ENGINE)
    default void r16_4_aReleasedPermitGoesToTheFirstWaiter(
            Kit kit, String name, KitClient holder, KitClient waiter, KitClient newcomer) throws InterruptedException {
        LeaseSpec spec = lasting(kit, name);
        Permits ofNewcomer = Permits.of(newcomer.leases(), spec, 2);
        Lease first = Permits.of(holder.leases(), spec, 2).acquire(ZERO);
        assertThat(ofNewcomer.tryAcquire()).as("the second of two permits").isPresent();
        assertThat(ofNewcomer.tryAcquire()).as("a third of two permits").isEmpty();
        assertThrows(
                CountMismatchException.class,
                Permits.of(waiter.leases(), spec, 3)::tryAcquire,
                "a client that counts on three of two permits");
        BlockingCalls calls = new BlockingCalls(kit);
        CompletableFuture<Lease> waiting =
                calls.start(waiter, leases -> Permits.of(leases, spec, 2).acquire());
        String queue = new RecipeKey(name, Kind.PERMITS, Part.QUEUE, 0).key();
        calls.await("a waiter for a permit", turnLimit(kit), () -> !holder.isFree(queue));
        assertFalse(waiting.isDone(), "whether a wait has ended while all permits are held");
        KitClient.release(first);
        assertThat(ofNewcomer.tryAcquire())
                .as("a permit for a newcomer, while another client has waited")
                .isEmpty();
        assertEquals(
                first.key(),
                calls.await("the waiter's permit", turnLimit(kit), waiting).key(),
                "its key");
    }

    @LeaseRule(id = "16.4", side = ENGINE)
    default void r16_4_fiveClientsShareTwoPermits(Kit kit, String name) {
        LeaseSpec spec = lasting(kit, name);
        new Contention(kit, 2)
                .run(
                        5,
                        turnLimit(kit),
                        (leases, number) ->
                                new Turn(List.of(Permits.of(leases, spec, 2).acquire()), 1));
    }

    @LeaseRule(id = "16.4", side = ENGINE)
    default void r16_4_thePermitOfADeadHolderReturns(
            Kit kit, String name, KitClient living, KitClient dead, KitClient waiter) throws InterruptedException {
        Lease stays = Permits.of(living.leases(), lasting(kit, name), 2).acquire(ZERO);
        Lease lost = Permits.of(dead.leases(), dead.spec(name), 2).acquire(ZERO);
        crash(dead);
        Lease next = succeed(
                kit,
                waiter,
                List.of(lost),
                leases -> Permits.of(leases, lasting(kit, name), 2).acquire());
        assertEquals(lost.key(), next.key(), "the permit that the waiter gets");
        assertTrue(stays.isHeld(), "the permit of the living holder");
    }

    /** The writer has seen the seats empty before, and has to find the fifth reader beyond the first four seats. */
    @LeaseRule(id = "16.5", side = ENGINE)
    @ShortRun
    default void r16_5_readersAndTheWriterSeeEachOther(Kit kit, String name, KitClient reader, KitClient writer)
            throws InterruptedException {
        ReadWriteLeases ofReader = ReadWriteLeases.of(reader.leases(), lasting(kit, name));
        ReadWriteLeases ofWriter = ReadWriteLeases.of(writer.leases(), lasting(kit, name));
        KitClient.release(ofWriter.acquireWrite(ZERO));
        List<Lease> reads = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            reads.add(ofReader.acquireRead(ZERO));
        }
        reads.subList(0, 4).forEach(KitClient::release);
        assertThrows(LeaseHeldByOtherException.class, () -> ofWriter.acquireWrite(ZERO), "a writer beside a reader");
        KitClient.release(reads.get(4));
        Lease write = ofWriter.acquireWrite(ZERO);
        assertThrows(LeaseHeldByOtherException.class, () -> ofReader.acquireRead(ZERO), "a reader beside the writer");
        assertThrows(LeaseHeldByOtherException.class, () -> ofReader.acquireWrite(ZERO), "a second writer");
        KitClient.release(write);
        assertTrue(ofReader.acquireRead(ZERO).isHeld(), "a read lease after the writer has left");
    }

    @LeaseRule(id = "16.5", side = ENGINE)
    default void r16_5_noReaderOvertakesAWaitingWriter(
            Kit kit, String name, KitClient early, KitClient writer, KitClient late) throws InterruptedException {
        LeaseSpec spec = lasting(kit, name);
        Lease read = ReadWriteLeases.of(early.leases(), spec).acquireRead(ZERO);
        BlockingCalls calls = new BlockingCalls(kit);
        CompletableFuture<Lease> writing =
                calls.start(writer, leases -> ReadWriteLeases.of(leases, spec).acquireWrite());
        String key = new RecipeKey(name, Kind.READWRITE, Part.WRITER, 0).key();
        calls.await("a writer that waits", turnLimit(kit), () -> !early.isFree(key));
        assertThrows(
                LeaseHeldByOtherException.class,
                () -> ReadWriteLeases.of(late.leases(), spec).acquireRead(ZERO),
                "a reader that comes after a waiting writer");
        CompletableFuture<Lease> reading =
                calls.start(late, leases -> ReadWriteLeases.of(leases, spec).acquireRead());
        assertFalse(writing.isDone(), "whether the writer's wait has ended beside a reader");
        KitClient.release(read);
        Lease write = calls.await("the writer's turn", turnLimit(kit), writing);
        assertFalse(reading.isDone(), "whether the reader's wait has ended beside the writer");
        KitClient.release(write);
        assertTrue(
                calls.await("the late reader's turn", turnLimit(kit), reading).isHeld(), "its lease");
    }

    /** Each third turn writes. */
    @LeaseRule(id = "16.5", side = ENGINE)
    default void r16_5_sixClientsReadAndWrite(Kit kit, String name) {
        LeaseSpec spec = lasting(kit, name);
        int clients = 6;
        new Contention(kit, clients).run(clients, turnLimit(kit), (leases, number) -> {
            ReadWriteLeases both = ReadWriteLeases.of(leases, spec);
            return number % 3 == 2
                    ? new Turn(List.of(both.acquireWrite()), clients)
                    : new Turn(List.of(both.acquireRead()), 1);
        });
    }

    @LeaseRule(id = "16.5", side = ENGINE)
    default void r16_5_aWriterSucceedsDeadReaders(Kit kit, String name, KitClient dead, KitClient writer)
            throws InterruptedException {
        ReadWriteLeases ofDead = ReadWriteLeases.of(dead.leases(), dead.spec(name));
        List<Lease> lost = List.of(ofDead.acquireRead(ZERO), ofDead.acquireRead(ZERO));
        crash(dead);
        Lease write = succeed(
                kit,
                writer,
                lost,
                leases -> ReadWriteLeases.of(leases, lasting(kit, name)).acquireWrite());
        assertTrue(write.isHeld(), "the writer's lease");
    }

    @LeaseRule(id = "16.5", side = ENGINE)
    default void r16_5_aReaderSucceedsADeadWriter(Kit kit, String name, KitClient dead, KitClient reader)
            throws InterruptedException {
        Lease lost = ReadWriteLeases.of(dead.leases(), dead.spec(name)).acquireWrite(kit.timeout());
        crash(dead);
        Lease read = succeed(
                kit,
                reader,
                List.of(lost),
                leases -> ReadWriteLeases.of(leases, lasting(kit, name)).acquireRead());
        assertTrue(read.isHeld(), "the reader's lease");
    }

    @LeaseRule(id = "16.6", side = ENGINE)
    @OnLockServices
    default void r16_6_aSetThatFailsKeepsNoKey(Kit kit, String a, String b, String c, KitClient holder, KitClient user)
            throws InterruptedException {
        List<LeaseSpec> specs = List.of(lasting(kit, c), lasting(kit, a), lasting(kit, b));
        Lease last = holder.lease(lasting(kit, c));
        assertThrows(
                LeaseHeldByOtherException.class,
                () -> LeaseSet.acquire(user.leases(), specs, ZERO),
                "a set of which another client holds a key");
        assertTrue(holder.isFree(a) && holder.isFree(b), "whether the other keys of a set that failed are free");
        KitClient.release(last);
        try (LeaseSet set = LeaseSet.acquire(user.leases(), specs, ZERO)) {
            set.leases().forEach(lease -> holder.requireRefused(lease.key(), "an acquire of a key of a set"));
        }
    }

    /** Each names two of three keys, in orders that form a circle. Any two of these sets share a key. */
    @LeaseRule(id = "16.6", side = ENGINE)
    @OnLockServices
    default void r16_6_setsInACircleDoNotDeadlock(Kit kit, String a, String b, String c) {
        List<LeaseSpec> circle = List.of(lasting(kit, a), lasting(kit, b), lasting(kit, c), lasting(kit, a));
        new Contention(kit, 1).run(3, turnLimit(kit), (leases, number) -> {
            List<LeaseSpec> two = circle.subList(number % 3, number % 3 + 2);
            return new Turn(LeaseSet.acquire(leases, two, Duration.ofHours(1)).leases(), 1);
        });
    }

    @LeaseRule(id = "16.6", side = ENGINE)
    @OnLockServices
    default void r16_6_aSetSucceedsADeadOne(Kit kit, String a, String b, KitClient dead, KitClient next)
            throws InterruptedException {
        LeaseSet lost = LeaseSet.acquire(dead.leases(), List.of(dead.spec(a), dead.spec(b)), kit.timeout());
        crash(dead);
        List<LeaseSpec> specs = List.of(lasting(kit, b), lasting(kit, a));
        LeaseSet set =
                succeed(kit, next, lost.leases(), leases -> LeaseSet.acquire(leases, specs, Duration.ofHours(1)));
        for (Lease lease : lost.leases()) {
            assertThat(set.get(lease.key()).token()).as("the successor's token").isGreaterThan(lease.token());
        }
    }

    @LeaseRule(id = "16.7", side = ENGINE)
    @Lane.Early
    default void r16_7_partitionsFollowTheLivingWorkers(
            Kit kit, String name, KitClient stays, KitClient dead, KitClient leaves) throws InterruptedException {
        PartitionOwners owners = new PartitionOwners(kit, name, 6);
        Duration limit = crashLimit(kit, 2); // one ttl for the dead worker's seat, and one for its partitions
        Partitions staying = owners.start(stays);
        owners.awaitEvenShares("of one worker", limit, staying);
        Partitions dying = owners.start(dead);
        Partitions leaving = owners.start(leaves);
        owners.awaitEvenShares("after two workers have joined", limit, staying, dying, leaving);
        crash(dead);
        owners.awaitEvenShares("after a worker has died", limit, staying, leaving);
        CompletableFuture<Void> left = leaving.closeAsync().toCompletableFuture();
        kit.await("the end of a worker that closes", limit, left::isDone);
        owners.awaitEvenShares("after a worker has left", limit, staying);
    }

    private static void crash(KitClient client) {
        client.provider().cut(Fault.DROP_REQUEST);
    }

    /** Makes a call that has to wait until the leases of a dead holder are over. */
    private static <T> T succeed(Kit kit, KitClient client, List<Lease> lost, BlockingCalls.Call<T> call) {
        BlockingCalls calls = new BlockingCalls(kit);
        CompletableFuture<T> granted = calls.start(client, leases -> {
            T result = call.run(leases);
            requireOver(lost, "a holder that was succeeded");
            return result;
        });
        return calls.await("the grant to the successor of a dead holder", crashLimit(kit, lost.size()), granted);
    }

    private static void requireOver(List<Lease> leases, String holder) {
        leases.forEach(lease -> assertFalse(lease.isHeld(), "whether " + holder + " considers its lease valid"));
    }

    /** For a lease whose expiry the test is not about. It outlasts the pauses of a busy machine. */
    private static LeaseSpec lasting(Kit kit, String key) {
        return LeaseSpec.of(key).ttl(lastingTtl(kit));
    }

    private static Duration lastingTtl(Kit kit) {
        return Durations.min(kit.ttl(5), kit.traits().largestTtl());
    }

    /** Until the next client has its turn, which takes several requests. Rule 9.1 has the bound of a single hand-over. */
    private static Duration turnLimit(Kit kit) {
        return kit.traits().wakeUpBound().at(lastingTtl(kit)).multipliedBy(2).plus(kit.timeout());
    }

    /** Until so many leases of a dead holder have expired one after the other, and a recipe has noticed. */
    private static Duration crashLimit(Kit kit, int leases) {
        return kit.takeoverLimit().multipliedBy(leases).plus(kit.ttl()).plus(turnLimit(kit));
    }
}
