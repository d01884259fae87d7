package io.leasehold.cli.admin;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.LeaderElection;
import io.leasehold.recipe.Permits;
import io.leasehold.recipe.ReadWriteLeases;
import java.time.Duration;

/**
 * An application of {@link MoveProcessTest}. Its arguments are its store and, during a move, the next one. It prints a line {@code KEY MODE FENCE FROM TO} for
 * each span in which it surely held a lease, by the machine's monotonic clock.
 */
final class MoveWorker {

    private static final Duration TTL = Duration.ofSeconds(2);
    private static final Duration WAIT = Duration.ofSeconds(10);

    private MoveWorker() {}

    private interface Acquire {
        Lease next() throws InterruptedException;
    }

    public static void main(String[] stores) {
        LeaseClient.Builder builder = LeaseClient.builder().uri(stores[0]).keepLeasesAtShutdown();
        LeaseClient client = (stores.length > 1 ? builder.movingTo(stores[1]) : builder).open();
        Runtime.getRuntime().addShutdownHook(new Thread(client::close));
        ReadWriteLeases data = ReadWriteLeases.of(client, spec("data"));
        Permits permits = Permits.of(client, spec("exports"), 2);
        repeat("orders", "alone", 0, () -> client.acquire(spec("orders"), WAIT));
        repeat(
                "short-lived",
                "alone",
                50,
                () -> client.acquire(spec("short-lived").shortLived(), WAIT));
        repeat("", "alone", 50, () -> permits.acquire(WAIT));
        repeat("data", "alone", 500, () -> data.acquireWrite(WAIT));
        for (int i = 0; i < 3; i++) {
            repeat("data", "shared", 100, () -> data.acquireRead(WAIT));
        }
        LeaderElection unused =
                LeaderElection.start(client, spec("leader"), lease -> hold("leader", "alone", lease, 100));
    }

    private static LeaseSpec spec(String key) {
        return LeaseSpec.of(key).ttl(TTL);
    }

    private static void repeat(String resource, String mode, int restMillis, Acquire acquire) {
        new Thread(() -> {
                    try {
                        while (true) {
                            try (Lease lease = acquire.next()) {
                                hold(resource.isEmpty() ? lease.key() : resource, mode, lease, 2);
                            } catch (LeaseException e) {
                                System.err.println(e);
                            }
                            Thread.sleep(restMillis);
                        }
                    } catch (InterruptedException | IllegalStateException closed) {
                        System.err.println(closed);
                    }
                })
                .start();
    }

    private static void hold(String resource, String mode, Lease lease, int steps) throws InterruptedException {
        long from = System.nanoTime();
        for (int i = 0; i < steps; i++) {
            Thread.sleep(25);
            long to = System.nanoTime();
            if (!lease.isHeld()) {
                return;
            }
            System.out.println(resource + " " + mode + " " + lease.fence().text() + " " + from + " " + to + " .");
        }
    }
}
