package io.leasehold.benchmarks;

import static io.leasehold.benchmarks.Figure.Role.LIMIT;
import static io.leasehold.benchmarks.Figure.Role.OURS;
import static io.leasehold.benchmarks.Figure.Role.RIVAL;
import static java.util.Objects.requireNonNull;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.benchmarks.Figure.Role;
import io.leasehold.benchmarks.Sampler.Sample;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;

/** Measures by JMH what needs no server: {@code local:}, {@code file:}, and the question whether a lease is held. */
public final class JvmBenchmarks {

    private static final String FREE_KEY = "free key, JMH";

    private JvmBenchmarks() {}

    /** A method that JMH measures, and where its figure belongs. */
    private record Method(String name, Role role, String work, String subject) {}

    static List<Figure> isHeld(Sampler sampler) throws RunnerException {
        return measure(
                sampler,
                Local.class,
                "ns",
                new Method("isHeld", OURS, "isHeld()", "leasehold"),
                new Method("nanoTime", LIMIT, "isHeld()", "System.nanoTime()"));
    }

    static List<Figure> local(Sampler sampler) throws RunnerException {
        return measure(
                sampler,
                Local.class,
                "ns",
                new Method("acquireAndRelease", OURS, FREE_KEY, "leasehold"),
                new Method("lockAndSemaphore", RIVAL, FREE_KEY, "ReentrantLock + Semaphore"),
                new Method("inspect", OURS, "inspect local", "leasehold"),
                new Method("mapGet", LIMIT, "inspect local", "ConcurrentHashMap.get"));
    }

    static List<Figure> file(Sampler sampler) throws RunnerException {
        return measure(
                sampler,
                Disk.class,
                "us",
                new Method("acquireAndRelease", OURS, FREE_KEY, "leasehold"),
                new Method("twoForcedWrites", LIMIT, FREE_KEY, "two forced writes of a file"),
                new Method("fileLock", RIVAL, FREE_KEY, "FileChannel.lock, which survives nothing"));
    }

    /** In each round, every method runs in a JVM of its own. */
    private static List<Figure> measure(Sampler sampler, Class<?> type, String unit, Method... methods)
            throws RunnerException {
        Map<String, Figure> figures = new LinkedHashMap<>();
        for (int round = 0; round < sampler.pick(1, 5); round++) {
            for (Method method : methods) {
                RunResult result = run(sampler, type.getCanonicalName() + "." + method.name());
                Sample time = new Sample(
                        method.work(), unit, result.getPrimaryResult().getScore());
                // the fraction is what JMH and timers allocate
                Sample allocated = new Sample(
                        method.work() + ": allocation",
                        "B/op",
                        Math.rint(requireNonNull(result.getSecondaryResults().get("gc.alloc.rate.norm"))
                                .getScore()));
                sampler.add(time, method.subject(), method.role(), figures);
                sampler.add(allocated, method.subject(), method.role(), figures);
            }
        }
        return List.copyOf(figures.values());
    }

    private static RunResult run(Sampler sampler, String method) throws RunnerException {
        TimeValue time = TimeValue.milliseconds(sampler.pick(300, 500));
        return new Runner(new OptionsBuilder()
                        .include("^" + method.replace(".", "\\.") + "$")
                        .forks(1)
                        .warmupIterations(sampler.pick(1, 12))
                        .warmupTime(time)
                        .measurementIterations(sampler.pick(1, 3))
                        .measurementTime(time)
                        .addProfiler(GCProfiler.class)
                        .jvmArgsAppend("-Xmx512m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error")
                        .shouldFailOnError(true)
                        .verbosity(VerboseMode.SILENT)
                        .build())
                .runSingle();
    }

    /** {@code local:} and what the JDK has for the threads of one JVM. */
    @State(Scope.Benchmark)
    @BenchmarkMode(Mode.AverageTime)
    @OutputTimeUnit(TimeUnit.NANOSECONDS)
    @SuppressWarnings("NullAway.Init") // JMH calls the set-up first
    public static class Local {
        private final String used = "used";
        private final LeaseSpec free = LeaseSpec.of("free");
        private final ReentrantLock lock = new ReentrantLock();
        private final Semaphore semaphore = new Semaphore(1);
        private final ConcurrentHashMap<String, LeaseRecord> map = new ConcurrentHashMap<>();
        private LeaseClient client;
        private Lease held;

        @Setup
        public void open() throws InterruptedException {
            client = LeaseClient.open("local:bench");
            held = client.acquire(LeaseSpec.of("held").ttl(Duration.ofMinutes(1)));
            client.acquire(LeaseSpec.of(used)).release();
            map.put(used, client.inspect(used).orElseThrow());
        }

        @TearDown
        public void close() {
            client.close();
        }

        @Benchmark
        public Lease acquireAndRelease() throws InterruptedException {
            Lease lease = client.acquire(free);
            lease.release();
            return lease;
        }

        /** The lock excludes other threads only. The semaphore, like a lease, also excludes other callers on the same thread. */
        @Benchmark
        public boolean lockAndSemaphore() throws InterruptedException {
            lock.lock();
            try {
                semaphore.acquire();
                semaphore.release();
            } finally {
                lock.unlock();
            }
            return lock.isLocked();
        }

        @Benchmark
        public boolean isHeld() {
            return held.isHeld();
        }

        /** The limit of {@link #isHeld}: every answer has to read the clock. */
        @Benchmark
        public long nanoTime() {
            return System.nanoTime();
        }

        @Benchmark
        public Optional<LeaseRecord> inspect() throws InterruptedException {
            return client.inspect(used);
        }

        @Benchmark
        public @Nullable LeaseRecord mapGet() {
            return map.get(used);
        }
    }

    /** {@code file:}, the least that writes a record so that it survives a power failure, and the file lock of the JDK. */
    @State(Scope.Benchmark)
    @BenchmarkMode(Mode.AverageTime)
    @OutputTimeUnit(TimeUnit.MICROSECONDS)
    @SuppressWarnings("NullAway.Init") // JMH calls the set-up first
    public static class Disk {
        private final LeaseSpec free = LeaseSpec.of("free");
        private final byte[] record = new byte[400];
        private Path directory;
        private LeaseClient client;
        private FileChannel lock;

        @Setup
        public void open() throws IOException {
            directory = Server.newDirectory();
            client = LeaseClient.open("file://" + directory.resolve("leases"));
            lock = FileChannel.open(directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        }

        @TearDown
        public void close() throws IOException {
            client.close();
            lock.close();
            Server.delete(directory);
        }

        @Benchmark
        public Lease acquireAndRelease() throws InterruptedException {
            Lease lease = client.acquire(free);
            lease.release();
            return lease;
        }

        /** Writes, forces and renames a file, and forces the directory. Twice. */
        @Benchmark
        public void twoForcedWrites() throws IOException {
            write();
            write();
        }

        private void write() throws IOException {
            Path draft = directory.resolve("bare.new");
            try (FileChannel channel = FileChannel.open(
                    draft, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE)) {
                channel.write(ByteBuffer.wrap(record));
                channel.force(true);
            }
            Files.move(draft, directory.resolve("bare"), StandardCopyOption.ATOMIC_MOVE);
            try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
                channel.force(true);
            }
        }

        @Benchmark
        public boolean fileLock() throws IOException {
            FileLock held = lock.lock();
            held.release();
            return held.isShared();
        }
    }
}
