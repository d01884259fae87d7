package io.leasehold.tck.internal.harness;

import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Runs another JVM with this one's class path. It gets commands in lines on its standard input, and answers each in one line. It is
 * killed at the end.
 */
public final class OtherProcess implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** Precedes each answer, because the JVM's own warnings and an agent's messages go to the standard output too. */
    private static final String ANSWER_MARK = "leasehold-tck-answer:";

    private final Process process;
    private final PrintWriter commands;
    private final BufferedReader answers;

    private OtherProcess(Process process) {
        this.process = process;
        this.commands = new PrintWriter(process.outputWriter(StandardCharsets.UTF_8), true);
        this.answers = process.inputReader(StandardCharsets.UTF_8);
    }

    public static OtherProcess start(Class<?> main, String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:SoftRefLRUPolicyMSPerMB=0", // what only caches hold counts as garbage, for Redeployment
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
        command.addAll(List.of(arguments));
        ProcessBuilder jvm = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
        return new OtherProcess(Unchecked.call(jvm::start));
    }

    /** Starts the production client; {@link #main} lists its commands. */
    public static OtherProcess client(String uri) {
        return start(OtherProcess.class, uri);
    }

    /** Sends a command; the answer comes later. */
    public void send(String... words) {
        commands.println(String.join("\t", words));
    }

    /** Waits for the next answer. */
    public String answer() {
        String line = Unchecked.call(this::readAnswer);
        if (line.startsWith("error")) {
            throw new AssertionError("the other JVM failed; its errors are above. It answers: " + line);
        }
        return line;
    }

    /** Passes all other output on to this JVM's standard error. */
    private String readAnswer() throws IOException {
        for (String line = answers.readLine(); line != null; line = answers.readLine()) {
            int mark = line.indexOf(ANSWER_MARK);
            if (mark != 0) {
                System.err.println(mark < 0 ? line : line.substring(0, mark));
            }
            if (mark >= 0) {
                return line.substring(mark + ANSWER_MARK.length());
            }
        }
        throw new AssertionError("the other JVM ended without an answer; its errors are above");
    }

    /** Runs in the other JVM, and gives what {@link #answer} returns. */
    public static void reply(PrintStream standardOutput, String answer) {
        standardOutput.print(ANSWER_MARK + answer + "\n"); // one write, so that no warning comes before the line's end
        standardOutput.flush();
    }

    public String ask(String... words) {
        send(words);
        return answer();
    }

    /** Lets the other JVM get a lease, and returns its token. */
    public FencingToken acquire(String key, Duration ttl) {
        return FencingToken.parse(ask("acquire", key, ttl.toString()));
    }

    public void pause() {
        ProcessSignals.pause(process.toHandle());
    }

    public void resume() {
        ProcessSignals.resume(process.toHandle());
    }

    /** Ends the JVM by SIGKILL. Returns when it is gone. Repeatable. */
    public void kill() {
        if (!Unchecked.call(() -> process.destroyForcibly().waitFor(10, TimeUnit.SECONDS))) {
            throw new IllegalStateException("process " + process.pid() + " still runs 10 s after SIGKILL");
        }
    }

    @Override
    public void close() {
        kill();
    }

    /**
     * Runs in the other JVM until its input ends. Each line of the input is a command, whose words are separated by tabs. The answer to a
     * failed command begins with {@code error}.
     *
     * <ul>
     *   <li>{@code start}: answers {@code started}
     *   <li>{@code acquire KEY TTL}: waits for the lease; answers its token
     *   <li>{@code held KEY}: answers {@code true} or {@code false}
     *   <li>{@code increment KEY TTL FILE COUNT}: increments the number in the file so many times, each time under a lease of its own;
     *       answers the count
     * </ul>
     */
    public static void main(String[] arguments) throws IOException {
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        PrintStream standardOutput = System.out;
        System.setOut(System.err); // a provider's log would fill the pipe while nobody waits for an answer
        Map<String, Lease> leases = new HashMap<>();
        try (LeaseClient client = LeaseClient.open(arguments[0])) {
            for (String line = commands.readLine(); line != null; line = commands.readLine()) {
                reply(standardOutput, answerTo(line.split("\t", -1), client, leases));
            }
        }
    }

    private static String answerTo(String[] command, LeaseClient client, Map<String, Lease> leases) {
        try {
            return switch (command[0]) {
                case "start" -> "started";
                case "acquire" -> {
                    LeaseSpec spec = LeaseSpec.of(command[1]).ttl(Duration.parse(command[2]));
                    Lease lease = client.acquire(spec, TIMEOUT);
                    leases.put(command[1], lease);
                    yield lease.token().text();
                }
                case "held" ->
                    Boolean.toString(
                            Objects.requireNonNull(leases.get(command[1])).isHeld());
                case "increment" -> {
                    LeaseSpec spec = LeaseSpec.of(command[1]).ttl(Duration.parse(command[2]));
                    for (int i = 0; i < Integer.parseInt(command[4]); i++) {
                        increment(client, spec, Path.of(command[3]));
                    }
                    yield command[4];
                }
                default -> throw new IllegalArgumentException("unknown order: " + command[0]);
            };
        } catch (Exception e) {
            return "error " + e;
        }
    }

    /** Replaces the file in one step, so that a process that should not read it now finds a number, too. */
    private static void increment(LeaseClient client, LeaseSpec spec, Path file)
            throws IOException, InterruptedException {
        try (Lease lease = client.acquire(spec, TIMEOUT)) {
            int before = Integer.parseInt(Files.readString(file));
            lease.requireHeld(Duration.ZERO);
            Path next = Path.of(file + "." + ProcessHandle.current().pid());
            Files.writeString(next, Integer.toString(before + 1));
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        }
    }
}
