package io.leasehold.cli.exec;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseSpec;
import io.leasehold.Watch;
import io.leasehold.cli.base.Console;
import io.leasehold.internal.ConclusiveRead;
import io.leasehold.internal.InGracePeriod;
import io.leasehold.spi.DaemonThreads;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Prints one line for each grace period that runs while a command waits. It polls, because the client's events do not show a recipe that waits to
 * read. A poll sends requests only the first time in a server epoch.
 */
@NullMarked
final class GracePeriodNotice implements Watch {

    private final Console console;
    private final Check check;
    private final CountDownLatch closed = new CountDownLatch(1);

    /** Only the thread that polls uses it. */
    private boolean hasTold;

    /** Throws the refusal of a grace period, if one runs. */
    interface Check {
        void run() throws InterruptedException;
    }

    GracePeriodNotice(Console console, Check check) {
        this.console = console;
        this.check = check;
    }

    /** Polls each second until it is closed. A command that gets its key at once causes no poll. */
    static Watch start(Console console, LeaseClient client, LeaseSpec spec) {
        GracePeriodNotice notice =
                new GracePeriodNotice(console, () -> new ConclusiveRead(client, spec).check(List.of(spec.key())));
        DaemonThreads.start("leasehold-grace-period", notice::pollUntilClosed);
        return notice;
    }

    private void pollUntilClosed() {
        try {
            while (!closed.await(1, TimeUnit.SECONDS)) {
                poll();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    void poll() throws InterruptedException {
        try {
            check.run();
            hasTold = false;
        } catch (LeaseException | IllegalStateException e) {
            // the acquisition decides what any other error means, and a closed client has no waiter
            boolean isWorthALine = InGracePeriod.causeOf(e)
                    .filter(grace -> grace.left().toSeconds() > 0)
                    .isPresent();
            if (isWorthALine && !hasTold && closed.getCount() > 0) {
                hasTold = true;
                console.tell("waiting: " + e.getMessage(), Map.of("event", "GracePeriod"));
            }
        }
    }

    @Override
    public void close() {
        closed.countDown();
    }
}
