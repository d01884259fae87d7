package io.leasehold.examples.springboot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.servers.FailureLogs;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;

/** A process that runs an application, and what it has printed. */
public final class Instance implements AutoCloseable {

    /** The tests have a driver on their class path, and not every application a database. */
    static final String WITHOUT_DATABASE =
            "--spring.autoconfigure.exclude=org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration";

    /** Only the wallet uses JPA. */
    static final String WITHOUT_JPA = "--spring.autoconfigure.exclude="
            + "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration,"
            + "org.springframework.boot.data.jpa.autoconfigure.DataJpaRepositoriesAutoConfiguration";

    /** The example's own file has the settings of the wallet. */
    static final String WITHOUT_WALLET_SETTINGS = "--spring.config.name=none";

    private final Process process;
    private final PrintStream log;
    private final List<String> lines = new CopyOnWriteArrayList<>();
    private final Thread listener = new Thread(this::listen, "listener");

    private Instance(Process process, PrintStream log) {
        this.process = process;
        this.log = log;
    }

    /** Returns at once. The application is configured by its arguments, such as {@code --leasehold.ttl=2s}. */
    public static Instance start(Class<?> application, String... settings) throws IOException {
        List<String> command = Stream.concat(
                        Stream.of(
                                Path.of(System.getProperty("java.home"), "bin", "java")
                                        .toString(),
                                "-Xmx128m",
                                "-XX:+UseSerialGC",
                                "-XX:TieredStopAtLevel=1",
                                "-Dh2.bindAddress=127.0.0.1",
                                // the tests have another one on their class path
                                "-Dslf4j.provider=ch.qos.logback.classic.spi.LogbackServiceProvider",
                                "-cp",
                                System.getProperty("java.class.path"),
                                application.getName()),
                        Stream.of(settings))
                .toList();
        PrintStream log = new PrintStream(Files.newOutputStream(FailureLogs.newLog(application.getSimpleName())), true);
        Instance instance = new Instance(
                new ProcessBuilder(command).redirectErrorStream(true).start(), log);
        instance.listener.setDaemon(true);
        instance.listener.start();
        return instance;
    }

    private void listen() {
        try (log) {
            process.inputReader().lines().forEach(line -> {
                log.println(line);
                lines.add(line);
            });
        } catch (UncheckedIOException e) {
            lines.add("(killed)");
        }
    }

    /** Everything that it has printed so far. */
    public List<String> lines() {
        return lines;
    }

    public long count(String text) {
        return lines.stream().filter(line -> line.contains(text)).count();
    }

    /** Returns when it has printed this text. */
    public void awaitText(String text) {
        assertThat(prints(text, Duration.ofMinutes(5)))
                .as("'%s' among %s", text, lines)
                .isTrue();
    }

    /** Whether it prints this text within that time. */
    public boolean prints(String text, Duration timeout) {
        try {
            await().atMost(timeout).until(() -> count(text) > 0 || !process.isAlive());
        } catch (ConditionTimeoutException e) {
            return false;
        }
        return count(text) > 0;
    }

    public void say(String line) throws IOException {
        process.outputWriter().append(line).append('\n').flush();
    }

    public void signal(String name) throws IOException, InterruptedException {
        Process kill = new ProcessBuilder("kill", "-" + name, Long.toString(process.pid())).start();
        assertThat(kill.waitFor()).as("kill -" + name).isZero();
    }

    /** Ends it in order, as a new deployment does. Returns when it has ended, and all that it printed is there. */
    public void stop() throws IOException, InterruptedException {
        signal("TERM"); // destroy() would close its output
        process.waitFor();
        listener.join();
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
