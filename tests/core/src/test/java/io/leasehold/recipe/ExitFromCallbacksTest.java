package io.leasehold.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.ProviderOpener;
import io.leasehold.move.StoreMove;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each kind of callback calls {@code System.exit}, in a JVM whose shutdown hook closes the recipes and then their client. */
@Tag("integration")
class ExitFromCallbacksTest {

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theProcessEndsAndOnlyTheKeysOfEndedWorkAreFree(boolean moves, @TempDir Path directory) throws Exception {
        Path log = directory.resolve("log");
        Process jvm = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Application.class.getName(),
                        Boolean.toString(moves))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(jvm.waitFor(90, TimeUnit.SECONDS))
                    .as(Files.readString(log))
                    .isTrue();
            assertThat(jvm.exitValue()).as(Files.readString(log)).isEqualTo(7);
            assertThat(Files.readAllLines(log))
                    .filteredOn(line -> line.startsWith("taken: "))
                    .map(line -> line.substring("taken: ".length()).replaceAll("/~.*\\D", "/"))
                    .containsExactlyInAnyOrder(
                            "onElected", "onStop", "onDemoted", "write", "task/1", "onAssigned/0", "onRevoked/1");
        } finally {
            jvm.destroyForcibly();
        }
    }

    static final class Application {
        private static final Duration LONG = Duration.ofSeconds(60);

        /** Nobody exits before all are at work, because a client grants nothing during a shutdown. */
        private static final CountDownLatch AT_WORK = new CountDownLatch(10);

        private Application() {}

        private static ProviderOpener newStore() {
            InMemoryRecordStore.Table table = new InMemoryRecordStore.Table();
            return context -> RecordStoreProvider.over(new InMemoryRecordStore(table, context.clock()), context)
                    .build();
        }

        private static void exit() {
            try {
                AT_WORK.await();
            } catch (InterruptedException e) {
                // The hook has begun to close.
            }
            System.exit(7);
        }

        private static void arriveAndExit() {
            AT_WORK.countDown();
            exit();
        }

        private static void work() throws InterruptedException {
            AT_WORK.countDown();
            Thread.sleep(Long.MAX_VALUE);
        }

        public static void main(String[] arguments) throws Exception {
            ProviderOpener store = newStore();
            LeaseClient observer = LeaseClient.builder().provider(store).open();
            LeaseClient.Builder builder = LeaseClient.builder().provider(store);
            if (Boolean.parseBoolean(arguments[0])) {
                ProviderOpener next = newStore();
                StoreMove.between(observer, LeaseClient.builder().provider(next).open())
                        .begin();
                builder.movingTo(next);
            }
            LeaseClient client = builder.open();
            Lease ofMain = client.acquire("main"); // is freed, because this thread ends up inside System.exit
            List<AutoCloseable> recipes = new ArrayList<>();
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                try {
                    for (AutoCloseable recipe : recipes) {
                        recipe.close();
                    }
                    client.close();
                    observer.admin().list("", LONG).stream()
                            .filter(record ->
                                    record.namesLease() && !record.key().startsWith("leasehold/"))
                            .map(LeaseRecord::key)
                            .forEach(key -> System.out.println("taken: " + key));
                } catch (Exception e) {
                    throw new AssertionError(e);
                }
            }));

            recipes.add(LeaderElection.start(client, LeaseSpec.of("onElected"), lease -> arriveAndExit()));
            recipes.add(LeaderElection.start(
                    client, LeaseSpec.of("onStop"), lease -> AT_WORK.countDown(), lease -> exit()));
            recipes.add(LeaderElection.start(client, LeaseSpec.of("ended"), lease -> {
                lease.ended().thenRun(Application::exit);
                work();
            }));
            recipes.add(LeaderElection.start(
                    client, LeaseSpec.of("slow"), lease -> AT_WORK.countDown(), lease -> Thread.sleep(400)));
            SingleWriter demoted = SingleWriter.open(client, LeaseSpec.of("onDemoted"), new SingleWriter.Listener() {
                @Override
                public void onDemoted(FencingToken token, LossReason reason) {
                    exit();
                }
            });
            recipes.add(demoted);
            recipes.add(Partitions.start(client, spec("task"), 2, (partition, lease) -> {
                if (partition == 1) {
                    arriveAndExit();
                }
                work();
            }));
            recipes.add(Partitions.start(client, spec("onAssigned"), 1, new Listener(true)));
            recipes.add(Partitions.start(client, spec("onRevoked"), 2, new Listener(false)));
            SingleWriter writer = SingleWriter.open(client, LeaseSpec.of("write"));
            recipes.add(writer);
            while (!writer.isWriter() || !demoted.isWriter()) {
                Thread.sleep(10);
            }
            writer.write(fence -> {
                arriveAndExit();
                return null;
            });
            ofMain.close();
        }

        /** A worker begins after an eighth of its ttl. */
        private static LeaseSpec spec(String key) {
            return LeaseSpec.of(key).ttl(Duration.ofSeconds(8));
        }

        private record Listener(boolean exitsAtOnce) implements Partitions.Listener {
            @Override
            public void onAssigned(int partition, Lease lease) {
                AT_WORK.countDown();
                if (exitsAtOnce) {
                    exit();
                }
            }

            @Override
            public void onRevoked(int partition, Lease lease) {
                if (partition == 1) {
                    exit();
                }
            }
        }
    }
}
