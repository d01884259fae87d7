package io.leasehold.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Two processes are each inside one gate, and ask for the other's. */
@Tag("integration")
@EnabledOnOs(OS.LINUX)
class TwoFileGatesTest {

    @TempDir
    Path directory;

    private final List<Process> processes = new ArrayList<>();

    @AfterEach
    void end() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }

    @Test
    void independentThreadsWaitAndWrite() throws IOException {
        assertThat(outcomes("independent")).containsExactly("written", "written");
    }

    @Test
    void anInterruptEndsTheWait() throws IOException {
        assertThat(outcomes("interrupted")).containsExactly("InterruptedException", "InterruptedException");
    }

    @Test
    @Tag("slow")
    void aRealDeadlockFailsOneWrite() throws IOException {
        assertThat(outcomes("nested")).containsExactlyInAnyOrder("written", "LeaseUnavailableException");
    }

    private List<String> outcomes(String mode) throws IOException {
        start(mode, "orders", "invoices");
        start(mode, "invoices", "orders");
        while (true) {
            List<String> lines = new ArrayList<>();
            for (Process process : processes) {
                lines.add(process.inputReader().readLine());
            }
            if (!lines.equals(List.of("ready", "ready"))) {
                return lines;
            }
            for (Process process : processes) {
                process.getOutputStream().write(0);
                process.getOutputStream().flush();
            }
        }
    }

    private void start(String mode, String first, String second) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Writer.class.getName(),
                mode,
                directory.resolve(first).toString(),
                directory.resolve(second).toString());
        builder.environment().put("LC_ALL", "C.UTF-8");
        builder.environment().put("LANGUAGE", "de"); // translates the system's errors, where it has the texts
        processes.add(builder.redirectError(ProcessBuilder.Redirect.INHERIT).start());
    }

    static final class Writer {
        public static void main(String[] args) throws Exception {
            FutureTask<String> second = new FutureTask<>(
                    () -> FencingGate.file(Path.of(args[2])).write(Fences.fence("k", 2), () -> "written"));
            FencingGate.file(Path.of(args[1])).write(Fences.fence("k", 1), () -> {
                awaitOtherProcess();
                if (args[0].equals("nested")) {
                    second.run();
                    return null;
                }
                Thread thread = new Thread(second);
                thread.start();
                thread.join(500);
                awaitOtherProcess();
                if (args[0].equals("interrupted")) {
                    thread.interrupt();
                    thread.join();
                    awaitOtherProcess();
                }
                return null;
            });
            try {
                System.out.println(second.get());
            } catch (ExecutionException e) {
                System.err.println(e.getCause().getMessage());
                System.out.println(e.getCause().getClass().getSimpleName());
            }
        }

        private static void awaitOtherProcess() throws IOException {
            System.out.println("ready");
            if (System.in.read() < 0) {
                throw new IOException("the test has ended");
            }
        }
    }
}
