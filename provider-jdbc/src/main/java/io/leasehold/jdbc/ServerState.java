package io.leasehold.jdbc;

import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.spi.ServerLife;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Keeps what each read tells about the server, and decides from it whether a write may be sent. Thread-safe. */
final class ServerState {

    private static final long MAX_LEAD_MICROS = 1_100_000;

    private final Database database;
    private final Connector connector;
    private final ServerLife server;
    private volatile Consumer<CommitLoss> onLoss = loss -> {};
    private final AtomicBoolean isReadOnly = new AtomicBoolean();
    private volatile boolean waitsForStandby;
    private volatile Runnable onNewLife = () -> {};
    private final Set<String> metLives = new HashSet<>();
    private @Nullable Seen present;
    private @Nullable Seen former;
    private volatile Contact contact = new Contact(-1, 0);

    /**
     * Since when this store has reached the server without a break. It stands in for the start, which H2 does not tell.
     *
     * @param breaks see {@link Connector#breaks}
     * @param micros the server's time
     */
    private record Contact(long breaks, long micros) {}

    /** A life of the server, with its settings as this store saw them last. */
    record Seen(Life life, boolean mayLoseCommits) {}

    ServerState(Database database, Connector connector, ServerLife server) {
        this.database = database;
        this.connector = connector;
        this.server = server;
    }

    void onLoss(Consumer<CommitLoss> listener) {
        onLoss = listener;
    }

    void onNewLife(Runnable listener) {
        onNewLife = listener;
    }

    /** Takes the answer to {@link RowReader#READ}. */
    void heard(ResultSet row) throws SQLException {
        CommitLoss loss = new CommitLoss(row.getString(8), row.getString(11));
        if (noteLife(row, loss)) {
            onNewLife.run();
        }
        if (hasLostContact()) {
            contact = new Contact(connector.breaks(), row.getLong(1));
        }
        onLoss.accept(loss);
        isReadOnly.set(row.getBoolean(9));
        waitsForStandby = row.getBoolean(10);
    }

    /** Returns whether another life has answered before, and this one never has. */
    private synchronized boolean noteLife(ResultSet row, CommitLoss loss) throws SQLException {
        server.tells(row.getString(2), row.getLong(1), row.getLong(7));
        Seen before = present;
        Life life = server.now();
        present = new Seen(life, loss.isPossible());
        if (before == null
                || (before.life().id().equals(life.id()) && before.life().start() == life.start())) {
            return false;
        }
        former = before;
        metLives.add(before.life().name());
        return metLives.add(life.name());
    }

    /** The life before the present one, if this store has known one. */
    synchronized Optional<Seen> former() {
        return Optional.ofNullable(former);
    }

    /** Whether the server that has answered last accepts writes, and keeps each commit in a power cut. */
    synchronized boolean isDurablePrimary() {
        return present != null && !present.mayLoseCommits() && !isReadOnly.get();
    }

    boolean waitsForStandby() {
        return waitsForStandby;
    }

    Life life() {
        Life life = server.now();
        return database == Database.H2 ? new Life(life.id(), life.floor(), life.seenNanos(), contact.micros()) : life;
    }

    void requireWritable() throws SQLException {
        if (isReadOnly.getAndSet(false)) {
            String why = database == Database.MYSQL ? "read_only is on" : "a standby has answered a read";
            throw new SQLException("the server is read-only (" + why + "); leases need the primary", "25006");
        }
    }

    /** Names the server and its start, which a grant has as its condition. Empty if the grant was decided before this client knew of the server's start. */
    Optional<String> epochFor(LeaseRecord grant) throws SQLException {
        long start = server.now().start(); // first: if it changes now, the server refuses
        if (hasLostContact() || (grant.namesLease() && grant.generation() < life().start())) {
            return Optional.empty();
        }
        requireNotAheadOfClock(grant);
        return Optional.of(grant.incarnation() + " " + start);
    }

    /**
     * A jump can put a token up to a second ahead of the server's clock. The grant waits for the clock, so that the next start is above its token.
     * Tokens that are further ahead come from elsewhere.
     */
    private void requireNotAheadOfClock(LeaseRecord grant) throws SQLException {
        Life life = server.now();
        long lead = grant.generation() - life.floor();
        if (life.start() > 0 && lead > 0 && lead <= MAX_LEAD_MICROS) {
            throw new SQLException("the next token is still ahead of the server's clock", "40001"); // so it is repeated
        }
    }

    private boolean hasLostContact() {
        return database == Database.H2 && contact.breaks() != connector.breaks();
    }
}
