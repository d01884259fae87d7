package io.leasehold.examples.embedded;

import static io.leasehold.examples.support.Child.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.examples.support.Child;
import io.leasehold.examples.support.Children;
import io.leasehold.servers.EtcdLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.spi.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three processes write to one embedded database without a break. Their leases are in etcd. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class EmbeddedDrillTest {

    private static final Duration TTL = Embedded.SPEC.ttl();
    private static final String ACKNOWLEDGED = "acknowledged ";
    private static final int KILLED = 137;
    private static final int TERMINATED = 143;

    @TempDir
    private Path directory;

    @RegisterExtension
    private final Children children = new Children();

    private final List<Child> running = new ArrayList<>();
    private RunningServer etcd;
    private LeaseClient leases;
    private String[] arguments;

    private void start(String engine, boolean hasWatchdog) throws Exception {
        etcd = new EtcdLauncher(Files.createDirectory(directory.resolve("etcd"))).start();
        leases = LeaseClient.open(etcd.uri());
        arguments = new String[] {engine, directory.toString(), etcd.uri(), Boolean.toString(hasWatchdog)};
        fillUp();
    }

    @AfterEach
    void stop() {
        leases.close();
        etcd.close();
    }

    private void fillUp() throws IOException {
        while (running.size() < 3) {
            running.add(children.start(directory, BusyWriter.class, arguments));
        }
        eventually()
                .until(() -> leases.inspect("journal")
                        .filter(record -> record.queue().size() == 2)
                        .isPresent());
    }

    private LeaseRecord record() throws InterruptedException {
        return leases.inspect("journal").orElseThrow();
    }

    private List<Long> writes() {
        return running.stream()
                .map(child -> child.linesAfter(ACKNOWLEDGED).count())
                .toList();
    }

    /** Waits for the next write. */
    private Child writer() {
        List<Long> before = writes();
        List<Long> after = eventually().until(this::writes, now -> !now.equals(before));
        return running.get(Arrays.mismatch(before.toArray(), after.toArray()));
    }

    private void requireNoWriteLost() throws Exception {
        for (Child child : running) {
            child.terminate();
            assertThat(child.awaitExit()).isEqualTo(TERMINATED);
        }
        Set<String> stored = new HashSet<>(Journal.of(arguments[0], directory).entries());
        assertThat(children.linesAfter(ACKNOWLEDGED))
                .isNotEmpty()
                .filteredOn(entry -> !stored.contains(entry))
                .isEmpty();
        assertThat(children.linesAfter("a write failed: ")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"SQLite", "RocksDB"})
    void afterTwentyPausesAndTenKillsANewWriterWorksWithinTwoTtl(String engine) throws Exception {
        start(engine, true);
        for (int round = 0; round < 30; round++) {
            Child old = writer();
            running.remove(old);
            Deadline takeover = new Deadline(TTL.multipliedBy(2), LeaseClock.system());
            if (round % 3 == 2) {
                old.kill();
            } else {
                old.pauseAnywhere();
            }
            writer();
            System.out.println(
                    engine + " has a new writer after " + takeover.elapsed().toMillis() + " ms");
            assertThat(takeover.elapsed()).isLessThan(takeover.timeout());
            assertThat(old.awaitExit()).isEqualTo(KILLED);
            fillUp();
        }
        requireNoWriteLost();
    }

    @ParameterizedTest
    @ValueSource(strings = {"SQLite", "RocksDB"})
    void nobodyIsKilledInTwentyRestartsOrInOutagesOfTheStore(String engine) throws Exception {
        start(engine, true);
        for (int round = 0; round < 20; round++) {
            Child old = running.get((running.indexOf(writer()) + round % 2) % 3);
            running.remove(old);
            old.terminate();
            assertThat(old.awaitExit()).isEqualTo(TERMINATED);
            assertThat(record().queue())
                    .as("the stopped process has left the queue")
                    .hasSize(1);
            fillUp();
        }
        outage(etcd.process()::pause, etcd.process()::resume);
        outage(etcd.process()::kill, etcd.process()::start);
        requireNoWriteLost();
    }

    private void outage(Runnable begin, Runnable end) throws InterruptedException {
        Child old = writer();
        begin.run();
        Thread.sleep(TTL.toMillis());
        assertThat(stalls()).as("the writer has stepped down").isTrue();
        old.awaitLine("the watchdog tells the work of 'journal' to stop");
        end.run();
        writer();
    }

    private boolean stalls() throws InterruptedException {
        List<Long> before = writes();
        Thread.sleep(3 * TTL.toMillis());
        return writes().equals(before);
    }

    /** SQLite has its lock only during a transaction, so a pause can miss that. */
    @ParameterizedTest
    @ValueSource(strings = {"SQLite", "RocksDB"})
    void withoutTheWatchdogAPauseStopsAllWritingUntilSomebodyKillsTheProcess(String engine) throws Exception {
        start(engine, false);
        boolean hasStalled = false;
        for (int round = 0; round < 20 && !hasStalled; round++) {
            fillUp();
            Child old = writer();
            String name = record().holder().orElseThrow().text();
            running.remove(old);
            old.pauseAnywhere();
            hasStalled = stalls();
            if (hasStalled) {
                running.get(0).awaitLine("The previous holder was .*" + Pattern.quote(name));
            }
            old.kill();
            writer();
        }
        assertThat(hasStalled).isTrue();
    }
}
