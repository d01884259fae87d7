package io.leasehold.cli.check;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseException;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderTraits;
import io.leasehold.cli.base.Arguments;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.cli.base.ProviderCommand;
import io.leasehold.cli.base.TermLoss;
import io.leasehold.internal.GracePeriods;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasehold doctor}: holds a lease for some seconds, measures the provider, and says what to change. */
@Command(
        name = "doctor",
        header = "Examine a store: response times, clock and settings. Say what to change.",
        description = """
                The command holds a lease of the key leasehold-doctor/HOST for some time (--for). It measures heartbeats, \
                reads and the clock of the server. Then it proposes a ttl, and says which promises this store keeps, and \
                why it does not keep the others. The record of the key stays.

                The exit code is 78 if you should change something:
                  - The store does not keep a promise of --require.
                  - The ttl is too short for the response times.
                  - Heartbeats got no answer.
                  - The clock of the server jumps, or runs too fast or too slowly.
                  - etcd keeps its whole history, or is close to its quota.

                If the store grants no lease, the command prints what it knows of the cause, and fails with that error.""",
        footer = "  leasehold doctor --ttl 5s --require survives-restart redis://db1:6379")
public final class DoctorCommand extends ProviderCommand {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration MIN_RUN = Duration.ofSeconds(10);

    private static final List<String> NEEDS_ADMIN = List.of("list", "revoke", "export", "import", "move");
    private static final List<String> NEEDS_RECORDS = Stream.concat(
                    Stream.of(
                            "terms",
                            "minimum holds",
                            "reclaiming",
                            "attributes",
                            "hand-over",
                            "permits",
                            "read-write leases",
                            "groups",
                            "partitions",
                            "cron jobs",
                            "inspect",
                            "watch"),
                    NEEDS_ADMIN.stream())
            .toList();

    @Parameters(arity = "0..1", paramLabel = "URI", description = "The store. Default: see --provider.")
    private String uri = "";

    @Option(names = "--ttl", paramLabel = "TIME", description = """
            The ttl that you want to use. Default: 15s, the default of a lease.""")
    private Duration ttl = LeaseSpec.DEFAULT_TTL;

    @Option(names = "--for", paramLabel = "TIME", defaultValue = "10s", description = """
            How long to measure, at least 10s. Default: ${DEFAULT-VALUE}.""")
    private Duration length = MIN_RUN;

    @Option(names = "--require", paramLabel = "CAPABILITY", split = ",", description = """
                    A promise that the store must keep, such as survives-power-loss. You may repeat this option. Default: \
                    every promise that a setting or a fault of the server breaks. A single server, or a default of Leasehold, is no \
                    reason for a change.""")
    private List<Capability> required = List.of();

    private final ConcurrentLinkedQueue<Duration> heartbeats = new ConcurrentLinkedQueue<>();
    private final AtomicInteger missedHeartbeats = new AtomicInteger();

    @Override
    public Integer call() throws InterruptedException {
        Arguments.requireAtLeast(MIN_RUN, "--for", length);
        Measurement measured;
        List<String> notOffered;
        GracePeriods.Status grace;
        try (LeaseClient client = client(uri).listener(this::observe).open()) {
            Optional<LeaseAdmin> admin = adminOf(client);
            notOffered = client.isLockService() ? NEEDS_RECORDS : admin.isEmpty() ? NEEDS_ADMIN : List.of();
            // before our own heartbeats count
            List<String> advice = admin.isPresent() ? admin.get().advice(TIMEOUT) : List.of();
            try {
                if (!client.isLockService()
                        && client.inspect(LeaseAdmin.CLEANUP)
                                .filter(cleanup -> cleanup.term() > 1)
                                .isPresent()) {
                    TermLoss.warn(console, "the store", client);
                }
                grace = GracePeriods.of(client, TIMEOUT);
                if (!grace.left().isZero()) {
                    console.tell(
                            "waiting for the grace period after a failover or restart, which ends in "
                                    + Durations.rounded(grace.left()) + ". This is no outage",
                            Map.of("warning", "GracePeriod"));
                }
                measured = measure(client, admin, advice);
            } catch (LeaseException e) {
                printWithoutMeasurement(advice);
                throw e;
            }
        }
        Collection<Capability> promises = required.isEmpty() ? faults(measured.traits()) : required;
        Diagnosis diagnosis = new Diagnosis(measured, promises, ttl);
        List<String> changes = diagnosis.changes();
        Map<String, Object> result = json ? diagnosis.fields() : diagnosis.lines();
        if (!notOffered.isEmpty()) {
            result.put(json ? "notOffered" : "not offered", json ? notOffered : String.join(", ", notOffered));
        }
        grace.whyNever()
                .ifPresent(why -> result.put(
                        json ? "noGracePeriod" : "no grace period",
                        why + ". A key can have two holders after the server has lost grants"));
        if (json) {
            console.json(result);
        } else {
            console.fields(result);
            console.line("");
            changes.forEach(this::printChange);
            if (changes.isEmpty()) {
                console.line("Nothing to change.");
            }
        }
        return changes.isEmpty() ? ExitCode.OK : ExitCode.UNSAFE_PROVIDER;
    }

    private static Optional<LeaseAdmin> adminOf(LeaseClient client) {
        try {
            return Optional.of(client.admin());
        } catch (UnsupportedOperationException e) {
            return Optional.empty();
        }
    }

    /** A server that refuses writes needs its advice most. */
    private void printWithoutMeasurement(List<String> advice) {
        if (!json) {
            advice.forEach(this::printChange);
        } else if (!advice.isEmpty()) {
            console.json(Map.of("change", advice));
        }
    }

    private void printChange(String change) {
        console.line("CHANGE  " + change);
    }

    /** What the back end fails to give, although a healthy one of its kind would. */
    static List<Capability> faults(ProviderTraits traits) {
        return traits.withdrawn().entrySet().stream()
                .filter(withdrawn -> !NormalLimits.include(withdrawn.getKey(), withdrawn.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private void observe(LeaseEvent event) {
        if (event instanceof LeaseEvent.Extended extended) {
            heartbeats.add(extended.took());
        } else if (event instanceof LeaseEvent.BeatMissed) {
            missedHeartbeats.incrementAndGet();
        }
    }

    private Measurement measure(LeaseClient client, Optional<LeaseAdmin> admin, List<String> advice)
            throws InterruptedException {
        Duration period = Durations.max(length.dividedBy(100), Duration.ofMillis(50));
        Duration leaseTtl = Durations.max(
                client.traits().smallestTtl(), Durations.max(LeaseSpec.DEFAULT_TTL, period.multipliedBy(2)));
        LeaseSpec spec =
                LeaseSpec.of("leasehold-doctor/" + hostName()).ttl(leaseTtl).heartbeatPeriod(period);
        List<Duration> reads = new ArrayList<>();
        ServerClock clock = new ServerClock();
        long start = System.nanoTime();
        try (Lease lease = client.acquire(spec, TIMEOUT)) {
            Duration acquire = since(start);
            for (long held = System.nanoTime(); since(held).compareTo(length) < 0; ) {
                if (!client.isLockService()) {
                    long sent = System.nanoTime();
                    client.inspect(lease.key());
                    reads.add(since(sent));
                }
                if (admin.isPresent()) {
                    readClock(admin.get(), clock);
                }
                TimeUnit.NANOSECONDS.sleep(period.toNanos());
            }
            RoundTrips writes = new RoundTrips(List.copyOf(heartbeats), missedHeartbeats.get());
            return new Measurement(
                    client.traits(), acquire, writes, new RoundTrips(reads, 0), clock, lease.isHeld(), advice);
        }
    }

    private static void readClock(LeaseAdmin admin, ServerClock clock) throws InterruptedException {
        long sent = System.nanoTime();
        Optional<Instant> time = admin.serverTime(TIMEOUT);
        long received = System.nanoTime();
        time.ifPresent(now -> clock.add(sent, received, ChronoUnit.NANOS.between(Instant.EPOCH, now)));
    }

    private static String hostName() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return "unknown-host";
        }
    }

    private static Duration since(long nanos) {
        return Duration.ofNanos(System.nanoTime() - nanos);
    }

    /**
     * What was measured.
     *
     * @param heartbeats one conditional write each
     * @param reads one linearizable read each
     * @param isHeld whether the lease was held to the end
     * @param advice what the provider would change in the server
     */
    record Measurement(
            ProviderTraits traits,
            Duration acquire,
            RoundTrips heartbeats,
            RoundTrips reads,
            ServerClock clock,
            boolean isHeld,
            List<String> advice) {}

    /**
     * How long requests of one kind took.
     *
     * @param answered the times of the answered requests, shortest first
     * @param unanswered how many requests got no answer
     */
    record RoundTrips(List<Duration> answered, int unanswered) {

        RoundTrips {
            answered = answered.stream().sorted().toList();
        }

        /** The time within which this part of the requests was answered; zero if there were no requests. */
        Duration quantile(double part) {
            return answered.isEmpty() ? Duration.ZERO : answered.get((int) Math.ceil(part * answered.size()) - 1);
        }

        String text() {
            return "median %s, p99 %s, longest %s of %d; %d without an answer"
                    .formatted(millis(0.5), millis(0.99), millis(1), answered.size(), unanswered);
        }

        private String millis(double part) {
            return String.format(Locale.ROOT, "%.2f ms", quantile(part).toNanos() / 1e6);
        }

        Map<String, Object> fields() {
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("count", answered.size());
            fields.put("medianNanos", quantile(0.5).toNanos());
            fields.put("p99Nanos", quantile(0.99).toNanos());
            fields.put("longestNanos", quantile(1).toNanos());
            fields.put("unanswered", unanswered);
            return fields;
        }
    }

    /** Compares the clock of the server with the monotonic clock of this host. */
    static final class ServerClock {

        /** A smaller jump can also be a slow answer. */
        private static final Duration MIN_STEP = Duration.ofMillis(20);

        private final List<Reading> readings = new ArrayList<>();

        /** The server read its clock between two times of the local clock. All are nanoseconds. */
        private record Reading(long sent, long received, long server) {

            long offset() {
                return server - sent - uncertainty();
            }

            long uncertainty() {
                return (received - sent) / 2;
            }
        }

        void add(long sentNanos, long receivedNanos, long serverNanos) {
            readings.add(new Reading(sentNanos, receivedNanos, serverNanos));
        }

        /** Whether the server tells its time. */
        boolean isKnown() {
            return readings.size() >= 2;
        }

        /** How much faster than ours the clock runs, in parts per million. */
        double gain() {
            return 1e6 * (late().offset() - early().offset()) / (late().sent() - early().sent());
        }

        /** The largest error of {@link #gain()}, because an answer takes time. */
        double gainUncertainty() {
            return 1e6 * (late().uncertainty() + early().uncertainty()) / (late().sent() - early().sent());
        }

        /** The most exact reading of the first half. */
        private Reading early() {
            return mostExact(readings.subList(0, readings.size() / 2));
        }

        /** The most exact reading of the second half. */
        private Reading late() {
            return mostExact(readings.subList(readings.size() / 2, readings.size()));
        }

        private static Reading mostExact(List<Reading> some) {
            return some.stream()
                    .min(Comparator.comparingLong(Reading::uncertainty))
                    .orElseThrow();
        }

        /** The largest jump between two readings that slow answers do not explain; zero if there was none. */
        Duration step() {
            long largest = 0;
            for (int i = 1; i < readings.size(); i++) {
                Reading before = readings.get(i - 1);
                Reading after = readings.get(i);
                long jump = after.offset() - before.offset();
                long explained = before.uncertainty() + after.uncertainty() + MIN_STEP.toNanos();
                if (Math.abs(jump) > explained && Math.abs(jump) > Math.abs(largest)) {
                    largest = jump;
                }
            }
            return Duration.ofNanos(largest);
        }

        String text() {
            if (!isKnown()) {
                return "unknown: this store does not tell the time of its server";
            }
            String gain = String.format(
                    Locale.ROOT, "the server's clock gains %.0f ppm (within %.0f)", gain(), gainUncertainty());
            return gain + (step().isZero() ? ", no step seen" : ", and stepped by " + step().toMillis() + " ms");
        }
    }

    /**
     * Which ttl the provider allows, and what the user should change.
     *
     * @param required the promises that the provider must keep
     * @param ttl what the user wants to use
     */
    record Diagnosis(Measurement measured, Collection<Capability> required, Duration ttl) {

        /** On every store, a lease outlasts answers that take a tenth of its ttl. */
        private static final int ANSWERS_PER_TTL = 10;

        /** The first grant of a key needs a little more (docs/SPEC.md, Time limits). */
        private static final int USUAL_ANSWERS_PER_TTL = 12;

        /** A single slow answer may take a quarter of the ttl. */
        private static final int RESERVE = 4;

        /** With the default margin of 20 %, each clock may be wrong by 11 % (docs/SPEC.md, Clocks). */
        private static final double MAX_GAIN_PPM = 100_000;

        private static final Duration TTL_STEP = Duration.ofMillis(100);

        /** The shortest ttl with which slow answers do not cost the lease, in steps of 100 ms. */
        Duration proposedTtl() {
            Duration usual = measured.heartbeats().quantile(0.99).multipliedBy(USUAL_ANSWERS_PER_TTL);
            Duration slowest = measured.heartbeats().quantile(1).multipliedBy(RESERVE);
            Duration shortest = Durations.max(measured.traits().smallestTtl(), Durations.max(usual, slowest));
            return TTL_STEP.multipliedBy(shortest.plus(TTL_STEP).minusNanos(1).dividedBy(TTL_STEP));
        }

        /** A sentence for each thing that the user should change. */
        List<String> changes() {
            List<String> changes = new ArrayList<>();
            for (Capability capability : required) {
                String reason = measured.traits().withdrawn().get(capability);
                if (reason != null) {
                    changes.add(Arguments.nameOf(capability) + " is not kept here: " + reason);
                } else if (!measured.traits().capabilities().contains(capability)) {
                    changes.add(Arguments.nameOf(capability) + " is never kept by this store");
                }
            }
            if (ttl.compareTo(proposedTtl()) < 0) {
                changes.add("a ttl of " + Durations.text(ttl) + " is too short for these response times; use at least "
                        + Durations.text(proposedTtl()));
            }
            if (!measured.isHeld()) {
                changes.add("the lease was lost during the measurement");
            }
            if (measured.heartbeats().unanswered() > 0) {
                changes.add(measured.heartbeats().unanswered() + " heartbeats got no answer in time");
            }
            ServerClock clock = measured.clock();
            if (clock.isKnown() && !clock.step().isZero()) {
                changes.add("the server's clock jumped by " + clock.step().toMillis()
                        + " ms: let NTP slew it instead, because it decides when leases end");
            }
            if (clock.isKnown() && Math.abs(clock.gain()) - clock.gainUncertainty() > MAX_GAIN_PPM) {
                changes.add("the server's clock does not run as fast as the clock of this host: check both");
            }
            changes.addAll(measured.advice());
            return List.copyOf(changes);
        }

        /** The result for people. */
        Map<String, Object> lines() {
            Duration planned = Durations.max(ttl, proposedTtl());
            Map<String, Object> lines = new LinkedHashMap<>();
            lines.put("acquire", measured.acquire().toMillis() + " ms");
            lines.put("heartbeats", measured.heartbeats().text());
            lines.put(
                    "reads",
                    measured.reads().answered().isEmpty()
                            ? "none: this provider wraps a lock service and keeps no records"
                            : measured.reads().text());
            lines.put("clock", measured.clock().text());
            String period = Durations.text(planned.dividedBy(5).truncatedTo(ChronoUnit.MILLIS));
            String slowest = Durations.text(planned.dividedBy(ANSWERS_PER_TTL).truncatedTo(ChronoUnit.MILLIS));
            lines.put(
                    "proposal",
                    "ttl from %s; at %s a heartbeat every %s, whose answer may take %s"
                            .formatted(Durations.text(proposedTtl()), Durations.text(planned), period, slowest));
            lines.put("keeps", kept().isEmpty() ? "no optional promise" : String.join(", ", kept()));
            withdrawn().forEach((capability, reason) -> lines.put("not " + capability, reason));
            return lines;
        }

        /** The result for programs. */
        Map<String, Object> fields() {
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("acquireNanos", measured.acquire().toNanos());
            fields.put("heartbeats", measured.heartbeats().fields());
            fields.put("reads", measured.reads().fields());
            ServerClock clock = measured.clock();
            if (clock.isKnown()) {
                fields.put(
                        "serverClock",
                        Map.of(
                                "gainPpm", Math.round(clock.gain()),
                                "gainWithinPpm", Math.round(clock.gainUncertainty()),
                                "stepMillis", clock.step().toMillis()));
            }
            fields.put("proposedTtlMillis", proposedTtl().toMillis());
            fields.put("keeps", kept());
            fields.put("withdrawn", withdrawn());
            fields.put("change", changes());
            return fields;
        }

        private List<String> kept() {
            return measured.traits().capabilities().stream()
                    .map(Arguments::nameOf)
                    .toList();
        }

        private Map<String, String> withdrawn() {
            Map<String, String> withdrawn = new LinkedHashMap<>();
            measured.traits().withdrawn().forEach((key, reason) -> withdrawn.put(Arguments.nameOf(key), reason));
            return withdrawn;
        }
    }
}
