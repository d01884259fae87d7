/** Keeps leases in a SQL database. The application brings the driver. */
module io.leasehold.jdbc {
    requires transitive io.leasehold.recordstore;
    requires org.slf4j;
    requires static org.postgresql.jdbc;

    exports io.leasehold.jdbc;

    uses java.sql.Driver;

    provides io.leasehold.spi.WriteLeaseProviderFactory with
            io.leasehold.jdbc.JdbcProviderFactory;
}
