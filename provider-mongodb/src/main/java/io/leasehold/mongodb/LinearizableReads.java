package io.leasehold.mongodb;

import com.mongodb.MongoException;
import com.mongodb.connection.ServerDescription;
import com.mongodb.connection.ServerType;
import io.leasehold.LeaseClock;
import io.leasehold.mongodb.Commands.Driver;
import io.leasehold.recordstore.spi.ReconnectingClient;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.bson.Document;

/**
 * Reads what no failover can take back and no newer primary has overwritten. Thread-safe.
 *
 * <p>For such a read, the primary logs an empty write and waits until a majority has it on disk. Secondaries flush their journals at once, but the primary
 * only every 100 ms. So if the secondaries alone are no majority, this class asks the primary to flush. That affects only how long a read takes.
 */
final class LinearizableReads {

    private static final Duration FIRST_PAUSE = Duration.ofMillis(1);
    private static final Duration JOURNAL_INTERVAL = Duration.ofMillis(100);
    private static final int MOST_FLUSHES = 6;

    private final Commands commands;
    private final Concerns concerns;
    private Optional<ReconnectingClient<Driver>.Call<Document>> flush = Optional.empty();
    private boolean mayFlush = true;

    LinearizableReads(Commands commands, Concerns concerns) {
        this.commands = commands;
        this.concerns = concerns;
    }

    /** Adds the read concern to a {@code find} command, and blocks for its documents. */
    List<Document> find(Document find, Duration timeout) throws InterruptedException {
        Deadline deadline = new Deadline(commands.awaitPrimary(timeout), LeaseClock.system());
        List<ServerDescription> servers = commands.cluster().getServerDescriptions();
        ReconnectingClient<Driver>.Call<Document> answer = commands.start(concerns.read(find), deadline.left());
        try {
            if (needsJournalOfPrimary(servers)) {
                flushUntil(answer, deadline);
            }
            return Commands.documents(concerns.checked(find, Commands.await(answer, false)));
        } catch (MongoException e) {
            throw MongoErrors.isDenied(e) ? MongoErrors.denied(e) : e;
        } finally {
            answer.cancel();
        }
    }

    private static boolean needsJournalOfPrimary(List<ServerDescription> servers) {
        long secondaries = servers.stream()
                .filter(server -> server.getType() == ServerType.REPLICA_SET_SECONDARY)
                .count();
        return servers.stream()
                .filter(server -> server.getType() == ServerType.REPLICA_SET_PRIMARY)
                .anyMatch(primary -> 2 * secondaries
                        <= primary.getHosts().size()
                                + primary.getPassives().size()
                                + primary.getArbiters().size());
    }

    /** A flush can overtake the read, so it is repeated. */
    private void flushUntil(ReconnectingClient<Driver>.Call<Document> answer, Deadline deadline)
            throws InterruptedException {
        Backoff pauses = Backoff.withoutJitter(FIRST_PAUSE, JOURNAL_INTERVAL);
        for (int i = 0;
                i < MOST_FLUSHES
                        && !answer.endsWithin(deadline.atMost(pauses.next()).left())
                        && !deadline.isOver();
                i++) {
            startFlush(deadline.left());
        }
    }

    /** Sends a journaled write that matches no document. One at a time serves all readers. */
    private synchronized void startFlush(Duration timeout) throws InterruptedException {
        if (flush.isPresent()) {
            if (!flush.get().endsWithin(Duration.ZERO)) {
                return;
            }
            try {
                Commands.await(flush.get(), false);
            } catch (RuntimeException e) {
                mayFlush = !MongoErrors.isDenied(e); // a user who may only read
            }
            flush = Optional.empty();
        }
        if (mayFlush) {
            Document nothing = new Document("q", new Document(LeaseDocument.KEY, new Document("$in", List.of())))
                    .append("limit", 1);
            flush = Optional.of(commands.start(
                    commands.command("delete")
                            .append("deletes", List.of(nothing))
                            .append("writeConcern", new Document("w", 1).append("j", true)),
                    timeout));
        }
    }
}
