package io.leasehold.cli;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A {@code leasehold} command in a JVM of its own, with its output in files. */
public final class RunningCommand implements AutoCloseable {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /** A build in the background may have begun with signals ignored, which the command would respect. */
    private static final List<String> WITH_ALL_SIGNALS =
            System.getProperty("os.name", "").equals("Linux")
                    ? List.of("env", "--default-signal=TERM,INT,HUP,USR1,USR2")
                    : List.of();

    /** The launchers allow this too. Otherwise the JVM would write its warnings among the command's messages. */
    private static final List<String> ACCESS_OF_DRIVERS =
            List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow");

    private final Process process;
    private final Path out;
    private final Path err;

    private RunningCommand(Process process, Path out, Path err) {
        this.process = process;
        this.out = out;
        this.err = err;
    }

    /** The words that start the command from this test's class path. */
    static List<String> commandLine(String... args) {
        return commandLineOf(System.getProperty("java.class.path"), args);
    }

    /** The same with the jars of another build. */
    public static List<String> commandLineOf(String classPath, String... args) {
        return commandLineOf(ACCESS_OF_DRIVERS, classPath, args);
    }

    static List<String> commandLineOf(List<String> jvmOptions, String classPath, String... args) {
        List<String> line = new ArrayList<>(WITH_ALL_SIGNALS);
        line.addAll(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xmx64m"));
        line.addAll(jvmOptions);
        line.addAll(List.of("-cp", classPath, "io.leasehold.cli.Main"));
        line.addAll(List.of(args));
        return line;
    }

    /** The words that start {@code exec}, {@code elect} or {@code gate} quickly, for {@code file:} only; see {@link JobJars}. */
    public static List<String> jobLine() {
        return commandLineOf(
                List.of("-XX:CompileThresholdScaling=10", "-XX:SharedArchiveFile=" + JobJars.ARCHIVE, "-Xlog:cds*=off"),
                JobJars.JAR.toString());
    }

    /** Starts the command with the {@link #jobLine}. */
    public static RunningCommand startJob(Path directory, String... args) {
        return startJob(directory, Path.of("/dev/null"), Map.of(), args);
    }

    public static RunningCommand startJob(Path directory, Path input, Map<String, String> environment, String... args) {
        return start(jobLine(), directory, input, environment, args);
    }

    public static RunningCommand start(Path directory, String... args) {
        return start(directory, Path.of("/dev/null"), Map.of(), args);
    }

    public static RunningCommand start(Path directory, Path input, Map<String, String> environment, String... args) {
        return start(commandLine(), directory, input, environment, args);
    }

    static RunningCommand start(
            List<String> line, Path directory, Path input, Map<String, String> environment, String... args) {
        try {
            String name = args.length > 0 && args[0].matches("[a-z]+") ? args[0] : "leasehold";
            Path out = Files.createTempFile(directory, name + "-", ".out.log");
            Path err = Files.createFile(Path.of(out.toString().replaceFirst("out\\.log$", "err.log")));
            ProcessBuilder builder = new ProcessBuilder(
                            Stream.concat(line.stream(), Stream.of(args)).toList())
                    .redirectInput(input.toFile())
                    .redirectOutput(out.toFile())
                    .redirectError(err.toFile());
            builder.environment().keySet().removeAll(List.of("LEASEHOLD_PROVIDER", "LEASEHOLD_URI"));
            builder.environment().put("LC_ALL", "C.UTF-8");
            builder.environment().put("XDG_STATE_HOME", directory + "/state");
            builder.environment().putAll(environment);
            return new RunningCommand(builder.start(), out, err);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public long pid() {
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    public int exitCode() throws InterruptedException {
        if (!process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
            throw new AssertionError("still runs; it said: " + out() + err());
        }
        return process.exitValue();
    }

    /** Waits no longer than that. */
    public boolean endsWithin(Duration patience) throws InterruptedException {
        return process.waitFor(patience.toMillis(), TimeUnit.MILLISECONDS);
    }

    public String out() {
        return read(out);
    }

    public byte[] outBytes() {
        try {
            return Files.readAllBytes(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public String err() {
        return read(err);
    }

    /** This process, its guard, and all processes of its COMMAND. */
    public List<Long> group() {
        return Stream.concat(Stream.of(process.pid()), process.descendants().map(ProcessHandle::pid))
                .toList();
    }

    /** The process that guards COMMAND: the child that leads another session than COMMAND's. */
    public long guard(long session) {
        return process.children()
                .map(ProcessHandle::pid)
                .filter(pid -> pid != session)
                .findFirst()
                .orElseThrow();
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        List<Long> all = group();
        Kill.send("KILL", all.stream().filter(Kill::isRunning).toList());
        process.onExit().join();
    }
}
