package io.leasehold.spi;

import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.spi.LeaseRules.Moment;
import io.leasehold.spi.LeaseRules.Transition;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Reclaim;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Turn;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Every history of one key with a queue, breadth first, over a store that compares versions. A few attempts join, look, confirm, send
 * heartbeats, release, give up and crash in any order. Leases expire, an operator raises the term and revokes, and holders name successors.
 * The statements about the queue in {@link LeaseRules} are checked after every step.
 */
final class QueueModel {

    private static final String KEY = "k";
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final long[] TERMS = {1, 1, 2, 1};
    private static final int ATTEMPTS = TERMS.length;
    private static final List<HolderId> HOLDERS = IntStream.range(0, ATTEMPTS)
            .mapToObj(attempt -> HolderId.of("h" + attempt))
            .toList();
    private static final int MOST_SPECIAL_STEPS = 2;

    private enum Phase {
        NEW,
        WAITS,
        HOLDS,
        OVER
    }

    /**
     * One state.
     *
     * @param live whether the grant or reservation still lasts
     * @param phases of each attempt, as its client sees it
     * @param tokens that each attempt was given
     * @param givenUp the attempts whose release was answered, as bits
     * @param special how often an operator acted or a successor was named
     */
    private record World(
            LeaseRecord record,
            boolean live,
            List<Phase> phases,
            Map<Integer, FencingToken> tokens,
            int givenUp,
            int special) {

        World stored(LeaseRecord next, boolean nowLive) {
            return new World(next, nowLive, phases, tokens, givenUp, special);
        }

        World phase(int attempt, Phase phase) {
            List<Phase> all = new ArrayList<>(phases);
            all.set(attempt, phase);
            return new World(record, live, List.copyOf(all), tokens, givenUp, special);
        }

        World givenUp(int attempt) {
            return new World(record, live, phases, tokens, givenUp | 1 << attempt, special);
        }

        World withSpecialStep() {
            return new World(record, live, phases, tokens, givenUp, special + 1);
        }
    }

    private record Trail(World before, String step) {}

    private final Rules rules;
    private final Map<World, Trail> trails = new HashMap<>();
    private final Deque<World> open = new ArrayDeque<>();
    private final Map<String, Long> seen = new TreeMap<>();

    private QueueModel(Rules rules) {
        this.rules = rules;
    }

    record Report(int states, Map<String, Long> seen) {}

    /** Fails with the shortest history that breaks a statement. */
    static Report explore(Rules rules) {
        QueueModel model = new QueueModel(rules);
        World start =
                new World(LeaseRecord.neverUsed(KEY), false, Collections.nCopies(ATTEMPTS, Phase.NEW), Map.of(), 0, 0);
        model.trails.put(start, new Trail(start, "start"));
        model.open.add(start);
        while (!model.open.isEmpty()) {
            model.expand(model.open.remove());
        }
        return new Report(model.trails.size(), model.seen);
    }

    private static LeaseId id(int attempt) {
        return new LeaseId(0, 0xA0 + attempt);
    }

    private static int attemptOf(LeaseId id) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            if (id(attempt).equals(id)) {
                return attempt;
            }
        }
        throw new AssertionError("a lease id of nobody: " + id);
    }

    private static HolderId holder(int attempt) {
        return HOLDERS.get(attempt);
    }

    private static AcquireRequest request(World world, int attempt, Turn turn) {
        // a waiter saw the generation when it joined; any other has passed since
        long generation = turn == Turn.JOIN ? world.record().generation() : 0;
        return new AcquireRequest(
                KEY, id(attempt), generation, holder(attempt), TTL, TERMS[attempt], Reclaim.NEVER, Map.of(), turn);
    }

    private static Moment moment(World world) {
        return new Moment(world.live() ? Duration.ofSeconds(5) : Duration.ZERO, Instant.EPOCH);
    }

    private void expand(World world) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            switch (world.phases().get(attempt)) {
                case NEW -> {
                    acquire(world, attempt, Turn.JOIN);
                    if (TERMS[attempt] == world.record().term() && rules.mayJoinBeside(world.record())) {
                        leaveUnseenPlace(world, attempt);
                    }
                }
                case WAITS -> {
                    acquire(world, attempt, Turn.AWAIT);
                    acquire(world, attempt, Turn.CONFIRM);
                    release(world, attempt, Optional.empty());
                    step("crash " + attempt, world, world.phase(attempt, Phase.OVER));
                }
                case HOLDS -> {
                    heartbeat(world, attempt);
                    release(world, attempt, Optional.empty());
                    if (world.special() < MOST_SPECIAL_STEPS) {
                        release(world, attempt, Optional.of(holder(1)));
                    }
                    step("crash " + attempt, world, world.phase(attempt, Phase.OVER));
                }
                case OVER -> lateLook(world, attempt);
            }
        }
        if (world.live()) {
            expire(world);
        }
        if (world.special() < MOST_SPECIAL_STEPS) {
            operate(world);
        }
    }

    private void acquire(World world, int attempt, Turn turn) {
        String label = turn + " " + attempt;
        Transition<AcquireResult> transition =
                rules.acquire(world.record(), request(world, attempt, turn), moment(world));
        AcquireResult result = transition.result();
        LeaseRecord next = transition.next().orElse(world.record());
        boolean isNewGrant = next.generation() > world.record().generation();
        seen.merge(turn + " " + result.getClass().getSimpleName(), 1L, Long::sum);
        World after = world.stored(next, world.live() || isNewGrant || isNowReserved(world.record(), next));
        if (result instanceof AcquireResult.Granted granted) {
            if (isNewGrant) {
                boolean isPromised = world.record().namesLease()
                        && world.record().reservedFor().isPresent();
                require(
                        !isPromised || world.record().reservedFor().equals(Optional.of(holder(attempt))),
                        label,
                        world,
                        "an operator has named another successor");
                int firstBehind = world.record().placeOf(id(attempt)).orElse(-1) + 1;
                boolean raises = TERMS[attempt] > world.record().term();
                List<LeaseRecord.Waiter> behind = raises
                        ? List.of()
                        : world.record()
                                .queue()
                                .subList(firstBehind, world.record().queue().size());
                if (!next.queue().equals(behind)) {
                    throw broken(label, world, "a takeover left the wrong waiters: " + next.queue());
                }
            }
            step(label, world, holding(after, attempt, granted.guard().token(), label));
        } else {
            boolean waits = next.placeOf(id(attempt)).isPresent();
            require(
                    turn == Turn.JOIN
                            || !world.live()
                            || transition.next().isEmpty()
                            || next.term() > world.record().term(),
                    label,
                    world,
                    "a look that brought nothing wrote the record: a holder's heartbeat would be refused");
            step(label, world, after.phase(attempt, waits ? Phase.WAITS : Phase.OVER));
        }
    }

    private static boolean isNowReserved(LeaseRecord before, LeaseRecord after) {
        return before.namesLease() && !after.namesLease() && after.reservedFor().isPresent();
    }

    private World holding(World after, int attempt, FencingToken token, String label) {
        Map<Integer, FencingToken> tokens = new HashMap<>(after.tokens());
        FencingToken first = tokens.putIfAbsent(attempt, token);
        if (first != null && !first.equals(token)) {
            throw broken(label, after, "one lease id has " + first + " and " + token);
        }
        return new World(
                        after.record(),
                        after.live(),
                        after.phases(),
                        Map.copyOf(tokens),
                        after.givenUp(),
                        after.special())
                .phase(attempt, Phase.HOLDS);
    }

    /** A request that was delayed until its attempt was given up. */
    private void lateLook(World world, int attempt) {
        if ((world.givenUp() & 1 << attempt) == 0) {
            return;
        }
        Transition<AcquireResult> transition =
                rules.acquire(world.record(), request(world, attempt, Turn.AWAIT), moment(world));
        require(transition.next().isEmpty(), "late AWAIT " + attempt, world, "a given-up attempt changed the record");
    }

    private void heartbeat(World world, int attempt) {
        LeaseGuard guard =
                new LeaseGuard(KEY, id(attempt), holder(attempt), world.tokens().get(attempt), TTL, Instant.EPOCH);
        Transition<HeartbeatResult> transition =
                rules.heartbeat(world.record(), new Heartbeat(guard, TERMS[attempt]), moment(world));
        LeaseRecord next = transition.next().orElse(world.record());
        boolean held = transition.result() instanceof HeartbeatResult.StillHeld;
        String label = "heartbeat " + attempt;
        require(!held || next.claim().isZero(), label, world, "a claim outlived its first heartbeat");
        step(label, world, world.stored(next, world.live()).phase(attempt, held ? Phase.HOLDS : Phase.OVER));
    }

    private void release(World world, int attempt, Optional<HolderId> successor) {
        String label = "release " + attempt + successor.map(to -> " to " + to).orElse("");
        LeaseRecord before = world.record();
        LeaseRecord next = rules.release(before, new ReleaseRequest(KEY, id(attempt), successor))
                .next()
                .orElse(before);
        boolean wasHeld = before.leaseId().equals(Optional.of(id(attempt)));
        if (wasHeld
                && successor.or(before::reservedFor).isEmpty()
                && !before.queue().isEmpty()) {
            seen.merge("handed on", 1L, Long::sum);
            LeaseId first = before.queue().get(0).leaseId();
            require(
                    next.leaseId().equals(Optional.of(first)),
                    label,
                    world,
                    "the first waiter was not granted the key");
            require(!next.claim().isZero(), label, world, "a waiter that may be gone was granted a whole ttl");
        }
        require(next.placeOf(id(attempt)).isEmpty(), label, world, "a waiter that left kept its place");
        boolean isGranted = next.generation() > before.generation();
        boolean isReserved = next.reservedFor().isPresent();
        boolean live = isGranted || (wasHeld && isReserved) || (!wasHeld && world.live());
        World after = world.stored(next, live).phase(attempt, Phase.OVER).givenUp(attempt);
        step(label, world, successor.isPresent() ? after.withSpecialStep() : after);
    }

    /** Who believes in a lease stops to do so before anybody may see its end. */
    private void expire(World world) {
        World after = world.stored(world.record(), false);
        Optional<LeaseId> held = world.record().leaseId();
        boolean believed = held.isPresent() && world.phases().get(attemptOf(held.get())) == Phase.HOLDS;
        step("expire", world, believed ? after.phase(attemptOf(held.get()), Phase.OVER) : after);
    }

    private void operate(World world) {
        rules.publishTerm(world.record(), 2)
                .next()
                .ifPresent(next -> step(
                        "publish term 2",
                        world,
                        world.stored(next, world.live()).withSpecialStep()));
        for (LeaseAdmin.Urgency urgency : LeaseAdmin.Urgency.values()) {
            for (Optional<HolderId> successor : List.of(Optional.<HolderId>empty(), Optional.of(holder(1)))) {
                rules.revoke(world.record(), new LeaseAdmin.RevokeOrder("o", "r", urgency, successor), Instant.EPOCH)
                        .next()
                        .ifPresent(next -> revoked(world, next, urgency));
            }
        }
    }

    private void revoked(World world, LeaseRecord next, LeaseAdmin.Urgency urgency) {
        int holder = attemptOf(world.record().leaseId().orElseThrow());
        boolean now = urgency == LeaseAdmin.Urgency.NOW;
        boolean isTaken = next.generation() > world.record().generation() || isNowReserved(world.record(), next);
        boolean live = now ? isTaken : world.live();
        World after = world.stored(next, live).withSpecialStep();
        // NOW waives the promise that the holder knows first, so the model ends its belief here
        boolean believed = now && world.phases().get(holder) == Phase.HOLDS;
        String label =
                "revoke " + urgency + next.reservedFor().map(to -> " for " + to).orElse("");
        step(label, world, believed ? after.phase(holder, Phase.OVER) : after);
    }

    /** Takes a step, also as somebody takes it who does not know that a waiter has just joined beside the record. */
    private void step(String label, World world, World next) {
        store(label, world, next);
        boolean isWritten = !next.record().equals(world.record());
        for (int attempt = 0; isWritten && attempt < ATTEMPTS; attempt++) {
            if (next.phases().get(attempt) == Phase.NEW
                    && TERMS[attempt] == world.record().term()
                    && rules.mayJoinBeside(world.record())) {
                store(
                        attempt + " joins beside the record, unseen by: " + label,
                        world,
                        next.stored(rules.withJoined(next.record(), joined(attempt)), next.live())
                                .phase(attempt, Phase.WAITS));
            }
        }
    }

    /** A record with a waiter that has joined beside the record of the key. */
    private static LeaseRecord joined(int attempt) {
        LeaseRecord.Waiter waiter =
                new LeaseRecord.Waiter(id(attempt), holder(attempt), TTL, Optional.empty(), "", Map.of());
        return LeaseRecord.neverUsed(KEY).toBuilder()
                .term(TERMS[attempt])
                .queue(List.of(waiter))
                .build();
    }

    /** A waiter joins beside the record, but the answer gets lost. It leaves and does not know of its place. */
    private void leaveUnseenPlace(World world, int attempt) {
        LeaseRecord left = rules.release(world.record(), new ReleaseRequest(KEY, id(attempt), Optional.empty()))
                .next()
                .orElse(world.record());
        store(
                attempt + " joins beside the record and leaves",
                world,
                world.stored(rules.withJoined(left, joined(attempt)), world.live())
                        .phase(attempt, Phase.OVER)
                        .givenUp(attempt));
    }

    private void store(String label, World world, World next) {
        check(label, world, next);
        // of the heartbeats only matters whether there was one
        LeaseRecord record = next.record();
        World kept = record.beat() > 1 ? next.stored(record.toBuilder().beat(1).build(), next.live()) : next;
        if (trails.putIfAbsent(kept, new Trail(world, label)) == null) {
            open.add(kept);
        }
    }

    private void check(String label, World world, World next) {
        LeaseRecord was = world.record();
        LeaseRecord is = next.record();
        require(is.term() >= was.term(), label, world, "the term fell");
        long grants = is.generation() - was.generation();
        require(grants == 0 || grants == 1, label, world, "the generation changed by " + grants);
        if (grants == 1) {
            int to = attemptOf(is.leaseId().orElseThrow());
            require((next.givenUp() & 1 << to) == 0, label, world, "granted to " + to + ", which was given up");
            require(TERMS[to] == is.term() && is.grantedTerm() == is.term(), label, world, "granted below the term");
            for (int other = 0; other < ATTEMPTS; other++) {
                boolean believes = other != to && next.phases().get(other) == Phase.HOLDS;
                require(!believes, label, world, "granted to " + to + " while " + other + " believes that it holds");
            }
        }
        boolean isTaken = is.namesLease() || is.reservedFor().isPresent();
        require(isTaken || is.queue().isEmpty(), label, world, "the key is free, and somebody waits");
        List<LeaseId> now = ids(is);
        require(now.stream().distinct().count() == now.size(), label, world, "a lease id is in the queue twice");
        require(is.leaseId().filter(now::contains).isEmpty(), label, world, "the holder is in the queue");
        require(
                now.stream().allMatch(id -> TERMS[attemptOf(id)] == is.term()),
                label,
                world,
                "who waits is below the term");
        List<LeaseId> stayed = ids(was);
        stayed.retainAll(now);
        require(now.subList(0, stayed.size()).equals(stayed), label, world, "the order of the queue changed");
    }

    private static List<LeaseId> ids(LeaseRecord record) {
        List<LeaseId> ids = new ArrayList<>();
        record.queue().forEach(waiter -> ids.add(waiter.leaseId()));
        return ids;
    }

    private void require(boolean holds, String label, World world, String otherwise) {
        if (!holds) {
            throw broken(label, world, otherwise);
        }
    }

    private AssertionError broken(String label, World world, String otherwise) {
        List<String> labels = new ArrayList<>(List.of(label));
        for (World at = world;
                !trails.get(at).before().equals(at);
                at = trails.get(at).before()) {
            labels.add(0, trails.get(at).step());
        }
        return new AssertionError(otherwise + " after\n  " + String.join("\n  ", labels));
    }
}
