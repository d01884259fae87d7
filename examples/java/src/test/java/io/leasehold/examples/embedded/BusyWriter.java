package io.leasehold.examples.embedded;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.recipe.SingleWriter;
import io.leasehold.watchdog.Watchdog;
import java.nio.file.Path;

/** Writes without a break whenever it may. Arguments: those of {@link Embedded}, and whether it has the watchdog. */
final class BusyWriter {

    private BusyWriter() {}

    public static void main(String... arguments) throws Exception {
        Journal journal = Journal.of(arguments[0], Path.of(arguments[1]));
        LeaseClient leases = LeaseClient.open(arguments[2]);
        SingleWriter writer = Boolean.parseBoolean(arguments[3])
                ? SingleWriter.openGuarded(leases, Embedded.SPEC, Watchdog.create(), journal)
                : SingleWriter.open(leases, Embedded.SPEC, journal);
        Runtime.getRuntime().addShutdownHook(new Thread(writer::close));
        ProcessHandle test = ProcessHandle.current().parent().orElseThrow();
        for (long count = 0; test.isAlive(); count++) {
            String entry = ProcessHandle.current().pid() + "/" + count;
            try {
                writer.write(fence -> journal.append(fence, entry));
                System.out.println("acknowledged " + entry);
            } catch (LeaseHeldByOtherException reader) {
                Thread.sleep(20);
            } catch (Exception e) {
                System.out.println("a write failed: " + e);
            }
        }
    }
}
