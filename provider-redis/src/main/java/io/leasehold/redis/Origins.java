package io.leasehold.redis;

import io.leasehold.LeaseClock;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Origin;
import io.leasehold.recordstore.RecordStore.Origin.Loss;
import io.leasehold.redis.ServerSettings.Facts;
import io.leasehold.spi.Deadline;
import io.lettuce.core.ClientListArgs;
import io.lettuce.core.api.StatefulRedisConnection;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds out from {@code INFO} how the epoch of each server began: with a takeover, a restart, or a start that may be the first. Thread-safe. */
@NullMarked
final class Origins {

    /** Within this time, a running client has found a server that is back, and has left the note. */
    private static final Duration FOR_RUNNING_CLIENTS = Duration.ofMillis(700);

    private static final Pattern AGE = Pattern.compile(" age=(\\d+)");
    private static final String ID = "master_replid";

    private final LeaseClock clock;
    private final Map<Server, Heard> last = new ConcurrentHashMap<>();
    private volatile Runnable onNewLife = () -> {};

    /** {@code lossNanos} is when this client first heard this process, if it has known an earlier one whose last writes may be gone. */
    private record Heard(Facts facts, long atNanos, OptionalLong lossNanos) {}

    Origins(LeaseClock clock) {
        this.clock = clock;
    }

    /** The listener is set after the opening. So a server that is heard of for the first time has taken over slots of a cluster. */
    void onNewLife(Runnable listener) {
        onNewLife = listener;
    }

    void suspectNewLife() {
        onNewLife.run();
    }

    void learn(Server server, Facts facts) {
        Heard before;
        synchronized (this) {
            before = last.get(server);
            last.put(server, new Heard(facts, clock.nanoTime(), lossNanos(before, facts)));
        }
        if (before == null || !before.facts().field(ID).equals(facts.field(ID))) {
            suspectNewLife();
        }
    }

    private OptionalLong lossNanos(@Nullable Heard before, Facts facts) {
        if (before == null) {
            return OptionalLong.empty();
        } else if (before.facts().field("run_id").equals(facts.field("run_id"))) {
            return before.lossNanos();
        }
        boolean mayHaveLost = mayLoseWrites(before.facts()) || mayLoseWrites(facts);
        return mayHaveLost ? OptionalLong.of(clock.nanoTime()) : OptionalLong.empty();
    }

    private static boolean mayLoseWrites(Facts facts) {
        return facts.lossWithPower().isPresent();
    }

    /** Blocks for a moment if a server has only just started. A new client cannot tell whether that was a restart, but a running one can. */
    void awaitRunningClients() throws InterruptedException {
        if (last.values().stream().map(Heard::facts).anyMatch(Origins::mayJustHaveLostWrites)) {
            TimeUnit.NANOSECONDS.sleep(FOR_RUNNING_CLIENTS.toNanos());
        }
    }

    private static boolean mayJustHaveLostWrites(Facts facts) {
        return !facts.field(ID).isEmpty() && uptimeSeconds(facts) == 0 && mayLoseWrites(facts) && !wasReplica(facts);
    }

    /** At least. The server subtracts two times in whole seconds. */
    private static long uptimeSeconds(Facts facts) {
        String told = facts.field("uptime_in_seconds");
        return told.isEmpty() ? 0 : Math.max(0, Long.parseLong(told) - 1);
    }

    private static boolean wasReplica(Facts facts) {
        return !facts.field("master_replid2").matches("0*");
    }

    /** Usually needs no request, because each connection asks for the facts. Empty if another server answers. */
    Optional<Origin> of(Server server, Life life, Deadline deadline) throws InterruptedException, Failure {
        if (life.id().isEmpty()) {
            return Optional.of(
                    Origin.withoutGracePeriod("the server refuses INFO in scripts, so a failover goes unnoticed"));
        } else if (!server.hasToldId()) {
            return Optional.empty();
        }
        Heard heard = last.get(server);
        // a replica has the id of its master, and gets its own when it takes over
        if (heard == null || !heard.facts().field(ID).equals(life.id())) {
            learn(server, Failure.await(deadline, Facts.of(server.connection(deadline), true)));
            heard = Objects.requireNonNull(last.get(server));
        }
        Facts facts = heard.facts();
        if (facts.field(ID).isEmpty()) {
            return Optional.of(Origin.withoutGracePeriod(
                    "the server refuses INFO, so it does not tell whether it has taken over"));
        } else if (!facts.field(ID).equals(life.id())) {
            return Optional.empty();
        }
        long now = life.floor();
        if (wasReplica(facts)) {
            long age = TimeUnit.SECONDS.toMicros(secondsWithReplicas(server.connection(deadline), deadline));
            return Optional.of(new Origin(Loss.POSSIBLE, now - age, now));
        }
        if (heard.lossNanos()
                .isPresent()) { // not its uptime: it may have run beside the former one, as in a rolling update
            return Optional.of(new Origin(
                    Loss.POSSIBLE, now - microsSince(heard.lossNanos().getAsLong()), now));
        }
        long began = now - TimeUnit.SECONDS.toMicros(uptimeSeconds(facts)) - microsSince(heard.atNanos());
        return Optional.of(new Origin(Loss.UNKNOWN, began, now));
    }

    /** At least, because our clock may be fast. */
    private long microsSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMicros(clock.nanoTime() - nanos) * 7 / 8;
    }

    /** A server does not tell when it took over. But it then closes the connections of its own replicas, so none of them is older. */
    private static long secondsWithReplicas(StatefulRedisConnection<String, byte[]> connection, Deadline deadline)
            throws InterruptedException, Failure {
        CompletableFuture<String> list = connection
                .async()
                .clientList(ClientListArgs.Builder.typeReplica())
                .toCompletableFuture();
        return AGE.matcher(Failure.await(deadline, Facts.unlessRefused(list, "")))
                .results()
                .mapToLong(age -> Long.parseLong(age.group(1)) - 1)
                .reduce(0, Math::max);
    }
}
