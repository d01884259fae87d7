package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.spi.KeyNames;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProviderFactory;
import io.leasehold.tck.LeaseProviderFixture;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** A database whose records the tests can damage. */
abstract class SqlFixture implements LeaseProviderFixture {

    private boolean groupsAll;

    /** Where the provider finds the database. */
    abstract String address();

    /** The driver's own URL. */
    abstract String url();

    /** See {@link JdbcLeases#groupAll}. Other processes open the plain address. */
    SqlFixture groupingAll() {
        groupsAll = true;
        return this;
    }

    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        return groupsAll
                ? leases().open(context)
                : WriteLeaseProviderFactory.open(ProviderSettings.parse(address()), context);
    }

    @Override
    public Optional<RecordStore> store(ProviderContext context) {
        return Optional.of(leases().connect(context));
    }

    private JdbcLeases leases() {
        JdbcLeases leases = new JdbcProviderFactory().leases(ProviderSettings.parse(address()));
        return groupsAll ? leases.groupAll() : leases;
    }

    @Override
    public void damageRecord(String key, Damage how) {
        rewrite(key, json -> switch (how) {
            case FLIPPED_BYTE -> (char) (json.charAt(0) ^ 1) + json.substring(1);
            case TRUNCATED -> json.substring(0, json.length() / 2);
            case FOREIGN -> "{\"somebody\": \"else's\"}";
            case NEWER_SCHEMA -> replaced(json, "\"schema\":1", "\"schema\":99");
        });
    }

    @Override
    public AutoCloseable blockKey(String key) throws SQLException {
        Connection console = DriverManager.getConnection(url());
        console.setAutoCommit(false);
        assertThat(console.createStatement()
                        .executeUpdate("update leasehold set written = 1 where name = '" + KeyNames.of(key) + "'"))
                .isOne();
        return () -> {
            try (console) {
                console.rollback();
            }
        };
    }

    @Override
    public void exhaustGeneration(String key) {
        rewrite(key, json -> json.replaceFirst("(?<=\"generation\":\")\\d+", Long.toString(Long.MAX_VALUE)));
    }

    private static String replaced(String json, String what, String by) {
        assertThat(json).contains(what);
        return json.replace(what, by);
    }

    /** As another program would. */
    private void rewrite(String key, UnaryOperator<String> change) {
        String row = " where name = '" + KeyNames.of(key) + "'";
        String json = run("select record from leasehold" + row);
        String changed = change.apply(json).replace("'", "''");
        assertThat(run("update leasehold set version = 'rewritten', record = '" + changed + "'" + row))
                .isEqualTo("1");
    }

    String run(String sql) {
        return run(url(), sql);
    }

    /** Runs a statement, and gives the first value of a query, or how many rows have changed. */
    static String run(String url, String sql) {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return "" + statement.getUpdateCount();
            }
            ResultSet rows = statement.getResultSet();
            return rows.next() ? rows.getString(1) : "";
        } catch (SQLException e) {
            throw new IllegalStateException(sql, e);
        }
    }
}
