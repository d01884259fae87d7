package io.leasehold.jdbc;

import io.leasehold.tck.KitTime;
import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.LeaseProviderTck;
import java.util.List;

/** The kit on a database in the memory of this JVM. It takes seconds, because no clock but the clients' counts. */
class JdbcH2TckTest extends LeaseProviderTck {

    private static final String URL = "jdbc:h2:mem:leases;DB_CLOSE_DELAY=-1";

    @Override
    protected LeaseProviderFixture newFixture() {
        return new SqlFixture() {
            private final KitTime time = KitTime.virtual();

            @Override
            public String name() {
                return "H2 " + run("select h2version()") + ", in memory";
            }

            @Override
            String address() {
                return URL + "?server-clock=ignored";
            }

            @Override
            String url() {
                return URL;
            }

            @Override
            public KitTime time() {
                return time;
            }

            /** The first connection loads every driver on the class path. */
            @Override
            public List<String> sharedThreads() {
                return List.of("mysql-cj-abandoned-connection-cleanup");
            }

            @Override
            public void close() {
                // The next test uses the same database.
            }
        };
    }
}
