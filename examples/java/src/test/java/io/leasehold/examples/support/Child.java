package io.leasehold.examples.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.servers.FailureLogs;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;

/** A JVM that a test has started, and what it has printed. If it serves {@link Commands}, the test can steer it. */
public final class Child {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final Process process;
    private final PrintStream log;
    private final Queue<String> lines = new ConcurrentLinkedQueue<>();
    private final BlockingQueue<String> answers = new LinkedBlockingQueue<>();
    private final Thread listener = new Thread(this::listen, "listener");

    private Child(Process process, PrintStream log) {
        this.process = process;
        this.log = log;
    }

    static Child start(Path directory, Class<?> program, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:-UsePerfData",
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                System.getProperty("java.class.path"),
                program.getName()));
        command.addAll(List.of(arguments));
        PrintStream log = new PrintStream(Files.newOutputStream(FailureLogs.newLog(program.getSimpleName())), true);
        Child child =
                new Child(new ProcessBuilder(command).redirectErrorStream(true).start(), log);
        child.listener.setDaemon(true);
        child.listener.start();
        return child;
    }

    /** Waits for what other processes do. Its timeout only guards against a test that hangs. */
    public static ConditionFactory eventually() {
        return await().atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(50))
                .pollInSameThread();
    }

    private void listen() {
        try (log) {
            process.inputReader().lines().forEach(line -> {
                log.println(line);
                if (line.startsWith(Commands.ANSWER)) {
                    answers.add(line.substring(Commands.ANSWER.length()));
                } else {
                    lines.add(line);
                }
            });
        }
    }

    /** All that it has printed, except for its answers. */
    public List<String> lines() {
        return List.copyOf(lines);
    }

    /** The rest of each line that begins like this. */
    public Stream<String> linesAfter(String prefix) {
        return lines.stream().filter(line -> line.startsWith(prefix)).map(line -> line.substring(prefix.length()));
    }

    /** Returns when a line contains a match of the regular expression. */
    public void awaitLine(String regex) {
        eventually().untilAsserted(() -> assertThat(String.join("\n", lines)).containsPattern(regex));
    }

    public String ask(String command) throws InterruptedException {
        say(command);
        return answer();
    }

    public void say(String command) {
        try {
            process.outputWriter().append(command).append('\n').flush();
        } catch (IOException e) {
            throw new UncheckedIOException("the process has ended after " + lines, e);
        }
    }

    public String answer() throws InterruptedException {
        String answer = answers.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        assertThat(answer).as(() -> "an answer after " + lines).isNotNull();
        return answer;
    }

    /** SIGSTOP, wherever the process is. */
    public void pauseAnywhere() throws IOException, InterruptedException {
        signal("STOP");
        eventually().until(this::isStopped);
    }

    /** SIGSTOP, but not during a write to a {@code file:} lease: that would keep all others from its key until the process continues. */
    public void pause() throws IOException, InterruptedException {
        pauseAnywhere();
        while (writesLeaseFile()) {
            resume();
            pauseAnywhere();
        }
    }

    private boolean isStopped() throws IOException {
        for (Path thread : proc("task")) {
            try {
                if (!Files.readString(thread.resolve("stat")).contains(") T ")) {
                    return false;
                }
            } catch (IOException threadHasEnded) {
                return false;
            }
        }
        return true;
    }

    private boolean writesLeaseFile() throws IOException {
        for (Path descriptor : proc("fd")) {
            if (Files.readSymbolicLink(descriptor).toString().endsWith(".mutex")) {
                return true;
            }
        }
        return false;
    }

    private List<Path> proc(String name) throws IOException {
        try (Stream<Path> entries = Files.list(Path.of("/proc", Long.toString(process.pid()), name))) {
            return entries.toList();
        }
    }

    public void resume() throws IOException, InterruptedException {
        signal("CONT");
    }

    /** SIGTERM. Returns when the process has ended. */
    public void terminate() throws IOException, InterruptedException {
        signal("TERM");
        awaitExit();
    }

    /** SIGKILL, unless the process has ended. Returns when all that it has printed is there. */
    public void kill() throws InterruptedException {
        process.toHandle().destroyForcibly(); // that of Process would close the output
        awaitExit();
    }

    public int awaitExit() throws InterruptedException {
        listener.join();
        return process.waitFor();
    }

    private void signal(String name) throws IOException, InterruptedException {
        Process kill = new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid()).start();
        assertThat(kill.waitFor()).as("kill -" + name).isZero();
    }
}
