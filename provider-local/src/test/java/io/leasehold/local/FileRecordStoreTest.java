package io.leasehold.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.Watch;
import io.leasehold.local.FileRecordStore.Durability;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStoreProvider.HolderWitness;
import io.leasehold.tck.TestRecords;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(300)
@EnabledOnOs(OS.LINUX)
class FileRecordStoreTest {

    private static final String KEY = "orders-db";
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private Path directory;
    private final List<FileRecordStore> opened = new ArrayList<>();

    FileRecordStoreTest(@TempDir Path temporary) throws IOException {
        directory = temporary.toRealPath(); // errors name the real path
    }

    private FileRecordStore open() throws IOException {
        return open(LeaseDirectory.Disk.REAL);
    }

    private FileRecordStore open(LeaseDirectory.Disk disk) throws IOException {
        return open(disk, Durability.POWER_LOSS);
    }

    private FileRecordStore open(LeaseDirectory.Disk disk, Durability durability) throws IOException {
        FileRecordStore store =
                new FileRecordStore(LeaseDirectory.open(directory, disk), durability, HolderWitness.NONE, reason -> {
                    throw new IllegalStateException(reason);
                });
        opened.add(store);
        return store;
    }

    @AfterEach
    void closeAll() {
        opened.forEach(FileRecordStore::close);
    }

    private static Optional<Version> set(FileRecordStore store, String key, Version expected, String text)
            throws InterruptedException {
        return store.compareAndSet(key, expected, TestRecords.record(key, text), TIMEOUT)
                .version();
    }

    private static String read(FileRecordStore store, String key) throws InterruptedException {
        return TestRecords.text(store.read(key, TIMEOUT).orElseThrow());
    }

    private Path recordFile(String key) throws IOException {
        return LeaseDirectory.open(directory, LeaseDirectory.Disk.REAL).record(key);
    }

    private List<Path> files(String suffix) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(suffix)).toList();
        }
    }

    @Test
    void r13_1_hostileKeysHaveFilesOfTheirOwnInsideOfTheDirectory() throws Exception {
        List<String> keys = Stream.of(
                        "a",
                        "A",
                        "../a",
                        "..",
                        ".",
                        "/",
                        "/etc/passwd",
                        "a/b",
                        "a\\b",
                        "{a}",
                        "a b",
                        " a",
                        "a ",
                        "🎉",
                        "🎊",
                        "é",
                        "e\u0301",
                        "ß",
                        "SS",
                        "nul",
                        "con",
                        "~",
                        "$HOME",
                        "%2e%2e",
                        "*",
                        "?",
                        "a.rec",
                        "a.mutex",
                        "x".repeat(512),
                        "x".repeat(511))
                .map(LeaseSpec::requireKey)
                .toList();
        FileRecordStore store = open();
        for (String key : keys) {
            assertThat(set(store, key, Version.ABSENT, key)).isPresent();
        }
        for (String key : keys) {
            assertThat(read(store, key)).isEqualTo(key);
        }
        assertThat(files(".rec")).hasSameSizeAs(keys);
        assertThat(new HashSet<>(files(".rec").stream()
                        .map(file -> file.getFileName().toString().toLowerCase(java.util.Locale.ROOT))
                        .toList()))
                .hasSameSizeAs(keys);
        assertThat(store.keys("", TIMEOUT)).containsExactlyInAnyOrderElementsOf(keys);
        assertThat(store.keys("a.", TIMEOUT)).containsExactlyInAnyOrder("a.rec", "a.mutex");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "leasehold", "{\"database_key\":\"orders-db\"}"})
    void r13_4_aRecordThatCannotBeReadIsNeitherFreeNorOverwritten(String content) throws Exception {
        FileRecordStore store = open();
        Version version = set(store, KEY, Version.ABSENT, "a").orElseThrow();
        Files.writeString(recordFile(KEY), content);
        assertThatThrownBy(() -> store.read(KEY, TIMEOUT)).isInstanceOf(InvalidLeaseRecordException.class);
        assertThatThrownBy(() -> set(store, KEY, version, "b")).isInstanceOf(InvalidLeaseRecordException.class);
        assertThatThrownBy(() -> set(store, KEY, Version.ABSENT, "b")).isInstanceOf(InvalidLeaseRecordException.class);
        assertThat(recordFile(KEY)).hasContent(content);
        assertThat(files(".tmp")).isEmpty();
    }

    @Test
    void aDamagedRecordIsListedWhileItsKeyCanBeRead() throws Exception {
        FileRecordStore store = open();
        set(store, KEY, Version.ABSENT, "abc");
        set(store, "other", Version.ABSENT, "abc");
        byte[] damaged = Files.readAllBytes(recordFile(KEY));
        damaged[damaged.length - 1] ^= 1;
        Files.write(recordFile(KEY), damaged);
        Files.writeString(directory.resolve("0".repeat(64) + ".rec"), "nothing");
        assertThat(store.keys("", TIMEOUT)).containsExactlyInAnyOrder(KEY, "other");
    }

    @Test
    void aFailedForceOfANewFileChangesNothingAndTheNextWriteMaySucceed() throws Exception {
        AtomicBoolean full = new AtomicBoolean(true);
        FileRecordStore store = open((path, channel) -> failIf(full.get()));
        assertThatThrownBy(() -> set(store, KEY, Version.ABSENT, "a"))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining(".tmp");
        assertThat(files(".tmp")).isEmpty();
        full.set(false);
        assertThat(store.read(KEY, TIMEOUT)).isEmpty();
        assertThat(set(store, KEY, Version.ABSENT, "a")).isPresent();
    }

    @Test
    void r3_4_aRecordWhoseNameWasNotForcedIsReadOnlyOnceItIsOnTheDisk() throws Exception {
        AtomicBoolean full = new AtomicBoolean(true);
        CrashingDisk disk = new CrashingDisk(directory.toRealPath());
        FileRecordStore store = open(new FailingDisk(disk, path -> full.get() && Files.isDirectory(path)));
        assertThatThrownBy(() -> set(store, KEY, Version.ABSENT, "a"))
                .isInstanceOf(LeaseOutcomeUnknownException.class)
                .hasMessageContaining(directory.toString());
        assertThatThrownBy(() -> read(store, KEY)).isInstanceOf(LeaseUnavailableException.class);
        full.set(false);
        assertThat(read(store, KEY)).isEqualTo("a");
        disk.losePower();
        assertThat(read(open(), KEY)).isEqualTo("a");
    }

    @Test
    void r3_4_aGrantThatWasNotForcedIsReadOnlyOnceItIsOnTheDisk() throws Exception {
        AtomicBoolean broken = new AtomicBoolean();
        CrashingDisk disk = new CrashingDisk(directory.toRealPath());
        FileRecordStore store = open(new FailingDisk(disk, path -> broken.get()));
        Version first = grant(store, Version.ABSENT, 1).orElseThrow();
        broken.set(true);
        assertThatThrownBy(() -> grant(store, first, 2)).isInstanceOf(LeaseOutcomeUnknownException.class);
        assertThatThrownBy(() -> store.read(KEY, TIMEOUT)).isInstanceOf(LeaseUnavailableException.class);
        broken.set(false);
        assertThat(open(disk).read(KEY, TIMEOUT).orElseThrow().record().generation())
                .isEqualTo(2);
        disk.losePower();
        assertThat(open().read(KEY, TIMEOUT).orElseThrow().record().generation())
                .isEqualTo(2);
    }

    private static Optional<Version> grant(FileRecordStore store, Version expected, long generation)
            throws InterruptedException {
        LeaseRecord record =
                LeaseRecord.neverUsed(KEY).toBuilder().generation(generation).build();
        return store.compareAndSet(KEY, expected, record, TIMEOUT).version();
    }

    /** Some forces fail. */
    private record FailingDisk(CrashingDisk disk, Predicate<Path> fails) implements LeaseDirectory.Disk {
        @Override
        public void force(Path path, FileChannel channel) throws IOException {
            failIf(fails.test(path));
            disk.force(path, channel);
        }

        @Override
        public void write(Path path, FileChannel channel, byte[] bytes, long position) throws IOException {
            disk.write(path, channel, bytes, position);
        }

        @Override
        public void rename(Path from, Path to) throws IOException {
            disk.rename(from, to);
        }
    }

    @Test
    void aWriteIsInDoubtIfTheDirectoryCouldNotBeForcedForAnotherOneMeanwhile() throws Exception {
        CountDownLatch otherFailed = new CountDownLatch(1);
        String other = "other";
        AtomicInteger forces = new AtomicInteger();
        FileRecordStore store = open((path, channel) -> {
            if (Files.isDirectory(path)) {
                boolean first = forces.incrementAndGet() == 1;
                if (first) {
                    awaitQuietly(otherFailed);
                }
                failIf(!first);
            }
        });
        FutureTask<Optional<Version>> slow = new FutureTask<>(() -> set(store, KEY, Version.ABSENT, "a"));
        new Thread(slow).start();
        await().until(() -> forces.get() == 1);
        assertThatThrownBy(() -> set(store, other, Version.ABSENT, "b"))
                .isInstanceOf(LeaseOutcomeUnknownException.class);
        otherFailed.countDown();
        assertThatThrownBy(slow::get).hasCauseInstanceOf(LeaseOutcomeUnknownException.class);
    }

    @Test
    void filesOfASharedDirectoryAreWritableForAllWhoShareIt() throws Exception {
        directory = Files.createDirectory(directory.resolve("shared"));
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwx---"));
        set(open(), KEY, Version.ABSENT, "a");
        assertThat(files(""))
                .hasSize(2)
                .allSatisfy(file -> assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                        .isEqualTo("rw-rw----"));
    }

    @Test
    void aDirectoryWhereNoUserMayReplaceTheFilesOfAnotherIsRefused() throws Exception {
        directory = Files.createDirectory(directory.resolve("sticky"));
        Files.setAttribute(directory, "unix:mode", 01777);
        assertThatThrownBy(this::open)
                .isInstanceOf(UnsafeBackendException.class)
                .hasMessageContainingAll(directory.toString(), "1777", "chmod -t");
    }

    private static void failIf(boolean broken) throws IOException {
        if (broken) {
            throw new IOException("Input/output error, as planned");
        }
    }

    @Test
    void aGrantIsForcedOnceAndWhatMayBeLostIsNot() throws Exception {
        AtomicInteger forces = new AtomicInteger();
        FileRecordStore store = open((path, channel) -> forces.incrementAndGet());
        Version first = grant(store, Version.ABSENT, 1).orElseThrow();
        assertThat(forces).as("the new file and its name").hasValue(2);
        Version heartbeat = grant(store, first, 1).orElseThrow();
        assertThat(grant(store, first, 2)).isEmpty();
        store.read(KEY, TIMEOUT);
        assertThat(forces).hasValue(2);
        Version second = grant(store, heartbeat, 2).orElseThrow();
        assertThat(forces).hasValue(3);
        FileRecordStore fast = open((path, channel) -> forces.incrementAndGet(), Durability.RESTART);
        assertThat(grant(fast, second, 3)).isPresent();
        assertThat(forces).hasValue(3);
    }

    @Test
    void r1_2_aWriteThatFindsTheMutexTakenEndsInTimeAndChangesNothing() throws Exception {
        FileRecordStore store = open();
        Version first = set(store, KEY, Version.ABSENT, "a").orElseThrow();
        Path mutex = files(".mutex").get(0);
        try (Child other = Child.start("lock", mutex.toString())) {
            assertThat(other.answer()).isEqualTo("true");
            assertThatThrownBy(
                            () -> store.compareAndSet(KEY, first, TestRecords.record(KEY, "b"), Duration.ofMillis(200)))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("200 ms");
            assertThat(set(store, "neighbour", Version.ABSENT, "x")).isPresent();
            other.kill();
        }
        assertThat(set(store, KEY, first, "c")).isPresent();
        await().untilAsserted(() -> assertThat(files(".tmp")).isEmpty());
    }

    @Test
    void r1_2_aWriteWhoseCallerGaveUpIsNotApplied() throws Exception {
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch slow = new CountDownLatch(1);
        FileRecordStore store = open((path, channel) -> {
            begun.countDown();
            awaitQuietly(slow);
        });
        assertThatThrownBy(() ->
                        store.compareAndSet(KEY, Version.ABSENT, TestRecords.record(KEY, "a"), Duration.ofSeconds(2)))
                .isInstanceOf(LeaseUnavailableException.class);
        assertThat(begun.getCount())
                .as("writes not begun when their caller gave up")
                .isZero();
        assertThat(files(".tmp")).hasSize(1);
        slow.countDown();
        await().untilAsserted(() -> assertThat(files(".tmp")).isEmpty());
        assertThat(store.read(KEY, TIMEOUT)).isEmpty();
    }

    @Test
    void r1_2_aWriteInDoubtIsReadOnlyWhenItHasEnded() throws Exception {
        CountDownLatch slow = new CountDownLatch(1);
        Version first = set(open(), KEY, Version.ABSENT, "a").orElseThrow();
        FileRecordStore store = open(new LeaseDirectory.Disk() {
            @Override
            public void force(Path path, FileChannel channel) {}

            @Override
            public void write(Path path, FileChannel channel, byte[] bytes, long position) throws IOException {
                awaitQuietly(slow);
                LeaseDirectory.Disk.super.write(path, channel, bytes, position);
            }
        });
        assertThatThrownBy(() -> store.compareAndSet(KEY, first, TestRecords.record(KEY, "b"), Duration.ofSeconds(2)))
                .isInstanceOf(LeaseOutcomeUnknownException.class);
        assertThatThrownBy(() -> store.read(KEY, Duration.ofMillis(200))).isInstanceOf(LeaseUnavailableException.class);
        slow.countDown();
        assertThat(read(store, KEY)).isEqualTo("b");
    }

    private static void awaitQuietly(CountDownLatch latch) throws IOException {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    @Test
    void r6_4_manyWritesThatWaitForAMutexHoldUpNoOtherKey() throws Exception {
        FileRecordStore store = open();
        Version first = set(store, KEY, Version.ABSENT, "a").orElseThrow();
        ExecutorService threads = Executors.newCachedThreadPool();
        try (Child other = Child.start("lock", files(".mutex").get(0).toString())) {
            other.answer();
            List<Future<Optional<Version>>> stuck = new ArrayList<>();
            for (int writer = 0; writer < 40; writer++) {
                stuck.add(threads.submit(() -> set(store, KEY, first, "b")));
            }
            for (int key = 0; key < 20; key++) {
                assertThat(set(store, "free-" + key, Version.ABSENT, "x")).isPresent();
            }
            other.kill();
            int applied = 0;
            for (Future<Optional<Version>> answer : stuck) {
                applied += answer.get().isPresent() ? 1 : 0;
            }
            assertThat(applied).isEqualTo(1);
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void interruptsEndCallsButBreakNoExclusion() throws Exception {
        FileRecordStore store = open();
        FileRecordStore other = open();
        Set<Long> acknowledged = ConcurrentHashMap.newKeySet();
        AtomicInteger repeated = new AtomicInteger();
        AtomicInteger interrupts = new AtomicInteger();
        AtomicBoolean ended = new AtomicBoolean();
        Thread victim = new Thread(() -> {
            while (!ended.get()) {
                try {
                    note(ChildMain.addOne(store), acknowledged, repeated);
                } catch (InterruptedException e) {
                    interrupts.incrementAndGet();
                }
            }
        });
        victim.start();
        while (interrupts.get() < 100 || acknowledged.size() < 200) {
            victim.interrupt();
            note(ChildMain.addOne(other), acknowledged, repeated);
        }
        ended.set(true);
        victim.join();
        Stored last = other.read(ChildMain.COUNTER, TIMEOUT).orElseThrow();
        assertThat(repeated).hasValue(0);
        assertThat(ChildMain.addOne(store)).isEqualTo(ChildMain.number(last) + 1);
    }

    private static void note(long number, Set<Long> acknowledged, AtomicInteger repeated) {
        if (number > 0 && !acknowledged.add(number)) {
            repeated.incrementAndGet();
        }
    }

    @Test
    void anInterruptedThreadIsToldSo() throws Exception {
        FileRecordStore store = open();
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> store.read(KEY, TIMEOUT)).isInstanceOf(InterruptedException.class);
        assertThat(store.read(KEY, TIMEOUT)).isEmpty();
    }

    @Test
    void r2_4_twoClassLoadersOfOneJvmExcludeEachOther() throws Exception {
        int loaders = 2;
        int times = 150;
        ExecutorService threads = Executors.newFixedThreadPool(loaders);
        try {
            List<Callable<Object>> incrementers = new ArrayList<>();
            for (int loader = 0; loader < loaders; loader++) {
                Class<?> copy = ChildMain.isolatedCopy();
                assertThat(copy).isNotEqualTo(ChildMain.class);
                incrementers.add(() ->
                        copy.getMethod("increment", String.class, int.class).invoke(null, directory.toString(), times));
            }
            for (Future<Object> answer : threads.invokeAll(incrementers)) {
                assertThat(answer.get()).isEqualTo((long) times);
            }
        } finally {
            threads.shutdownNow();
        }
        assertThat(read(open(), ChildMain.COUNTER)).isEqualTo(Integer.toString(loaders * times));
    }

    @Test
    void r9_1_aWatchIsWokenByItsOwnStoreAndByOthers() throws Exception {
        FileRecordStore store = open();
        AtomicInteger hints = new AtomicInteger();
        Watch watch = store.watch(KEY, hints::incrementAndGet);
        assertThat(hints).hasValue(1);
        FileRecordStore other = open();
        Version first = set(other, KEY, Version.ABSENT, "a").orElseThrow();
        await().untilAsserted(() -> assertThat(hints).hasValueGreaterThan(1));
        int before = hints.get();
        Version second = set(store, KEY, first, "b").orElseThrow();
        assertThat(hints).hasValueGreaterThan(before);
        AtomicInteger later = new AtomicInteger();
        other.watch(KEY, later::incrementAndGet);
        watch.close();
        int last = hints.get();
        set(other, KEY, second, "c");
        await().untilAsserted(() -> assertThat(later).hasValueGreaterThan(1));
        assertThat(hints).hasValue(last);
    }

    @Test
    void aDirectoryThatWasExchangedIsNotTakenForAnEmptyOne() throws Exception {
        directory = Files.createDirectory(directory.resolve("leases"));
        FileRecordStore store = new FileRecordStore(
                LeaseDirectory.open(directory, LeaseDirectory.Disk.REAL),
                Durability.POWER_LOSS,
                HolderWitness.NONE,
                r -> {});
        opened.add(store);
        set(store, KEY, Version.ABSENT, "a");
        Files.move(directory, directory.resolveSibling("old"));
        assertThatThrownBy(() -> store.read(KEY, TIMEOUT)).isInstanceOf(LeaseUnavailableException.class);
        Files.createDirectory(directory);
        assertThatThrownBy(() -> store.read(KEY, TIMEOUT))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContainingAll(directory.toString(), "replaced or unmounted");
        assertThatThrownBy(() -> set(store, KEY, Version.ABSENT, "b")).isInstanceOf(LeaseUnavailableException.class);
        assertThat(files("")).isEmpty();
    }

    @Test
    void temporaryFilesOfKilledWritersAreSweptAndFreshOnesAreNot() throws Exception {
        FileRecordStore store = open();
        Path old = Files.writeString(directory.resolve("x.1.tmp"), "");
        Path fresh = Files.writeString(directory.resolve("x.2.tmp"), "");
        Instant now = Instant.now();
        Files.setLastModifiedTime(old, FileTime.from(now.minus(Duration.ofHours(2))));
        store.sweep(now.minus(Duration.ofHours(1)));
        await().untilAsserted(() -> assertThat(old).doesNotExist());
        assertThat(fresh).exists();
    }

    @Test
    void r12_1_closingLeavesNoThreadAndNoOpenFile() throws Exception {
        open().close();
        await().untilAsserted(() -> assertThat(threads()).noneMatch(thread -> isOurs(thread.getName())));
        Set<Thread> threadsBefore = threads();
        Set<String> filesBefore = openFiles();
        FileRecordStore store = open();
        for (int key = 0; key < 50; key++) {
            set(store, "key-" + key, Version.ABSENT, "x");
            store.watch("key-" + key, () -> {});
        }
        Set<Thread> started = threads();
        started.removeAll(threadsBefore);
        assertThat(started).anyMatch(thread -> isOurs(thread.getName()));
        Set<String> files = openFiles();
        files.removeAll(filesBefore);
        assertThat(files).hasSizeBetween(1, 8);
        store.close();
        store.close();
        await().untilAsserted(() -> {
            assertThat(started).noneMatch(Thread::isAlive);
            assertThat(openFiles()).doesNotContainAnyElementsOf(files);
        });
        assertThatThrownBy(() -> store.read(KEY, TIMEOUT)).isInstanceOf(IllegalStateException.class);
    }

    private static Set<Thread> threads() {
        return new HashSet<>(Thread.getAllStackTraces().keySet());
    }

    private static boolean isOurs(String threadName) {
        return threadName.startsWith("leasehold");
    }

    /** Descriptors and what they are of, but for class files: the JVM opens those as it comes to them. */
    private static Set<String> openFiles() throws IOException {
        Set<String> open = new HashSet<>();
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            for (Path descriptor : descriptors.toList()) {
                try {
                    open.add(descriptor.getFileName() + " " + Files.readSymbolicLink(descriptor));
                } catch (NoSuchFileException closed) { // why: such as the one of this listing
                }
            }
        }
        open.removeIf(file -> file.endsWith(".jar"));
        return open;
    }
}
