package io.leasehold.watchdog;

import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseSpec;
import io.leasehold.Watch;
import io.leasehold.testing.FlakyProvider;
import io.leasehold.testing.ScriptedProvider;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;

/** Plays one situation under a watchdog, in a JVM that may be killed. It prints "survived" at its end. */
final class GuardedProcess {

    private static final Duration TTL = Duration.ofSeconds(3);
    private static final LeaseSpec SPEC = LeaseSpec.of("device").ttl(TTL);

    private final Watchdog watchdog = Watchdog.create();
    private final ScriptedProvider store = new ScriptedProvider(LeaseClock.system());
    private final LeaseClient leases = LeaseClient.builder().provider(store).open();
    private final CountDownLatch asked = new CountDownLatch(1);

    public static void main(String[] arguments) throws Exception {
        new GuardedProcess().play(arguments[0], Boolean.parseBoolean(arguments[1]));
        System.out.println("survived");
    }

    private void play(String trouble, boolean stops) throws Exception {
        leases.acquire("loads-the-classes").close();
        Lease lease = leases.acquire(SPEC);
        Watch ofOtherWork = watchdog.guard(lease, () -> {});
        Watch guard = watchdog.guard(lease, this::askAndHang);
        ofOtherWork.close();
        cause(trouble, lease);
        if (stops) {
            asked.await();
            System.out.println("held when asked: " + lease.isHeld());
            guard.close();
        } else if (!trouble.equals("none")) {
            asked.await();
            leases.acquire(SPEC).close();
            System.out.println("a successor has the key");
        }
        Thread.sleep(TTL.toMillis());
    }

    private void cause(String trouble, Lease lease) throws Exception {
        switch (trouble) {
            case "outage" -> failHeartbeats();
            case "limit" -> lease.holdAtMostFor(Duration.ofSeconds(2));
            case "revocation" ->
                leases.admin()
                        .revoke(
                                "device",
                                new LeaseAdmin.RevokeOrder(
                                        "me", "test", LeaseAdmin.Urgency.AFTER_TTL, Optional.empty()),
                                TTL);
            case "pause" ->
                new ProcessBuilder(
                                "sh",
                                "-c",
                                "kill -STOP " + ProcessHandle.current().pid())
                        .start();
            default -> {}
        }
    }

    private void failHeartbeats() {
        for (int i = 0; i < 1_000; i++) {
            store.next(FlakyProvider.Verb.HEARTBEAT, FlakyProvider.Fault.REFUSE);
        }
    }

    private void askAndHang() {
        System.out.println("asked to stop");
        asked.countDown();
        new CompletableFuture<Void>().join();
    }
}
