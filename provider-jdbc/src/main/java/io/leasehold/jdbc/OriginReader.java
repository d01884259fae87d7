package io.leasehold.jdbc;

import io.leasehold.LeaseAdmin;
import io.leasehold.jdbc.ServerState.Seen;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Origin;
import io.leasehold.recordstore.RecordStore.Origin.Loss;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.spi.KeyNames;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Asks PostgreSQL, MariaDB or MySQL whether it has taken over from another server, or has restarted without its last commits. Thread-safe. */
@NullMarked
final class OriginReader {

    private static final String TIMELINE = "left(pg_walfile_name(pg_current_wal_lsn()), 8)";

    /** A server that has replayed no log was promoted before its start. Else a checkpoint follows on the new timeline, whose time has whole seconds. */
    private static final String PROMOTED_ON_POSTGRESQL =
            "case when pg_is_in_recovery() then null when pg_last_wal_replay_lsn() is null then "
                    + "cast(extract(epoch from pg_postmaster_start_time()) * 1000000 as bigint) else coalesce("
                    + "(select cast(extract(epoch from checkpoint_time) as bigint) * 1000000 + 1000000 from pg_control_checkpoint()"
                    + " where lpad(upper(to_hex(timeline_id)), 8, '0') = " + TIMELINE + "), {now}) end,"
                    + " case when not pg_is_in_recovery() then nullif(" + TIMELINE + ", '00000001') end";

    /** These servers show only that another one has written the note or, if there is none, the record of the cleanup. */
    private static final String PROMOTED_ON_MYSQL =
            "case when substring_index(coalesce(server, (select server from leasehold where name = ?)), '@', 1) + 0"
                    + " <> @@server_id then {now} end";

    private static final int TAKEOVER_COLUMN = RowReader.ADDED_COLUMN;
    private static final int TIMELINE_COLUMN = TAKEOVER_COLUMN + 1;

    /** A function is missing, forbidden or not supported, as on a managed service with its own kind of replication. */
    private static final String REFUSED = "42...|0A000|55000|XX000";

    private static final String NOTE = LeaseAdmin.SESSIONS + "life-0";

    private final boolean isMySql;
    private final Statements statements;
    private final ServerState state;
    private final RowReader reader;
    private volatile @Nullable Kept kept;

    /** An answer from before any call needed it. */
    private record Kept(Life life, Origin origin) {}

    OriginReader(Database database, Statements statements, ServerState state, RowReader reader) {
        this.isMySql = database == Database.MYSQL;
        this.statements = statements;
        this.state = state;
        this.reader = reader;
    }

    /**
     * Keeps the answer for a later call, unless it shows a loss. MariaDB and MySQL show one on a replica that accepts writes too, and that may take over
     * much later.
     */
    void keep(Life life, Origin origin) {
        if (origin.loss() != Loss.POSSIBLE) {
            kept = new Kept(life, origin);
        }
    }

    /** The answer that was kept for this life, with the server's present time. */
    Optional<Origin> keptFor(Life life) {
        return Optional.ofNullable(kept)
                .filter(early -> early.life().seenNanos() == life.seenNanos())
                .map(Kept::origin)
                .map(old -> new Origin(
                        old.loss(),
                        old.began(),
                        Math.max(old.now(), life.floor()),
                        old.timeline(),
                        old.whyNoGracePeriod(),
                        old.note()));
    }

    /** Reads the row of the note, with a time at which the server had taken over. PostgreSQL adds its timeline, unless that is the first. */
    Optional<Origin> read(SqlConnection connection, Life life) throws SQLException {
        String sql = RowReader.READ.replace(
                " from (", ", " + (isMySql ? PROMOTED_ON_MYSQL : PROMOTED_ON_POSTGRESQL) + " from (");
        Object[] names = isMySql
                ? new Object[] {KeyNames.of(LeaseAdmin.CLEANUP), KeyNames.of(NOTE)}
                : new Object[] {KeyNames.of(NOTE)};
        try (PreparedStatement read = statements.prepare(connection, sql, names);
                ResultSet row = read.executeQuery()) {
            row.next();
            state.heard(row);
            state.requireWritable(); // a standby keeps its name when it takes over, so its answer must not count
            return state.life().name().equals(life.name()) ? Optional.of(originIn(row, life)) : Optional.empty();
        } catch (SQLException e) {
            if (!SqlErrors.hasState(e, REFUSED)) {
                throw e;
            }
            var unused = reader.read(connection, NOTE); // throws if the server refuses more than that question
            return Optional.of(Origin.withoutGracePeriod("the server does not tell whether it has taken over: "
                    + SqlErrors.describe(e).lines().findFirst().orElse("")));
        }
    }

    private Origin originIn(ResultSet row, Life life) throws SQLException {
        long now = row.getLong(1);
        Optional<Seen> former = state.former();
        boolean hasLostCommits = former.filter(Seen::mayLoseCommits).isPresent() && life.start() > 0;
        Optional<Stored> note = reader.recordIn(NOTE, row);
        String timeline = isMySql ? null : row.getString(TIMELINE_COLUMN);
        if (timeline != null) {
            long began = Math.min(now, row.getLong(TAKEOVER_COLUMN));
            return new Origin(hasLostCommits ? Loss.POSSIBLE : Loss.UNKNOWN, began, now, timeline, "", note);
        }
        if (isMySql
                && (row.getObject(TAKEOVER_COLUMN) != null
                        || former.filter(seen -> !serverId(seen.life()).equals(serverId(life)))
                                .isPresent())) {
            return new Origin(Loss.POSSIBLE, now, now, "", "", note);
        }
        if (hasLostCommits) {
            return new Origin(Loss.POSSIBLE, life.start(), now, "", "", note);
        }
        if (note.isEmpty()) {
            return new Origin(Loss.UNKNOWN, 0, now); // there is no note to read
        }
        long began = isMySql ? now : life.start(); // MySQL may have taken over since its start
        return new Origin(Loss.UNKNOWN, began, now, "", "", note);
    }

    private static String serverId(Life life) {
        return life.id().split("@", 2)[0];
    }
}
