package io.leasehold.servers;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ServerJvmTest {

    public static final class Endless {
        public static void main(String[] arguments) throws InterruptedException {
            System.out.println(List.of(arguments));
            new CountDownLatch(1).await();
        }
    }

    @Test
    void aServerGetsItsArgumentsAndEndsWhenThePipeFromItsParentCloses() throws Exception {
        String classPath = System.getProperty("java.class.path");
        Process server = new ProcessBuilder(
                        ServerJvm.command(ServerJvm.SHORT_LIVED, classPath, Endless.class.getName(), List.of("a", "b")))
                .start();
        try {
            assertThat(server.inputReader().readLine()).isEqualTo("[a, b]");
            assertThat(server.isAlive()).isTrue();
            server.getOutputStream().close();
            assertThat(server.waitFor(1, TimeUnit.MINUTES)).as("has ended").isTrue();
        } finally {
            server.destroyForcibly();
        }
    }
}
