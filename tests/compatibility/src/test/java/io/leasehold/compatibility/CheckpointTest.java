package io.leasehold.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A client has no file and no socket open at a checkpoint, and works afterwards. It is here because this module starts every store. */
@Tag("servers")
@Tag("slow")
class CheckpointTest {

    static List<String> stores() {
        return List.of(Baseline.stores());
    }

    @ParameterizedTest
    @MethodSource("stores")
    void nothingStaysOpen(String name, @TempDir Path work) throws Exception {
        try (Store store = Store.named(name, work, Build.TODAY)) {
            String output = Build.run(Build.TODAY.java(Application.class.getName(), store.start()))
                    .requireSuccess();
            assertThat(output).as(name).contains("open at the checkpoint: []", "granted after the restore: true");
        }
    }

    /** Calls the client's hooks as a JDK with CRaC would. */
    static final class Application {
        public static void main(String[] arguments) throws Exception {
            ServerSocketChannel.open().close(); // from then on, the JDK keeps a socket of its own
            Set<String> before = openFiles();
            try (LeaseClient client = LeaseClient.open(arguments[0]);
                    Lease held = client.acquire(LeaseSpec.of("order").ttl(Scenario.TTL), Scenario.TIMEOUT)) {
                Future<Lease> waiter = client.acquireAsync(LeaseSpec.of("order"), Scenario.TIMEOUT);
                await().until(() -> client.inspect("order").orElseThrow().beat() > 1);
                System.gc(); // jdk.net.Sockets, which the AWS SDK loads, leaves three unused sockets to the collector
                call(client, "prepareCheckpoint");
                System.out.println("open at the checkpoint: "
                        + openFiles().stream()
                                .filter(file -> !before.contains(file))
                                .toList());
                call(client, "restoredFromCheckpoint");
                client.tryAcquire("first call").orElseThrow().close();
                System.out.println("granted after the restore: " + waiter.get().isHeld());
            }
        }

        private static void call(LeaseClient client, String name) throws ReflectiveOperationException {
            Method hook = client.getClass().getDeclaredMethod(name);
            hook.setAccessible(true);
            hook.invoke(client);
        }

        /** Without those that the JDK itself takes care of. */
        private static Set<String> openFiles() throws IOException {
            Set<String> open = new TreeSet<>();
            for (File descriptor : new File("/proc/self/fd").listFiles()) {
                try {
                    open.add(Files.readSymbolicLink(descriptor.toPath()).toString());
                } catch (NoSuchFileException e) {
                    // the descriptor of the listing
                }
            }
            open.removeIf(file -> file.matches(".*\\.jar|/dev/u?random|/sys/fs/cgroup/.*"));
            return open;
        }
    }
}
