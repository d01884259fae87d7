package io.leasehold.examples.outbox;

import io.leasehold.LeaseClient;
import io.leasehold.examples.support.Commands;
import io.leasehold.recipe.Partitions;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/** A worker of the outbox that obeys a test. It can stop inside a batch, between the effect of a message and the commit. */
final class WorkerProcess {

    private WorkerProcess() {}

    /** Argument: the URL of the database. */
    public static void main(String... arguments) throws Exception {
        AtomicBoolean shallStop = new AtomicBoolean();
        Semaphore stopped = new Semaphore(0);
        Semaphore go = new Semaphore(0);
        Relay relay = new Relay(arguments[0], Outbox.WORKERS.ttl(), (database, message) -> {
            Outbox.deliver(database, message);
            if (shallStop.getAndSet(false)) {
                stopped.release();
                go.acquire();
            }
        });
        Thread relaying = new Thread(relay, "relay");
        relaying.setDaemon(true);
        relaying.start();
        try (LeaseClient leases = LeaseClient.open(arguments[0]);
                Partitions worker = Partitions.start(leases, Outbox.WORKERS, OutboxTable.PARTITIONS, relay)) {
            new Commands().serve(verb -> {
                switch (verb) {
                    case "owned" -> {
                        return worker.owned().keySet().stream()
                                .map(String::valueOf)
                                .collect(Collectors.joining(" "));
                    }
                    case "stop-in-batch" -> {
                        shallStop.set(true);
                        stopped.acquire();
                    }
                    case "go" -> go.release();
                    case "leave" -> worker.closeAsync().toCompletableFuture().get();
                    default -> throw new IllegalArgumentException(verb);
                }
                return "done";
            });
        }
    }
}
