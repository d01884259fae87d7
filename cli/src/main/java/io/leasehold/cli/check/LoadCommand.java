package io.leasehold.cli.check;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseException;
import io.leasehold.LeaseSpec;
import io.leasehold.cli.base.Arguments;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.cli.base.ProviderCommand;
import io.leasehold.cli.base.Signals;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasehold load}: holds leases and acquires others until it is stopped, and says whether a lease was lost. */
@Command(
        name = "load",
        header = "Hold many leases until you stop it, and say whether one was lost.",
        description = """
                Use this command to rehearse an upgrade or a failover of your server: start it, do your work, and stop it with \
                Ctrl-C or TERM. It holds leases all the time (--leases). Beside them, it acquires and releases other leases as \
                fast as it can. It says how many leases were lost, and how long the slowest grant took.

                The exit code is 79 if a lease was lost. The keys begin with leasehold-load/. Their records stay.""",
        footer = "  leasehold load --ttl 5s redis://db1:6379")
public final class LoadCommand extends ProviderCommand {

    private static final Duration MAX_WAIT = Duration.ofMinutes(1);
    private static final int THREADS = 4;

    @Parameters(arity = "0..1", paramLabel = "URI", description = "The store. Default: see --provider.")
    private String uri = "";

    @Option(names = "--leases", paramLabel = "N", defaultValue = "100", description = """
            How many leases to hold all the time. Default: ${DEFAULT-VALUE}.""")
    private int leases;

    @Option(names = "--ttl", paramLabel = "TIME", defaultValue = "15s", description = """
            The ttl of all leases. Default: ${DEFAULT-VALUE}.""")
    private Duration ttl = LeaseSpec.DEFAULT_TTL;

    @Option(names = "--for", paramLabel = "TIME", defaultValue = "1d", description = """
            Stop by itself after this time. Default: ${DEFAULT-VALUE}.""")
    private Duration length = Duration.ZERO;

    private final AtomicInteger lost = new AtomicInteger();
    private final AtomicInteger granted = new AtomicInteger();
    private final AtomicInteger failed = new AtomicInteger();
    private final AtomicLong slowestNanos = new AtomicLong();
    private volatile boolean stopped;

    @Override
    public Integer call() throws InterruptedException {
        if (leases < 1) {
            throw new IllegalArgumentException("--leases is " + leases + "; the minimum is 1");
        }
        Arguments.requireAtLeast(Duration.ofSeconds(1), "--for", length);
        Signals unused = new Signals(); // they interrupt this thread
        String prefix = "leasehold-load/" + ProcessHandle.current().pid() + "/";
        try (LeaseClient client = client(uri).listener(this::observe).open()) {
            List<Lease> held = new ArrayList<>();
            for (int i = 0; i < leases; i++) {
                held.add(client.acquire(LeaseSpec.of(prefix + "held-" + i).ttl(ttl), MAX_WAIT));
            }
            console.line("holds " + leases + " leases");
            long start = System.nanoTime();
            ExecutorService threads = Executors.newFixedThreadPool(THREADS);
            for (int i = 0; i < THREADS; i++) {
                LeaseSpec spec = LeaseSpec.of(prefix + "turn-" + i).ttl(ttl);
                threads.execute(() -> takeTurns(client, spec));
            }
            sleepUntilStopped();
            stopped = true;
            threads.shutdown();
            boolean unusedEnd = threads.awaitTermination(2, TimeUnit.MINUTES);
            report(Duration.ofNanos(System.nanoTime() - start));
            held.forEach(Lease::close);
        }
        return lost.get() == 0 ? ExitCode.OK : ExitCode.LEASE_LOST;
    }

    private void observe(LeaseEvent event) {
        if (event instanceof LeaseEvent.Lost) {
            lost.incrementAndGet();
        }
    }

    private void sleepUntilStopped() {
        try {
            TimeUnit.MILLISECONDS.sleep(TimeUnit.MILLISECONDS.convert(length));
        } catch (InterruptedException e) {
            // a signal: the user wants the result
        }
    }

    private void takeTurns(LeaseClient client, LeaseSpec spec) {
        while (!stopped) {
            long start = System.nanoTime();
            try {
                Lease lease = client.acquire(spec, MAX_WAIT);
                slowestNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
                granted.incrementAndGet();
                lease.close();
            } catch (LeaseException e) {
                failed.incrementAndGet();
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    private void report(Duration time) {
        Duration slowest = Duration.ofNanos(slowestNanos.get());
        print(
                "held " + leases + " leases for " + Durations.text(time.truncatedTo(ChronoUnit.SECONDS)) + ": "
                        + lost
                        + " lost\nother leases: " + granted + " granted, " + failed
                        + " failed, the slowest grant took "
                        + Durations.text(slowest.truncatedTo(ChronoUnit.MILLIS)),
                Map.of(
                        "leases", leases,
                        "seconds", time.toSeconds(),
                        "lost", lost.get(),
                        "granted", granted.get(),
                        "failed", failed.get(),
                        "slowestMillis", slowest.toMillis()));
    }
}
