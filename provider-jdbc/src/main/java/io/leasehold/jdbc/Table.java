package io.leasehold.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.text.SharedPhrases;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Locale;
import java.util.Objects;
import java.util.StringJoiner;

/**
 * The table of the records.
 *
 * @param database has the table
 * @param name perhaps with a schema; also the channel of notifications
 * @param quoted the name as statements need it
 * @param tellsStart whether the server knows the expression for its start
 */
record Table(Database database, String name, String quoted, boolean tellsStart) {

    static final String NAME = "leasehold";

    /** A syntax error, or something is missing, closed to this user or not supported. */
    private static final String NOT_THERE = "42...|0A000|90096";

    /** Creates the table if it is missing. Looks first: who may not create tables may not always ask for it "if not exists" either. */
    static Table require(Connection connection, String name) throws SQLException {
        Database database = Database.named(connection.getMetaData().getDatabaseProductName());
        try (Statement statement = connection.createStatement()) {
            boolean tellsStart = works(statement, database.onPrimary("select " + database.start));
            Table table = new Table(database, name, quoted(name, statement, connection.getMetaData()), tellsStart);
            if (!works(statement, table.look())) {
                table.create(statement);
            }
            return table;
        }
    }

    /** Quotes only what the database takes for something else, such as {@code lock}, in the case that it gives to other names. */
    private static String quoted(String name, Statement statement, DatabaseMetaData rules) throws SQLException {
        StringJoiner quoted = new StringJoiner(".");
        for (String part : name.split("\\.", -1)) {
            if (part.equals(NAME) || works(statement, "select 1 from (select 1 as one) " + part + " where 1 = 0")) {
                quoted.add(part);
            } else {
                String folded = rules.storesLowerCaseIdentifiers() ? part.toLowerCase(Locale.ROOT) : part;
                folded = rules.storesUpperCaseIdentifiers() ? part.toUpperCase(Locale.ROOT) : folded;
                quoted.add(rules.getIdentifierQuoteString()
                        + (part.contains("-") ? part : folded)
                        + rules.getIdentifierQuoteString());
            }
        }
        return quoted.toString();
    }

    private static boolean works(Statement statement, String sql) throws SQLException {
        try {
            statement.execute(sql);
            return true;
        } catch (SQLException e) {
            if (!SqlErrors.hasState(e, NOT_THERE)) {
                throw e;
            }
            return false;
        }
    }

    private String look() {
        return database.onPrimary(sql("select version, record, name, written, server from leasehold where name = ''"));
    }

    private void create(Statement statement) throws SQLException {
        String refusal = "";
        try {
            statement.execute(script());
        } catch (SQLException e) { // perhaps because another client was faster
            refusal = "; it cannot be created: " + e.getMessage();
        }
        try {
            statement.execute(look());
        } catch (SQLException e) {
            if (!SqlErrors.hasState(e, NOT_THERE)) {
                throw e;
            }
            throw new UnsafeBackendException(
                    "table " + name,
                    SharedPhrases.UNUSABLE_TABLE + ": " + e.getMessage() + refusal,
                    "the permission to select, insert, update and delete in the table that this creates:\n" + script());
        }
    }

    /** Tells this table from one of the same name in another schema of PostgreSQL, whose notifications come on the same channel. */
    String scope(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("select nspname from pg_namespace, pg_class"
                        + " where pg_namespace.oid = relnamespace and pg_class.oid = cast('" + quoted
                        + "' as regclass)")) {
            row.next();
            return Integer.toHexString(row.getString(1).hashCode());
        }
    }

    /** Whether the column of the records keeps each character as it is. Other character sets refuse or replace some. */
    boolean holdsUnicode(Connection connection) throws SQLException {
        if (database == Database.H2) {
            return true;
        }
        String query = database == Database.MYSQL
                ? sql("select charset(max(record)) from leasehold where name = ''{commits}")
                : "select current_setting('server_encoding')";
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getString(1).matches("utf8mb4|binary|UTF8|SQL_ASCII"); // the last one converts nothing
        }
    }

    /** The statement that creates the table. Each database has a file of its own. */
    String script() {
        String file = database.name().toLowerCase(Locale.ROOT) + ".sql";
        try (InputStream script = Table.class.getResourceAsStream(file)) {
            return sql(new String(Objects.requireNonNull(script).readAllBytes(), UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Completes a statement. */
    String sql(String statement) {
        return statement
                .replace("{now}", database.now)
                .replace("{server}", database.server)
                .replace("{start}", tellsStart ? database.start : "0")
                .replace("{loss}", database.loss)
                .replace("{lossInPowerCut}", database.lossInPowerCut())
                .replace("{readOnly}", database.readOnly())
                .replace("{waitsForStandby}", database.waitsForStandby())
                .replace("{commits}", database.commits())
                .replace("{toText}", database.hasBytes() ? "convert(unhex(?) using utf8mb4)" : "?")
                .replace("{record}", database.hasBytes() ? "cast(convert(record using utf8mb4) as binary)" : "record")
                .replace(NAME, quoted);
    }
}
