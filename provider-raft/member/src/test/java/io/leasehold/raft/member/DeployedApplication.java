package io.leasehold.raft.member;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.LeaderElection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** An application with default settings, which notes each piece of its work in a file. Arguments: URI, directory, and "service" or "cron". */
final class DeployedApplication {

    static final Duration HOLD = Duration.ofSeconds(90);

    private final LeaseClient leases;
    private final Path directory;

    private DeployedApplication(LeaseClient leases, Path directory) {
        this.leases = leases;
        this.directory = directory;
    }

    public static void main(String[] arguments) throws Exception {
        ProcessHandle.current()
                .parent()
                .orElseThrow()
                .onExit()
                .thenRun(() -> Runtime.getRuntime().halt(1));
        DeployedApplication application =
                new DeployedApplication(LeaseClient.open(arguments[0]), Path.of(arguments[1]));
        if (arguments[2].equals("cron")) {
            application.runJob();
        } else {
            application.serve();
        }
    }

    private void runJob() throws Exception {
        try (leases) {
            Optional<Lease> run = leases.tryAcquire(LeaseSpec.of("daily").minimumHold(HOLD));
            if (run.isPresent()) {
                note("runs", System.currentTimeMillis());
                run.get().release();
            }
        }
    }

    /** At a shutdown, it finishes its order and resigns, but does not close the client. */
    private void serve() throws Exception {
        LeaderElection election = LeaderElection.start(leases, LeaseSpec.of("leader"), lease -> {
            while (lease.isHeld()) {
                note("rounds", lease.token().generation());
                Thread.sleep(100);
            }
        });
        CompletableFuture<Void> idle = new CompletableFuture<>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            election.close();
            idle.join();
        }));
        System.out.println("serves");
        try {
            while (!leases.isClosed()) {
                bookOrder();
            }
        } finally {
            idle.complete(null);
        }
    }

    /** Two holders would book the same number. */
    private void bookOrder() throws Exception {
        try (Lease order = leases.acquire("orders", Duration.ofMinutes(1))) {
            int number = Files.readAllLines(directory.resolve("orders")).size();
            Thread.sleep(40);
            note("orders", number);
            note("times", System.currentTimeMillis());
        }
    }

    private void note(String file, long number) throws IOException {
        Files.writeString(directory.resolve(file), number + "\n", StandardOpenOption.APPEND);
    }
}
