package io.leasehold.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.move.StoreMove;
import io.leasehold.move.StoreMove.Phase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;

/** Takes a pair of stores in files to one phase of a move. A move's records are ordinary ones, so one kind of store stands for all. */
record MoveScenario(Path directory, Phase phase) {

    static final String DIRECTORY = "moves";
    static final String HELD = "leader";
    static final String FREE = "orders";
    static final String RECORD = "leasehold/move";

    String oldStore() {
        return file("old").toUri().toString();
    }

    String newStore() {
        return file("new").toUri().toString();
    }

    private Path file(String name) {
        return directory.resolve(phase.name()).resolve(name);
    }

    /** The last fence of each key. */
    List<Fence> fences() throws IOException {
        return Files.readAllLines(file("fences.txt")).stream().map(Fence::parse).toList();
    }

    /** Opens the client that an application has in this phase. */
    LeaseClient application() {
        LeaseClient.Builder builder = LeaseClient.builder().uri(oldStore());
        return (phase == Phase.OLD_STORE ? builder : builder.movingTo(newStore())).open();
    }

    /** Returns what ends the application, which still holds a key. */
    AutoCloseable play() throws Exception {
        Files.createDirectories(file(""));
        try (LeaseClient old = LeaseClient.open(oldStore());
                LeaseClient next = LeaseClient.open(newStore())) {
            old.acquire(FREE, Scenario.TIMEOUT).close();
            StoreMove move = StoreMove.between(old, next);
            if (phase != Phase.OLD_STORE) {
                move.begin();
            }
            LeaseClient application = application();
            Lease held = application.acquire(LeaseSpec.of(HELD), Scenario.TIMEOUT);
            if (phase == Phase.SWITCHING) {
                interruptSwitch(move, next);
            } else if (phase == Phase.NEW_STORE) {
                move.switchOver();
            }
            assertThat(move.status().phase()).isEqualTo(phase);
            try (Lease free = application.acquire(FREE, Scenario.TIMEOUT)) {
                Files.write(
                        file("fences.txt"),
                        List.of(held.fence().text(), free.fence().text()));
            }
            return () -> {
                held.close();
                application.close();
            };
        }
    }

    /** The switch pauses for some seconds after it has told both stores. */
    private static void interruptSwitch(StoreMove move, LeaseClient next) throws InterruptedException {
        Thread operator = new Thread(new FutureTask<>(move::switchOver));
        operator.start();
        await().atMost(Scenario.TIMEOUT)
                .until(() -> next.inspect(RECORD)
                        .filter(record ->
                                !record.namesLease() && record.attributes().containsValue("SWITCHING"))
                        .isPresent());
        operator.interrupt();
        operator.join();
    }
}
