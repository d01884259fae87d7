package io.leasehold.tck;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.StaleTokenException;
import io.leasehold.manifest.FencedManifest;
import io.leasehold.manifest.ManifestStore;
import io.leasehold.manifest.ManifestStore.Stored;
import io.leasehold.spi.DaemonThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests a {@link ManifestStore}, alone and under a {@link FencedManifest}. Extend it, and say how the store is opened:
 *
 * <pre>{@code
 * class MyManifestStoreTest extends ManifestStoreTck {
 *     private final String name = "manifest-" + UUID.randomUUID();
 *
 *     @Override
 *     protected ManifestStore open() {
 *         return new MyManifestStore(client, name);
 *     }
 * }
 * }</pre>
 *
 * <p>JUnit makes a new instance for each test. An instance stands for one object, which does not exist at first. The
 * tests of faults are skipped as {@code untested} unless you override {@link #loseNextAnswer} and {@link #silence}.
 */
@Timeout(120)
public abstract class ManifestStoreTck {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration SHORT = Duration.ofMillis(300);

    /** How late a call may end on a busy machine. */
    private static final Duration GRACE = Duration.ofSeconds(5);

    private static final int WRITERS = 4;
    private static final int ROUNDS = 15;

    private final List<ManifestStore> opened = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool(DaemonThreads.named("tck-manifest"));

    /** For subclasses. */
    protected ManifestStoreTck() {}

    /** Opens a store on the object of this instance, as another process would. A test calls it several times, and closes each store at its end. */
    protected abstract ManifestStore open() throws Exception;

    /**
     * Lets the server apply the next write, and loses its answer once, for example with {@link FaultProxy#drop}.
     *
     * @return false if that is not possible, which is the default
     */
    protected boolean loseNextAnswer() throws Exception {
        return false;
    }

    /**
     * Keeps all answers from the stores until the test ends, for example with {@link FaultProxy#cut()}.
     *
     * @return false if that is not possible, which is the default
     */
    protected boolean silence() throws Exception {
        return false;
    }

    @AfterEach
    final void closeStores() {
        threads.shutdownNow();
        opened.forEach(ManifestStore::close);
    }

    @Test
    final void aMissingObjectIsAbsentAndTheCheckOfConditionsLeavesItSo() throws Exception {
        ManifestStore store = store();
        store.requireConditions(TIMEOUT);

        assertThat(store.read(TIMEOUT)).as("an object that nobody wrote").isEmpty();
        assertThat(store.version(TIMEOUT)).as("its version").isEqualTo(ManifestStore.ABSENT);
        assertThat(store.location()).as("its location").isNotBlank();
    }

    @Test
    final void theCheckOfConditionsLeavesAnObjectAlone() throws Exception {
        String version = write(store(), ManifestStore.ABSENT, bytes("first"));

        store().requireConditions(TIMEOUT);

        requireStored(store(), bytes("first"), version);
    }

    @Test
    final void anObjectIsCreatedOnlyOnce() throws Exception {
        String version = write(store(), ManifestStore.ABSENT, bytes("first"));

        assertThat(store().replace(ManifestStore.ABSENT, bytes("second"), TIMEOUT))
                .as("the creation of an object that exists")
                .isEmpty();
        requireStored(store(), bytes("first"), version);
    }

    @Test
    final void aWriteWithAnOldVersionIsRefused() throws Exception {
        ManifestStore late = store();
        String first = write(late, ManifestStore.ABSENT, bytes("one"));
        String second = write(store(), first, bytes("two"));

        assertThat(late.replace(first, bytes("old"), TIMEOUT))
                .as("a write that expects a version which was replaced")
                .isEmpty();
        requireStored(late, bytes("two"), second);
    }

    @Test
    final void eachWriteHasANewVersionThatAllStoresSeeAtOnce() throws Exception {
        ManifestStore writer = store();
        ManifestStore reader = store();
        List<String> versions = new ArrayList<>(List.of(ManifestStore.ABSENT));
        for (int round = 0; round < ROUNDS; round++) {
            byte[] bytes = filled(100, round); // of one length, and within one tick of a coarse clock
            String version = write(writer, versions.get(round), bytes);
            assertThat(version).as("the version of new bytes").isNotIn(versions);
            versions.add(version);
            requireStored(reader, bytes, version);
        }
    }

    @Test
    final void anyBytesUpToTheLimitComeBackUnchanged() throws Exception {
        ManifestStore store = store();
        byte[] longest = new byte[ManifestStore.MAX_BYTES];
        new Random(1).nextBytes(longest);
        String version = ManifestStore.ABSENT;
        for (byte[] bytes : List.of(longest, bytes(" \r\n\0 "), new byte[0])) {
            version = write(store, version, bytes.clone());
            requireStored(store, bytes, version);
        }
    }

    @Test
    final void ofSimultaneousWritesExactlyOneIsApplied() throws Exception {
        List<ManifestStore> stores = new ArrayList<>();
        for (int writer = 0; writer < WRITERS; writer++) {
            stores.add(store());
        }
        CyclicBarrier start = new CyclicBarrier(WRITERS);
        String version = ManifestStore.ABSENT;
        for (int round = 0; round < ROUNDS; round++) {
            String expected = version;
            List<Future<Optional<Stored>>> writes = new ArrayList<>();
            for (ManifestStore store : stores) {
                byte[] bytes = bytes("round " + round + ", writer " + writes.size());
                writes.add(threads.submit(() -> {
                    start.await();
                    return store.replace(expected, bytes, TIMEOUT).map(written -> new Stored(bytes, written));
                }));
            }
            List<Stored> applied = new ArrayList<>();
            for (Future<Optional<Stored>> write : writes) {
                write.get().ifPresent(applied::add);
            }
            assertThat(applied)
                    .as("the acknowledged ones of simultaneous writes with one condition")
                    .hasSize(1);
            version = applied.get(0).version();
            requireStored(stores.get(0), applied.get(0).bytes(), version);
        }
    }

    @Test
    final void aReaderSeesWholeWritesWithTheirOwnVersions() throws Exception {
        int length = 64 * 1024;
        ManifestStore writer = store();
        ManifestStore reader = store();
        List<String> versions = new ArrayList<>(List.of(write(writer, ManifestStore.ABSENT, filled(length, 0))));
        Future<Boolean> writing = threads.submit(() -> {
            for (int round = 1; round <= ROUNDS; round++) {
                versions.add(write(writer, versions.get(round - 1), filled(length, round)));
            }
            return true;
        });
        List<Stored> seen = new ArrayList<>();
        do {
            Optional<Stored> found = reader.read(TIMEOUT);
            assertThat(found).as("an object while it is replaced").isPresent();
            byte[] bytes = found.get().bytes();
            assertThat(bytes.length > 0 && Arrays.equals(bytes, filled(length, bytes[0])))
                    .as("whether a read during a write returns the bytes of one whole write")
                    .isTrue();
            seen.add(new Stored(Arrays.copyOf(bytes, 1), found.get().version()));
        } while (!writing.isDone());
        writing.get();

        for (Stored stored : seen) {
            assertThat(stored.version())
                    .as("the version that came with the bytes of write %d", stored.bytes()[0])
                    .isEqualTo(versions.get(stored.bytes()[0]));
        }
    }

    @Test
    final void aSuccessorKeepsTheContentAndShutsTheOldWriterOut() throws Exception {
        FencedManifest reader = FencedManifest.of(store(), TIMEOUT);
        FencedManifest.Writer old = FencedManifest.of(store(), TIMEOUT).enter(fence(1));
        old.commit(bytes("acknowledged"));
        FencedManifest.Snapshot before = reader.read();
        assertThat(reader.hasChangedSince(before)).as("changed without a write").isFalse();

        FencedManifest.Writer successor = FencedManifest.of(store(), TIMEOUT).enter(fence(2));
        assertThat(successor.content()).isEqualTo(bytes("acknowledged"));
        assertThat(catchThrowable(() -> old.commit(bytes("late"))))
                .as("what the old writer's commit throws")
                .isInstanceOf(StaleTokenException.class);
        successor.commit(bytes("next"));

        assertThat(reader.hasChangedSince(before)).as("changed after a commit").isTrue();
        assertThat(reader.read().content()).isEqualTo(bytes("next"));
    }

    @Test
    final void anEmptyObjectIsADamagedManifestAndNoMissingOne() throws Exception {
        String version = write(store(), ManifestStore.ABSENT, new byte[0]);
        FencedManifest manifest = FencedManifest.of(store(), TIMEOUT);

        assertThat(catchThrowable(manifest::read))
                .as("what the read of an empty object throws")
                .isInstanceOf(InvalidLeaseRecordException.class);
        assertThat(catchThrowable(() -> manifest.enter(fence(1)))).isInstanceOf(InvalidLeaseRecordException.class);
        requireStored(store(), new byte[0], version);
    }

    @Test
    final void aLostAnswerIsNeitherARefusalNorUnavailable() throws Exception {
        ManifestStore store = store();
        String first = write(store, ManifestStore.ABSENT, bytes("first"));
        assumeTrue(loseNextAnswer(), "untested: the test cannot lose an answer");

        assertThat(catchThrowable(() -> store.replace(first, bytes("second"), TIMEOUT)))
                .as("what a write throws whose answer is lost; nothing, if it was repeated")
                .isNotNull()
                .isNotInstanceOf(LeaseUnavailableException.class);
        assertThat(store.read(TIMEOUT).orElseThrow().bytes()).isEqualTo(bytes("second"));
    }

    @Test
    final void aCommitWhoseAnswerIsLostIsAcknowledged() throws Exception {
        FencedManifest manifest = FencedManifest.of(store(), TIMEOUT);
        FencedManifest.Writer writer = manifest.enter(fence(1));
        assumeTrue(loseNextAnswer(), "untested: the test cannot lose an answer");

        writer.commit(bytes("first"));
        assertThat(manifest.read().content()).isEqualTo(bytes("first"));
        writer.commit(bytes("second"));
        assertThat(manifest.read().content()).isEqualTo(bytes("second"));
    }

    @Test
    final void withoutAnswersEachCallFailsAtItsTimeout() throws Exception {
        ManifestStore store = store();
        String first = write(store, ManifestStore.ABSENT, bytes("first"));
        assumeTrue(silence(), "untested: the test cannot silence the server");

        requireFailure("a read", threads.submit(() -> store.read(SHORT)));
        requireFailure("a request for the version", threads.submit(() -> store.version(SHORT)));
        assertThat(requireFailure("a write", threads.submit(() -> store.replace(first, bytes("second"), SHORT))))
                .as("what a write throws that may still arrive")
                .isNotInstanceOf(LeaseUnavailableException.class);
    }

    @Test
    final void anInterruptEndsACallThatWaitsForAnAnswer() throws Exception {
        ManifestStore store = store();
        String first = write(store, ManifestStore.ABSENT, bytes("first"));
        assumeTrue(silence(), "untested: the test cannot silence the server");
        Future<?> read = threads.submit(() -> store.read(TIMEOUT));
        Future<?> write = threads.submit(() -> store.replace(first, bytes("second"), TIMEOUT));
        requireFailure("a read", threads.submit(() -> store.read(SHORT))); // meanwhile the other two are sent

        threads.shutdownNow();

        requireFailure("an interrupted read", read);
        requireFailure("an interrupted write", write);
    }

    private ManifestStore store() throws Exception {
        ManifestStore store = open();
        opened.add(store);
        return store;
    }

    private static String write(ManifestStore store, String expected, byte[] bytes) throws Exception {
        Optional<String> version = store.replace(expected, bytes, TIMEOUT);
        assertThat(version)
                .as("the result of a write that expects the present version '%s'", expected)
                .isPresent();
        return version.get();
    }

    private static void requireStored(ManifestStore store, byte[] bytes, String version) throws Exception {
        Optional<Stored> found = store.read(TIMEOUT);
        assertThat(found).as("an object of %d bytes", bytes.length).isPresent();
        assertThat(Arrays.mismatch(found.get().bytes(), bytes))
                .as("the first byte in which a read differs from the last acknowledged write")
                .isEqualTo(-1);
        assertThat(found.get().version()).as("the version of a read").isEqualTo(version);
        assertThat(store.version(TIMEOUT)).as("the version without a read").isEqualTo(version);
    }

    private static Throwable requireFailure(String what, Future<?> call) {
        Throwable failure = catchThrowable(() -> call.get(SHORT.plus(GRACE).toNanos(), TimeUnit.NANOSECONDS));
        assertThat(failure)
                .as("how %s without an answer ends; it has to throw in time", what)
                .isInstanceOf(ExecutionException.class);
        return Optional.ofNullable(failure.getCause()).orElse(failure);
    }

    private static Fence fence(long generation) {
        return new Fence("manifest-tck", new FencingToken(1, generation), LeaseId.random());
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static byte[] filled(int length, int value) {
        byte[] bytes = new byte[length];
        Arrays.fill(bytes, (byte) value);
        return bytes;
    }
}
