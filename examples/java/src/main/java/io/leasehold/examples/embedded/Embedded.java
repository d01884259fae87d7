package io.leasehold.examples.embedded;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.SingleWriter;
import io.leasehold.watchdog.Watchdog;
import java.nio.file.Path;
import java.time.Duration;

/** Several processes share one embedded database. One of them writes, and the watchdog kills it if it is paused for too long. */
final class Embedded {

    static final LeaseSpec SPEC = LeaseSpec.of("journal").ttl(Duration.ofSeconds(4));

    private Embedded() {}

    /** Arguments: SQLite or RocksDB, a directory for the database, and the URI of the leases. */
    public static void main(String... arguments) throws InterruptedException {
        Journal journal = Journal.of(arguments[0], Path.of(arguments[1]));
        LeaseClient leases = LeaseClient.open(arguments[2]);
        SingleWriter writer = SingleWriter.openGuarded(leases, SPEC, Watchdog.create(), journal);
        Runtime.getRuntime().addShutdownHook(new Thread(writer::close));
        while (true) {
            try {
                if (writer.isWriter()) {
                    long position = writer.write(fence -> journal.append(fence, "written with " + fence.token()));
                    System.out.println("writes entry " + position);
                } else {
                    System.out.println("reads " + journal.entries().size() + " entries");
                }
            } catch (Exception e) { // another process writes now, or the engine has failed
                System.out.println("tries again: " + e.getMessage());
                if (writer.isWriter()) {
                    writer.resign(); // the next promotion opens the engine again
                }
            }
            Thread.sleep(1_000);
        }
    }
}
