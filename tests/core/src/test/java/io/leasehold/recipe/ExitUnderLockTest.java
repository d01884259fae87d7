package io.leasehold.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.VirtualThreadsTest.Guard;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A virtual thread calls {@code System.exit} under a lock, and the shutdown hook closes two elections whose stop callbacks each need a lock. */
@Tag("integration")
class ExitUnderLockTest {

    @ParameterizedTest
    @EnumSource
    void onlyTheCallbackThatNeedsThatLockIsGivenUp(Guard guard, @TempDir Path directory) throws Exception {
        Path log = directory.resolve("log");
        Path temporary = Files.createDirectory(directory.resolve("tmp"));
        Process jvm = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Djava.io.tmpdir=" + temporary,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Application.class.getName(),
                        guard.name())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(jvm.waitFor(60, TimeUnit.SECONDS))
                    .as(Files.readString(log))
                    .isTrue();
            assertThat(jvm.exitValue()).as(Files.readString(log)).isEqualTo(7);
            assertThat(Files.readAllLines(log)).contains("slow has stopped").doesNotContain("stuck has stopped");
            assertThat(temporary).isEmptyDirectory();
        } finally {
            jvm.destroyForcibly();
        }
    }

    static final class Application {
        private Application() {}

        private static LeaderElection elected(LeaseClient client, String key, Consumer<Runnable> locked) {
            CompletableFuture<Void> leads = new CompletableFuture<>();
            LeaderElection election = LeaderElection.start(
                    client,
                    LeaseSpec.of(key),
                    lease -> leads.complete(null),
                    lease -> locked.accept(() -> System.out.println(key + " has stopped")));
            leads.join();
            return election;
        }

        public static void main(String[] arguments) throws InterruptedException {
            InMemoryRecordStore.Table table = new InMemoryRecordStore.Table();
            LeaseClient client = LeaseClient.builder()
                    .provider(context -> RecordStoreProvider.over(
                                    new InMemoryRecordStore(table, context.clock()), context)
                            .build())
                    .open();
            Consumer<Runnable> ofExit = Guard.valueOf(arguments[0]).newLock();
            Consumer<Runnable> ofOther = Guard.valueOf(arguments[0]).newLock();
            LeaderElection stuck = elected(client, "stuck", ofExit);
            LeaderElection slow = elected(client, "slow", ofOther);
            CompletableFuture<Void> hasLock = new CompletableFuture<>();
            CompletableFuture<Void> closesSlow = new CompletableFuture<>();
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                stuck.close();
                closesSlow.complete(null);
                slow.close();
            }));
            Thread.startVirtualThread(() -> ofOther.accept(() -> {
                hasLock.complete(null);
                closesSlow.join();
                new CompletableFuture<>()
                        .completeOnTimeout(null, 1, TimeUnit.SECONDS)
                        .join(); // several polls of close()
            }));
            hasLock.join();
            Thread.startVirtualThread(() -> ofExit.accept(() -> System.exit(7))).join();
        }
    }
}
