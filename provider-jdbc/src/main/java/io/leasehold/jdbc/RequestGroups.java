package io.leasehold.jdbc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.spi.RequestRunner;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.Deadline;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Lets requests that would wait for a connection anyway share one statement (group commit). Thread-safe.
 *
 * <ol>
 *   <li>While there is a connection for each request, it goes alone. A further one joins the group of its kind, which leaves when it gets a connection.
 *       Groups of releases and heartbeats get one first.
 *   <li>If the server has surely not applied a group, each member goes alone. So an error reaches only the caller whose row has caused it.
 *   <li>A member whose row was locked joins another group after a pause. So it keeps no connection busy.
 *   <li>A group without an answer is never sent again. Each member learns that as it would alone.
 * </ol>
 */
final class RequestGroups {

    /** The client may admit so many calls for each connection. */
    static final int CALLS_PER_CONNECTION = 16;

    private static final int MAX_KEYS = 64;

    /** All groups of heartbeats go under this name, which no key has. So while one is unanswered, the next is a second try, and avoids silent connections. */
    private static final String OF_HEARTBEATS = "";

    private final RequestRunner<SqlConnection> requests;
    private final int mostAlone;
    private final AtomicInteger underWay = new AtomicInteger();

    /** The groups that wait for a connection and take members. */
    @GuardedBy("this")
    private final Map<Lane, Group<?, ?>> open = new HashMap<>();

    /** Sends one statement for many items. Items can share it if their kinds are equal. */
    interface Kind<I, A> {

        /** Returns an answer for each item, in their order. */
        List<Answer<A>> send(SqlConnection connection, List<I> items) throws SQLException;
    }

    /** Runs on the thread of the member's caller, so that a record which cannot be decoded fails only that call. Empty if the member has to go alone. */
    interface Answer<A> extends Supplier<Optional<A>> {}

    /** What a request does to its rows. */
    enum Purpose {
        READ,
        WRITE,
        RELEASE,
        HEARTBEAT
    }

    /** What a request adds to a group. */
    record Part<I, A>(Kind<I, A> kind, Purpose purpose, Collection<String> keys, I item) {}

    /** Sends a request by itself. */
    interface Alone<A> {
        A send(Duration timeout) throws Exception;
    }

    /** An {@link Answer} throws this if the statement has skipped its row. */
    static final class RowLocked extends RuntimeException {
        private static final long serialVersionUID = 1L;

        RowLocked(String key) {
            super("another transaction has locked the row of '" + key + "'", null, false, false);
        }
    }

    private record Lane(Kind<?, ?> kind, Purpose purpose) {}

    /** Sends up to so many requests at a time alone. */
    RequestGroups(RequestRunner<SqlConnection> requests, int mostAlone) {
        this.requests = requests;
        this.mostAlone = mostAlone;
    }

    /**
     * Blocks for the answer, and throws as {@link RequestRunner#send} does.
     *
     * @param part is asked only if all connections are needed; empty if the request cannot be grouped
     */
    <I, A> A send(Duration timeout, Supplier<Optional<Part<I, A>>> part, Alone<A> alone) throws Exception {
        try {
            return underWay.incrementAndGet() <= mostAlone
                    ? alone.send(timeout)
                    : sendUntilUnlocked(new Deadline(timeout, LeaseClock.system()), part, alone);
        } catch (RowLocked e) {
            throw new LeaseUnavailableException("the database refuses a request: " + e.getMessage(), e);
        } finally {
            underWay.decrementAndGet();
        }
    }

    private <I, A> A sendUntilUnlocked(Deadline deadline, Supplier<Optional<Part<I, A>>> part, Alone<A> alone)
            throws Exception {
        try {
            return sendOnce(deadline, part.get(), alone);
        } catch (RowLocked first) {
            return Backoff.ofRequest()
                    .retry(first, deadline, RowLocked.class::isInstance, () -> sendOnce(deadline, part.get(), alone));
        }
    }

    private <I, A> A sendOnce(Deadline deadline, Optional<Part<I, A>> part, Alone<A> alone) throws Exception {
        // the runner sends nothing for a caller that is interrupted or has no time
        boolean mayJoin = !Thread.currentThread().isInterrupted() && !deadline.isOver();
        Optional<A> answer = mayJoin && part.isPresent() ? sendInGroup(part.get(), deadline) : Optional.empty();
        return answer.isPresent() ? answer.get() : alone.send(deadline.left());
    }

    @SuppressWarnings("unchecked") // a group has the types of its kind
    private <I, A> Optional<A> sendInGroup(Part<I, A> part, Deadline deadline) throws Exception {
        if (part.keys().size() > MAX_KEYS) {
            return Optional.empty();
        }
        Lane lane = new Lane(part.kind(), part.purpose());
        Member<I, A> member = new Member<>(part, new CompletableFuture<>());
        Duration timeout = deadline.left();
        Group<I, A> group;
        boolean isNew = false;
        synchronized (this) {
            group = (Group<I, A>) open.get(lane);
            if (group == null || !group.hasRoomFor(part, timeout)) {
                group = new Group<>(lane, part.kind(), timeout);
                open.put(lane, group);
                isNew = true;
            }
            group.add(member);
        }
        if (isNew) {
            group.start();
        }
        return await(member, group, deadline);
    }

    private <I, A> Optional<A> await(Member<I, A> member, Group<I, A> group, Deadline deadline) throws Exception {
        try {
            return member.answer()
                    .get(deadline.left().toNanos(), TimeUnit.NANOSECONDS)
                    .get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof Exception cause ? cause : e;
        } catch (TimeoutException e) {
            String within = " within " + Durations.rounded(deadline.timeout());
            throw group.withdraw(member)
                    ? new LeaseUnavailableException("no connection to the server was ready" + within)
                    : new TimeoutException("no answer" + within);
        } catch (InterruptedException e) {
            boolean unused = group.withdraw(member);
            throw e;
        }
    }

    private record Member<I, A>(Part<I, A> part, CompletableFuture<Answer<A>> answer) {}

    /** The monitor of the groups guards it. */
    private final class Group<I, A> {
        private final Lane lane;
        private final Kind<I, A> kind;

        /** At least that of each member, so the statement is not aborted while one waits. It is rounded up, so that the usual timeouts fit. */
        private final Duration timeout;

        private final List<Member<I, A>> waiting = new ArrayList<>();
        private final List<String> keys = new ArrayList<>();

        Group(Lane lane, Kind<I, A> kind, Duration ofFirst) {
            this.lane = lane;
            this.kind = kind;
            this.timeout = ofFirst.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
        }

        /** A statement can change a row only once. */
        boolean hasRoomFor(Part<I, A> part, Duration ofPart) {
            return keys.size() + part.keys().size() <= MAX_KEYS
                    && ofPart.compareTo(timeout) <= 0
                    && (lane.purpose() == Purpose.READ || Collections.disjoint(keys, part.keys()));
        }

        void add(Member<I, A> member) {
            waiting.add(member);
            keys.addAll(member.part().keys());
        }

        /** Returns whether the member's request is never sent. */
        boolean withdraw(Member<I, A> member) {
            synchronized (RequestGroups.this) {
                return waiting.remove(member);
            }
        }

        void start() {
            Runnable unlessSent = () -> letGoAlone(takeMembers());
            try {
                switch (lane.purpose()) {
                    case READ, WRITE -> requests.sendInBackground(timeout, this::send, unlessSent);
                    case RELEASE -> requests.sendFirstInBackground(timeout, this::send, unlessSent);
                    case HEARTBEAT ->
                        requests.sendHeartbeatInBackground(OF_HEARTBEATS, timeout, this::send, unlessSent);
                }
            } catch (IllegalStateException closed) {
                unlessSent.run();
            }
        }

        /** From now on, no member comes or goes. */
        private List<Member<I, A>> takeMembers() {
            synchronized (RequestGroups.this) {
                open.remove(lane, this);
                List<Member<I, A>> members = List.copyOf(waiting);
                waiting.clear();
                return members;
            }
        }

        private boolean send(SqlConnection connection, Duration timeForDriver) throws SQLException {
            List<Member<I, A>> members = takeMembers();
            if (members.isEmpty()) {
                return false;
            }
            try {
                List<Answer<A>> answers = connection.run(timeForDriver, () -> answersTo(members, connection));
                for (int i = 0; i < answers.size(); i++) {
                    members.get(i).answer().complete(answers.get(i));
                }
                return true;
            } catch (LeaseUnavailableException refused) {
                letGoAlone(members);
                throw refused;
            } catch (SQLException | RuntimeException | Error e) {
                members.forEach(member -> member.answer().completeExceptionally(e));
                throw e;
            }
        }

        private List<Answer<A>> answersTo(List<Member<I, A>> members, SqlConnection connection) throws SQLException {
            try {
                return kind.send(
                        connection,
                        members.stream().map(each -> each.part().item()).toList());
            } catch (SQLException e) {
                if (!SqlErrors.isObjection(e)) {
                    throw e;
                }
                return Collections.nCopies(members.size(), Optional::empty);
            }
        }

        private void letGoAlone(List<Member<I, A>> members) {
            members.forEach(member -> member.answer().complete(Optional::empty));
        }
    }
}
