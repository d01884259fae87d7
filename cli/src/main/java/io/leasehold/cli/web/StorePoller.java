package io.leasehold.cli.web;

import io.leasehold.Durations;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseRecord;
import io.leasehold.cli.show.GraceWatch;
import io.leasehold.cli.show.LeaseMonitor;
import io.leasehold.cli.show.RecordView;
import io.leasehold.internal.GracePeriods;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads all records for a {@link LeaseMonitor}, and bounds the load on the store. It pauses between the pages of a poll and between two polls, for as
 * long as the reads before have earned. While no browser asks, it goes on slowly, so that the page can tell what was lost meanwhile. In a poll that
 * takes long, it reads the held keys again between the pages.
 *
 * <p>One thread polls. Any thread may call {@link #browserAsked}.
 */
final class StorePoller {

    /** By so much it is slower while no browser asks. */
    static final int IDLE_SLOWDOWN = 20;

    /** Without a browser it also rests so many times as long as it has read: a store may go through all its keys to find those of a prefix. */
    private static final int IDLE_REST = 4;

    private static final int READS_BETWEEN_PAUSES = 500;
    private static final int HELD_KEYS_PER_PAGE = 500;
    private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration BROWSER_STAYS = Duration.ofSeconds(10);

    /** So soon a pause notices a new browser. */
    private static final Duration NAP = Duration.ofMillis(100);

    private final LeaseMonitor monitor;
    private final Duration period;
    private final int readsPerSecond;
    private final LeaseClock clock;
    private final Sleeper sleeper;
    private final GraceWatch graceWatch = new GraceWatch(this::now);
    private volatile long watchedUntilNanos;
    private long resumedNanos;
    private long reads;

    /** Lets time pass on the clock. */
    @FunctionalInterface
    interface Sleeper {
        void sleep(Duration time) throws InterruptedException;
    }

    StorePoller(LeaseMonitor monitor, Duration period, int readsPerSecond, LeaseClock clock, Sleeper sleeper) {
        this.monitor = monitor;
        this.period = period;
        this.readsPerSecond = readsPerSecond;
        this.clock = clock;
        this.sleeper = sleeper;
        this.watchedUntilNanos = clock.nanoTime();
    }

    void browserAsked() {
        watchedUntilNanos = clock.nanoTime() + period.plus(BROWSER_STAYS).toNanos();
    }

    /** Reads all records. If that fails, the next poll begins again. */
    void poll(LeaseClient client, String prefix) throws InterruptedException {
        resumedNanos = clock.nanoTime();
        monitor.begin(now());
        try {
            client.admin().scan(prefix, PAGE_TIMEOUT, (page, unreadable) -> {
                List<LeaseRecord> records = RecordView.ofApplications(page);
                graceWatch.saw(records);
                askForGracePeriod(client);
                saw(records, unreadable);
                if (reads >= READS_BETWEEN_PAUSES) {
                    pause(client, Duration.ZERO);
                    monitor.begin(now());
                    readHeldKeysAgain(client);
                }
                monitor.begin(now());
            });
        } catch (RuntimeException e) {
            resumedNanos = clock.nanoTime(); // the wait for a store that is away is no load
            throw e;
        }
        askForGracePeriod(client); // a server that has lost all records has shown no page
        monitor.sawAll(now(), clock.nanoTime());
    }

    private void askForGracePeriod(LeaseClient client) throws InterruptedException {
        monitor.sawGracePeriod(graceWatch.ask(GracePeriods.of(client)));
    }

    private void saw(List<LeaseRecord> records, List<InvalidLeaseRecordException> unreadable) {
        reads += records.size() + unreadable.size();
        monitor.saw(records, unreadable, now(), clock.nanoTime());
    }

    private void readHeldKeysAgain(LeaseClient client) throws InterruptedException {
        for (String key : monitor.heldKeysReadBefore(clock.nanoTime() - period.toNanos(), HELD_KEYS_PER_PAGE)) {
            read(client, key);
            monitor.begin(now());
        }
    }

    private void read(LeaseClient client, String key) throws InterruptedException {
        List<LeaseRecord> record = new ArrayList<>();
        try {
            client.inspect(key).ifPresentOrElse(record::add, () -> reads++);
            saw(record, List.of());
        } catch (InvalidLeaseRecordException e) {
            saw(List.of(), List.of(e));
        }
    }

    private void readKeysAtLimit(LeaseClient client) throws InterruptedException {
        try {
            for (String key : monitor.takeKeysAtLimit(now())) {
                monitor.begin(now());
                read(client, key);
            }
        } catch (LeaseException e) {
            // the next poll reports a store that is away, and the end of these leases stays unclear
        }
    }

    /** Waits until more records may be read, and at least for that time. */
    void pause(LeaseClient client, Duration minPause) throws InterruptedException {
        long start = clock.nanoTime();
        Duration watched = Durations.max(minPause, Duration.ofSeconds(reads).dividedBy(readsPerSecond));
        Duration idle = Durations.max(
                Durations.max(
                        minPause, Duration.ofSeconds(reads * IDLE_SLOWDOWN).dividedBy(readsPerSecond)),
                Duration.ofNanos(start - resumedNanos).multipliedBy(IDLE_REST));
        while (true) {
            readKeysAtLimit(client);
            long now = clock.nanoTime();
            Duration left = (watchedUntilNanos - now > 0 ? watched : idle).minusNanos(now - start);
            if (left.isNegative() || left.isZero()) {
                break;
            }
            sleeper.sleep(Durations.min(left, NAP));
        }
        reads = 0;
        resumedNanos = clock.nanoTime();
    }

    private Instant now() {
        return Instant.ofEpochMilli(clock.wallMillis());
    }
}
