package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.leasehold.Durations;
import io.leasehold.FencingToken;
import io.leasehold.LeaseException;
import io.leasehold.LeaseId;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.Granted;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.HeldByOther;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.tck.FaultProxy.Direction;
import io.leasehold.tck.internal.faults.CallFaults;
import io.leasehold.tck.internal.faults.Ending;
import io.leasehold.tck.internal.faults.Meeting;
import io.leasehold.tck.internal.faults.Wire;
import io.leasehold.tck.internal.harness.ConcurrentStart;
import io.leasehold.tck.internal.harness.HostileNames;
import io.leasehold.tck.internal.harness.NotDeclared;
import io.leasehold.tck.internal.harness.OtherProcess;
import io.leasehold.tck.internal.plan.Lane;
import io.leasehold.tck.internal.plan.OnLockServices;
import io.leasehold.tck.internal.plan.ShortRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;

/** The five duties of a provider over a server's own locks. Other providers prove the same rules by their records. */
@OnLockServices
interface LockServiceRules {

    String ONE_HOLDER = "the duty 'one holder': ";
    String GROWING_TOKENS = "the duty 'growing tokens': ";
    String EXPIRY = "the duty 'expiry': ";
    String SAME_TOKEN = "the duty 'the same token for a repeated acquire': ";
    String OWNER = "the duty 'a check of the owner': ";

    int RACES = 100;

    /** The holder's own process asks too, because many lock libraries are reentrant for a connection or a thread. */
    @LeaseRule(id = "2.1")
    @ShortRun
    @Lane.Busy
    default void r2_1_aLockHasOneHolder(Kit kit, String key) {
        List<KitClient> clients = clients(kit, 4);
        LeaseGuard held = lock(kit, clients.get(0), key);
        for (KitClient client : clients) {
            assertInstanceOf(
                    HeldByOther.class,
                    tryLock(kit, client, key),
                    ONE_HOLDER
                            + "a second lease id got a locked key. Does the lock belong to a connection or a thread, and not to the lease id?");
        }
        clients.get(0).release(held);
        for (int round = 0; round < RACES; round++) {
            String raced = key + round % 2 * round; // a used key and a new one in turn
            List<AcquireResult> answers = ConcurrentStart.call(clients.stream()
                    .<Callable<AcquireResult>>map(client -> () -> tryLock(kit, client, raced))
                    .toList());
            assertThat(answers)
                    .filteredOn(Granted.class::isInstance)
                    .as(ONE_HOLDER + "the grants of acquires at the same moment. Are looking and locking two requests?")
                    .hasSize(1);
            for (int i = 0; i < answers.size(); i++) {
                if (answers.get(i) instanceof Granted granted) {
                    clients.get(i).release(granted.guard());
                }
            }
        }
    }

    @LeaseRule(id = "13.1")
    @ShortRun
    @Lane.Busy
    default void r13_1_eachKeyIsALockOfItsOwn(Kit kit) {
        KitClient client = clients(kit, 1).get(0);
        String cause =
                "Does the server ignore case, cut long names, or read the key as a path or a pattern? Then encode the key";
        List<LeaseGuard> locks = HostileNames.all().stream()
                .map(kit::key)
                .map(key -> assertInstanceOf(
                                Granted.class,
                                tryLock(kit, client, key),
                                ONE_HOLDER + "the new key '" + key + "' is refused. " + cause)
                        .guard())
                .toList();
        for (LeaseGuard lock : locks) {
            client.requireKept(
                    lock, ONE_HOLDER + "the lock of '" + lock.key() + "' has ended with another one. " + cause);
            client.release(lock);
        }
    }

    @LeaseRule(id = "3.2")
    @ShortRun
    @Lane.Busy
    default void r3_2_theNumbersOfALockGrowAmongContenders(Kit kit, String key) {
        List<KitClient> clients = clients(kit, 4);
        List<FencingToken> inOrder = new CopyOnWriteArrayList<>();
        ConcurrentStart.runToTheEnd(clients.stream()
                .<Runnable>map(client -> () -> {
                    for (int i = 0; i < 2 * RACES; i++) {
                        if (tryLock(kit, client, key) instanceof Granted granted) {
                            inOrder.add(granted.guard().token());
                            client.release(granted.guard());
                        }
                    }
                })
                .toList());
        inOrder.add(lock(kit, clients.get(0), key).token());
        for (int i = 1; i < inOrder.size(); i++) {
            assertThat(inOrder.get(i))
                    .as(
                            GROWING_TOKENS
                                    + "the token after a release. Is the counter deleted with the lock, kept by the client, or raised before the lock is taken?")
                    .isGreaterThan(inOrder.get(i - 1));
        }
    }

    /** A counter in a static field would pass every test in one JVM. */
    @LeaseRule(id = "3.4")
    @Lane.Busy
    default void r3_4_theNumbersOfALockGrowAcrossProcesses(Kit kit, String key) {
        KitClient client = clients(kit, 1).get(0);
        LeaseGuard before = lock(kit, client, key);
        client.release(before);
        try (OtherProcess other = OtherProcess.client(kit.uri())) {
            assertThat(other.acquire(key, kit.ttl()))
                    .as(GROWING_TOKENS + "the token of another process. Does the client count, and not the server?")
                    .isGreaterThan(before.token());
        }
    }

    /** The usual ttl of 2 s becomes 2.98 s and 5.98 s, of which a provider loses most if it cuts them to whole seconds, or uses a ttl of its own. */
    @LeaseRule(id = "5.4")
    @Lane.Early
    default void r5_4_aLockLastsForItsTtlAndThenEnds(Kit kit, String key, String extended) {
        List<KitClient> clients = clients(kit, 2);
        KitClient holder = clients.get(0);
        long sent = kit.nanoTime();
        LeaseGuard lock = holder.grant(holder.request(key, 0).withTtl(kit.ttl(1.49)));
        requireEnd(kit, clients.get(1), lock, sent, "its acquire");

        lock = holder.grant(holder.request(extended, 0).withTtl(kit.ttl(2.99)));
        kit.pass(kit.ttl(1.5));
        sent = kit.nanoTime();
        holder.requireKept(
                lock,
                EXPIRY
                        + "a heartbeat after half of the ttl was refused. Does acquire pass the ttl on, in the right unit?");
        requireEnd(kit, clients.get(1), lock, sent, "its heartbeat");
    }

    private static void requireEnd(Kit kit, KitClient contender, LeaseGuard lock, long sent, String request) {
        long answered = kit.nanoTime();
        Duration limit = lock.ttl().plus(kit.traits().takeoverBound().at(lock.ttl()));
        AcquireResult answer;
        do {
            kit.pass(kit.ttl(0.025));
            boolean isOverdue = kit.since(answered).compareTo(limit) > 0;
            answer = contender.acquire(contender.request(lock.key(), 0));
            contender.heartbeat(ofStranger(lock));
            assertFalse(
                    isOverdue && answer instanceof HeldByOther,
                    EXPIRY + "a lock is still there " + Durations.rounded(limit) + " after " + request
                            + ". Does it lack a ttl, does the driver keep it alive, or do the requests of others extend it? If the server is only late, override maxExpiryDelay()");
        } while (answer instanceof HeldByOther);
        Duration clockError = lock.ttl().dividedBy(100);
        assertThat(kit.since(sent))
                .as(EXPIRY + "how long a lock has lasted after " + request
                        + ". Is the ttl rounded down, or not passed on?")
                .isGreaterThanOrEqualTo(lock.ttl().minus(clockError));
        assertThat(((Granted) answer).guard().token())
                .as(GROWING_TOKENS + "the token after an expiry. Does the counter expire with the lock?")
                .isGreaterThan(lock.token());
    }

    /** Other requests come in between, because they raise a server's counters. */
    @LeaseRule(id = "10.5")
    @ShortRun
    default void r10_5_aRepeatedAcquireFindsItsLock(Kit kit, String key, String unrelated) {
        List<KitClient> clients = clients(kit, 2);
        KitClient holder = clients.get(0);
        KitClient other = clients.get(1);
        AcquireRequest request = holder.request(key, 0).withTtl(kit.longTtl());
        LeaseGuard first = holder.grant(request);
        for (int i = 0; i < 3; i++) {
            Granted again = assertInstanceOf(
                    Granted.class,
                    holder.acquire(request),
                    SAME_TOKEN
                            + "the lease id that has the key was refused. If the key is locked, compare its owner with the id");
            assertEquals(
                    first.token(),
                    again.guard().token(),
                    SAME_TOKEN + "the token has changed. Keep the number with the lock, and return that one");
            other.requireRefused(key, ONE_HOLDER + "another lease id got the key after a repeated acquire");
            other.release(lock(kit, other, unrelated));
        }
        holder.release(first);
        assertTrue(
                other.isFree(key), SAME_TOKEN + "one release has not freed the key. Does the lock count its acquires?");
    }

    @LeaseRule(id = "1.3")
    @ShortRun
    default void r1_3_onlyTheOwnerExtendsAndFreesALock(Kit kit, String key) {
        List<KitClient> clients = clients(kit, 2);
        KitClient first = clients.get(0);
        LeaseGuard former = lock(kit, first, key);
        first.release(former);
        first.requireLost(former, OWNER + "the heartbeat of a free key must return false");
        for (KitClient holder : clients) {
            LeaseGuard held = lock(kit, holder, key);
            for (LeaseGuard foreign : List.of(former, ofStranger(held))) {
                first.requireLost(
                        foreign,
                        OWNER + "heartbeat has extended the lock of another lease id. Does it look only at the key?");
                first.release(foreign);
                requireStillLocked(
                        holder,
                        first,
                        held,
                        "release has freed the lock of another lease id. Does it look only at the key?");
            }
            holder.release(held);
        }
    }

    /** Repeated releases and late heartbeats are under way while the key changes hands. */
    @LeaseRule(id = "8.1")
    @ShortRun
    @Lane.Busy
    default void r8_1_theOwnerIsCheckedInTheSameStep(Kit kit, String key) {
        List<KitClient> clients = clients(kit, 2);
        KitClient first = clients.get(0);
        KitClient next = clients.get(1);
        for (int round = 0; round < RACES; round++) {
            LeaseGuard former = lock(kit, first, key);
            boolean beats = round % 2 == 0;
            Callable<Object> stale = () -> first.racing(() -> beats ? first.heartbeat(former) : first.release(former));
            List<Callable<Object>> calls = new ArrayList<>(Collections.nCopies(8, stale));
            calls.add(0, () -> {
                if (first.racing(() -> first.release(former)) instanceof LeaseException) {
                    first.release(former);
                }
                return tryLock(kit, next, key);
            });
            String story = "a late " + (beats ? "heartbeat" : "release")
                    + " has changed a key that was released. Are comparing the owner and writing two requests?";
            Object answer = ConcurrentStart.call(calls).get(0);
            // one release may return while its twin still frees the key
            answer = answer instanceof Granted ? answer : tryLock(kit, next, key);
            LeaseGuard held =
                    assertInstanceOf(Granted.class, answer, OWNER + story).guard();
            requireStillLocked(next, first, held, story);
            next.release(held);
        }
    }

    /** The next holder has a longer ttl, which the late heartbeat would cut to its own. */
    @LeaseRule(id = "8.5")
    @Lane.Early
    default void r8_5_aLateHeartbeatLeavesTheNextLockItsTtl(Kit kit) {
        Wire wire = wire(kit);
        ProviderCalls slow = new ProviderCalls(kit, "slow");
        ProviderCalls rival = new ProviderCalls(kit, "rival");
        List<LeaseGuard> successors = new ArrayList<>();
        Meeting.forced(wire, meeting -> {
            AcquireRequest request = slow.request(slow.newKey(), 0).withTtl(kit.ttl());
            LeaseGuard old = assertInstanceOf(Granted.class, answerTo(kit, slow, request))
                    .guard();
            Callable<LeaseGuard> succession = () -> {
                slow.release(old);
                return rival.grant(old.key());
            };
            meeting.of(() -> slow.heartbeat(old), succession).rival().answer().ifPresent(successors::add);
        });
        kit.pass(Durations.min(kit.takeoverLimit(), kit.longTtl().dividedBy(2)));
        assertTrue(
                successors.stream().allMatch(lock -> CallFaults.recovered(kit, () -> rival.holds(lock))),
                OWNER
                        + "a late heartbeat has shortened the lock of the next holder. Are comparing the owner and setting the ttl two requests?");
    }

    @LeaseRule(id = "10.16")
    default void r10_16_anAcquireThatBrokeOffIsRepeatedWithANewNumber(Kit kit) {
        Wire wire = wire(kit);
        ProviderCalls caller = new ProviderCalls(kit, "caller");
        wire.forEachRoundTrip(nth -> {
            LeaseGuard former = usedKey(kit, caller);
            AcquireRequest request = caller.request(former.key(), 0);
            boolean isMet = breakOff(kit, wire, nth, caller, request);
            Granted again = assertInstanceOf(
                    Granted.class,
                    answerTo(kit, caller, request),
                    SAME_TOKEN
                            + "a lease id was refused after its answer was lost. Does only the client know who owns the lock?");
            assertThat(again.guard().token())
                    .as(
                            GROWING_TOKENS
                                    + "the token of an acquire that was repeated after a lost answer. Are locking and counting two requests?")
                    .isGreaterThan(former.token());
            return isMet;
        });
    }

    /** Nobody repeats or releases these acquires, as if their process had died. */
    @LeaseRule(id = "10.16")
    @Lane.Early
    default void r10_16_anAcquireThatBrokeOffLeavesNoEndlessLock(Kit kit) {
        Wire wire = wire(kit);
        ProviderCalls caller = new ProviderCalls(kit, "caller");
        List<String> keys = new ArrayList<>();
        wire.forEachRoundTrip(nth -> {
            String key = usedKey(kit, caller).key();
            keys.add(key);
            return breakOff(kit, wire, nth, caller, caller.request(key, 0).withTtl(kit.ttl()));
        });
        kit.pass(kit.takeoverLimit());
        for (String key : keys) {
            assertInstanceOf(
                    Granted.class,
                    answerTo(kit, caller, caller.request(key, 0)),
                    EXPIRY
                            + "an acquire that broke off has left a lock that does not end. Are locking and setting the ttl two requests?");
        }
    }

    @LeaseRule(id = "10.16")
    default void r10_16_aHeartbeatThatReachesNoServerFails(Kit kit) {
        Wire wire = wire(kit);
        ProviderCalls caller = new ProviderCalls(kit, "caller");
        Heartbeat beat = new Heartbeat(caller.grant(caller.newKey()), 1);
        wire.requireUsed();
        wire.proxy().refuseConnections();
        wire.proxy().reset();
        Ending<?> ending = Ending.of(() -> caller.provider().heartbeat(beat, kit.ttl()));
        wire.proxy().heal();
        assertTrue(
                ending.answer().isEmpty(),
                EXPIRY + "a heartbeat that could not reach the server " + ending
                        + ". Does it catch the error, or not wait for the answer?");
    }

    /** Breaks the connection at the nth answer, and returns whether the acquire had so many. */
    private static boolean breakOff(Kit kit, Wire wire, int nth, ProviderCalls caller, AcquireRequest request) {
        ChosenMessage answer = wire.proxy().drop(Direction.TO_CLIENT, wire.answer(nth));
        Future<Ending<AcquireResult>> call =
                ConcurrentStart.start(() -> Ending.of(() -> caller.provider().acquire(request, kit.timeout())));
        Ending<AcquireResult> unused = ConcurrentStart.await(call);
        wire.proxy().heal();
        return wire.meets(answer, call);
    }

    /** Locks and frees a new key, which also makes the driver connect. */
    private static LeaseGuard usedKey(Kit kit, ProviderCalls caller) {
        return CallFaults.recovered(kit, () -> {
            LeaseGuard lock = caller.grant(caller.newKey());
            caller.release(lock);
            return lock;
        });
    }

    private static AcquireResult answerTo(Kit kit, ProviderCalls caller, AcquireRequest request) {
        return CallFaults.recovered(kit, () -> caller.provider().acquire(request, kit.timeout()));
    }

    /** Other providers are not concerned, with or without a proxy. */
    private static Wire wire(Kit kit) {
        Optional<Wire> wire = Wire.ifOffered(kit);
        requireLockService(kit);
        return wire.orElseThrow(() -> new Untested("the fixture has no TCP proxy before the back end"));
    }

    private static void requireStillLocked(KitClient holder, KitClient other, LeaseGuard lock, String story) {
        other.requireRefused(lock.key(), OWNER + story);
        holder.requireKept(lock, OWNER + story);
    }

    private static List<KitClient> clients(Kit kit, int count) {
        requireLockService(kit);
        return kit.clients("client", count);
    }

    private static void requireLockService(Kit kit) {
        if (!kit.isLockService()) {
            throw new NotDeclared("a lock service");
        }
    }

    private static AcquireResult tryLock(Kit kit, KitClient client, String key) {
        return client.acquire(client.request(key, 0).withTtl(kit.longTtl()));
    }

    private static LeaseGuard lock(Kit kit, KitClient client, String key) {
        String story =
                "a key that nobody holds is refused. Does release free it at once, and does heartbeat leave a free key alone?";
        return assertInstanceOf(Granted.class, tryLock(kit, client, key), OWNER + story)
                .guard();
    }

    private static LeaseGuard ofStranger(LeaseGuard lock) {
        return new LeaseGuard(lock.key(), LeaseId.random(), lock.holder(), lock.token(), lock.ttl(), lock.expiresAt());
    }
}
