package io.leasehold.etcd;

import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the member that gets all requests, and owns the client that reaches it. Thread-safe; no method blocks.
 *
 * <p>When a request fails or is overdue, the member gets a probe. If that fails or is overdue too, every member gets one over a new connection, in
 * rounds with growing pauses. The first connection that answers gets the requests from then on. So the client leaves a member only for one that
 * does better, and no time limit takes a slow cluster for a dead one.
 *
 * <p>The connections are new because a proxy may have forgotten the old one, and because gRPC pauses up to two minutes before it connects again.
 */
@SuppressWarnings("ReferenceEquality") // why: it asks for the same object
final class Members implements AutoCloseable {

    /** Between two rounds, so that a cluster that is away costs no busy loop (rule 12.2). */
    static final Duration LONGEST_PAUSE = Duration.ofSeconds(2);

    private static final Duration FIRST_PAUSE = Duration.ofMillis(50);
    private static final Duration LEAST_PATIENCE = Duration.ofMillis(500);
    private static final Duration MOST_PATIENCE = Duration.ofSeconds(5);

    /** A probe goes on after the request that caused it, so that requests with short timeouts find a member, too. */
    private static final Duration SHORTEST_PROBE = Duration.ofSeconds(5);

    /** A member gets no other probe meanwhile, and the connection of this one may be dead. */
    private static final Duration LONGEST_PROBE = Duration.ofSeconds(30);

    private static final Logger LOG = LoggerFactory.getLogger(Members.class);

    private final List<String> targets;
    private final Function<String, EtcdClient> opener;
    private final BiFunction<EtcdClient, Duration, CompletableFuture<?>> probe;
    private volatile EtcdClient current;
    private volatile Duration patience = LEAST_PATIENCE;

    /** Completes when a member answers again. It is done while there is no doubt. */
    private volatile CompletableFuture<Void> answering = CompletableFuture.completedFuture(null);

    /** Of a probe, since the doubt began. */
    private volatile @Nullable Throwable lastFailure;

    // guarded by this
    private final Map<String, EtcdClient> candidates = new HashMap<>();
    private final Set<String> withBadSetup = new HashSet<>();
    private boolean isCurrentProbed;
    private boolean isFirstProbe;
    private Deadline nextRound = after(Duration.ZERO);
    private final Backoff rounds = Backoff.withJitter(FIRST_PAUSE, LONGEST_PAUSE);
    private Duration pause = FIRST_PAUSE;
    private boolean isClosed;

    /**
     * Begins with a random member, so that many clients spread over the cluster.
     *
     * @param probe sends a request with a timeout that only a member with a leader answers
     */
    Members(
            List<String> targets,
            Function<String, EtcdClient> opener,
            BiFunction<EtcdClient, Duration, CompletableFuture<?>> probe) {
        this.targets = List.copyOf(targets);
        this.opener = opener;
        this.probe = probe;
        this.current = opener.apply(targets.get(ThreadLocalRandom.current().nextInt(targets.size())));
    }

    /** The network takes real time, whatever clock the leases have. */
    static Deadline after(Duration time) {
        return new Deadline(Durations.max(Duration.ZERO, time), LeaseClock.system());
    }

    EtcdClient current() {
        return current;
    }

    /** After how long a request is overdue: twice as long as the last answer took, within limits. */
    Duration patience() {
        return patience;
    }

    /** A request over that client was answered after so much time. */
    void answered(EtcdClient client, Duration took) {
        patience = Durations.min(MOST_PATIENCE, Durations.max(LEAST_PATIENCE, took.multipliedBy(2)));
        if (!answering.isDone() && client == current) {
            choose(client);
        }
    }

    /**
     * A request over that client has failed or is overdue. Whoever goes on waiting calls this again after {@link #untilNextRound}.
     *
     * @param timeout of that request
     * @return completes when {@link #current} has answered
     */
    CompletableFuture<Void> doubt(EtcdClient client, Duration timeout) {
        List<EtcdClient> toProbe = new ArrayList<>();
        CompletableFuture<Void> result;
        synchronized (this) {
            if (isClosed || client != current) {
                return CompletableFuture.completedFuture(null);
            }
            if (answering.isDone()) {
                answering = new CompletableFuture<>();
                nextRound = after(patience);
                rounds.reset();
                pause = rounds.next();
                isFirstProbe = true;
                lastFailure = null;
                withBadSetup.clear();
                addCurrent(toProbe);
            } else if (nextRound.isOver()) {
                nextRound = after(pause);
                pause = rounds.next();
                isFirstProbe = false;
                addCurrent(toProbe);
                addCandidates(toProbe);
            }
            result = answering;
        }
        toProbe.forEach(next -> probe(next, Durations.min(LONGEST_PROBE, Durations.max(SHORTEST_PROBE, timeout))));
        return result;
    }

    /** Why no member is answering; empty if the probes only hang. */
    Optional<Throwable> lastFailure() {
        return Optional.ofNullable(lastFailure);
    }

    /** Whether the last probe of each member has failed for its name or a certificate. */
    synchronized boolean allHaveBadSetup() {
        return withBadSetup.containsAll(targets);
    }

    synchronized Duration untilNextRound() {
        return Durations.max(FIRST_PAUSE, Durations.min(pause, nextRound.left()));
    }

    private void addCurrent(List<EtcdClient> toProbe) {
        if (!isCurrentProbed) {
            isCurrentProbed = true;
            toProbe.add(current);
        }
    }

    private void addCandidates(List<EtcdClient> toProbe) {
        for (String target : targets) {
            if (!candidates.containsKey(target)) {
                EtcdClient candidate = opener.apply(target);
                candidates.put(target, candidate);
                toProbe.add(candidate);
            }
        }
    }

    /** A refusal such as a wrong password is an answer: the request that is repeated reports it. */
    private void probe(EtcdClient client, Duration timeout) {
        CompletableFuture<?> unused = probe.apply(client, timeout).whenComplete((answer, failure) -> {
            boolean isFirst = probeEnded(client);
            if (failure == null || !EtcdErrors.mayPass(failure)) {
                choose(client);
                return;
            }
            lastFailure = failure;
            if (isFirst) {
                CompletableFuture<Void> unusedToo = doubt(client, timeout);
            } else {
                noteSetup(client, EtcdErrors.isBadSetup(failure));
                drop(client);
            }
        });
    }

    /** Returns whether the others have not been asked yet. Then their first round is due now. */
    private synchronized boolean probeEnded(EtcdClient client) {
        if (client != current) {
            return false;
        }
        isCurrentProbed = false;
        if (!isFirstProbe || answering.isDone()) {
            return false;
        }
        nextRound = after(Duration.ZERO);
        return true;
    }

    private synchronized void noteSetup(EtcdClient probed, boolean isBad) {
        candidates.forEach((target, candidate) -> {
            if (candidate == probed && isBad) {
                withBadSetup.add(target);
            } else if (candidate == probed) {
                withBadSetup.remove(target);
            }
        });
    }

    private void drop(EtcdClient candidate) {
        synchronized (this) {
            if (!candidates.values().remove(candidate)) {
                return;
            }
        }
        candidate.close();
    }

    private void choose(EtcdClient winner) {
        List<EtcdClient> losers;
        synchronized (this) {
            if (isClosed || (winner != current && !candidates.values().remove(winner))) {
                return;
            }
            losers = new ArrayList<>(candidates.values());
            candidates.clear();
            if (winner != current) {
                LOG.debug("a new connection to etcd has answered first, and gets the requests from now on");
                losers.add(current);
                current = winner;
                isCurrentProbed = false;
            }
            answering.complete(null);
        }
        if (!losers.isEmpty()) { // why another thread: this may be a callback of one of them
            DaemonThreads.start("leasehold-etcd-close", () -> losers.forEach(EtcdClient::close));
        }
    }

    /** Ends every connection. Repeatable. */
    @Override
    public void close() {
        List<EtcdClient> all;
        synchronized (this) {
            isClosed = true;
            all = new ArrayList<>(candidates.values());
            all.add(current);
            candidates.clear();
            answering.complete(null);
        }
        all.forEach(EtcdClient::close);
    }
}
