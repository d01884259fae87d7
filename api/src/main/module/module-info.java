/** Takes leases. An application also needs a module with a provider, such as {@code io.leasehold.redis}. */
module io.leasehold {
    requires static transitive org.jspecify;
    requires static java.management;
    requires static jdk.management;
    requires transitive java.sql;
    requires org.slf4j;

    exports io.leasehold;
    exports io.leasehold.fencing;
    exports io.leasehold.move;
    exports io.leasehold.recipe;
    exports io.leasehold.spi;
    // No API. They are open to all, because our other jars are in no named module if they are on the class path.
    exports io.leasehold.internal;
    exports io.leasehold.internal.lockservice;
    exports io.leasehold.internal.shutdown;
    exports io.leasehold.internal.sql;
    exports io.leasehold.internal.text;
    exports io.leasehold.recipe.internal;
    exports io.leasehold.recipe.internal.jobs;

    uses io.leasehold.LeaseClient.Builder;
    uses io.leasehold.spi.ThreadLeases;
    uses io.leasehold.spi.WriteLeaseProviderFactory;

    provides io.leasehold.LeaseClient.Builder with
            io.leasehold.client.EngineBuilder;
}
