package io.leasehold.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Copies the logs of a test that has failed to {@code target/failure-logs}, and prints a line that names the place. JUnit finds this
 * listener on the class path.
 *
 * <p>A log is a file whose name ends with {@code .log}. A test owns those in its {@code @TempDir}s, in those of its class and in
 * the shared directories, and those that it got from {@link #newLog}.
 */
public final class FailureLogs implements TestExecutionListener {

    /** The configuration parameter that names another place than {@code target/failure-logs}. */
    static final String PLACE = "leasehold.failure-logs";

    private static final Map<UniqueId, Logs> RUNNING = new ConcurrentHashMap<>();
    private static final Logs SHARED = new Logs();
    private static final InheritableThreadLocal<List<UniqueId>> STARTED_BY_THREAD = new InheritableThreadLocal<>() {
        @Override
        protected List<UniqueId> initialValue() {
            return List.of();
        }
    };

    private volatile Path place = Path.of("target", "failure-logs");

    /** Creates an empty log for a child process of the test, or of the class, that runs in this thread or has started it. */
    public static Path newLog(String name) {
        List<UniqueId> started = STARTED_BY_THREAD.get();
        for (int i = started.size() - 1; i >= 0; i--) {
            Logs logs = RUNNING.get(started.get(i));
            if (logs != null) {
                return logs.create(name);
            }
        }
        throw new IllegalStateException(
                "no test runs in the thread " + Thread.currentThread().getName());
    }

    /** Adds the directory of a server that all tests of this JVM share. Its logs are kept for each test that fails from now on. */
    public static void addShared(Path directory) {
        SHARED.add(directory);
    }

    /** Returns the logs of a test or class, unless it runs without this listener. */
    static Optional<Logs> of(UniqueId test) {
        return Optional.ofNullable(RUNNING.get(test));
    }

    @Override
    public void testPlanExecutionStarted(TestPlan plan) {
        plan.getConfigurationParameters().get(PLACE).ifPresent(other -> place = Path.of(other));
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        RUNNING.put(test.getUniqueIdObject(), new Logs());
        // A thread that waits for the tests of one class runs others meanwhile.
        STARTED_BY_THREAD.set(Stream.concat(
                        STARTED_BY_THREAD.get().stream().filter(RUNNING::containsKey),
                        Stream.of(test.getUniqueIdObject()))
                .toList());
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        try {
            if (result.getStatus() == TestExecutionResult.Status.FAILED) {
                keep(test);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            Logs logs = RUNNING.remove(test.getUniqueIdObject());
            if (logs != null) {
                logs.discard();
            }
        }
    }

    private void keep(TestIdentifier test) throws IOException {
        List<Logs> owned = Stream.concat(
                        RUNNING.entrySet().stream()
                                .filter(entry -> test.getUniqueIdObject().hasPrefix(entry.getKey()))
                                .map(Map.Entry::getValue),
                        Stream.of(SHARED))
                .filter(Logs::exist)
                .toList();
        if (owned.isEmpty()) {
            return;
        }
        String name = nameOf(test);
        Path kept = Files.createTempDirectory(Files.createDirectories(place), name + "-");
        owned.forEach(logs -> logs.copyTo(kept));
        System.out.println("The logs of " + name + " are in " + kept.toAbsolutePath());
    }

    /** Returns a name such as {@code RedisTckTest.r5_3_isHeldNeedsNoThread}. Repetitions of a test end with their numbers. */
    private static String nameOf(TestIdentifier test) {
        Object source = test.getSource().orElse(null);
        StringBuilder name = new StringBuilder();
        if (source instanceof MethodSource method) {
            name.append(withoutPackage(method.getClassName())).append('.').append(method.getMethodName());
        } else if (source instanceof ClassSource type) {
            name.append(withoutPackage(type.getClassName()));
        } else {
            name.append("test");
        }
        test.getUniqueIdObject().getSegments().stream()
                .map(UniqueId.Segment::getValue)
                .filter(value -> value.matches("#\\d+"))
                .forEach(number -> name.append('.').append(number.substring(1)));
        return name.toString();
    }

    private static String withoutPackage(String className) {
        return className.substring(className.lastIndexOf('.') + 1).replace('$', '.');
    }
}
