/** Makes a provider out of any store that can compare and set one small record. */
module io.leasehold.recordstore {
    requires transitive io.leasehold;
    requires com.fasterxml.jackson.core;
    requires org.slf4j;

    exports io.leasehold.manifest;
    exports io.leasehold.recordstore;
    exports io.leasehold.recordstore.json;
    exports io.leasehold.recordstore.spi;
}
