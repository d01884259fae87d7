package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.LeaderElection;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** A JVM whose heap is full for longer than the ttl, and then free again. */
@Tag("slow")
class OutOfMemoryTest {

    @RepeatedTest(3)
    void leadersAreToldAndElectionsGoOn(@TempDir Path directory) throws Exception {
        Path log = directory.resolve("log");
        Process jvm = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx24m",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Application.class.getName())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(jvm.waitFor(90, TimeUnit.SECONDS)).isTrue();
            assertThat(Files.readString(log)).contains("leaders: 3, deposed: 3, granted: true");
        } finally {
            jvm.destroyForcibly();
        }
    }

    static final class Application {
        private static Object[] garbage;

        private Application() {}

        public static void main(String[] unused) throws Exception {
            LeaseClient client = LeaseClient.builder()
                    .provider(context -> RecordStoreProvider.over(
                                    new InMemoryRecordStore(new InMemoryRecordStore.Table(), context.clock()), context)
                            .build())
                    .open();
            AtomicIntegerArray terms = new AtomicIntegerArray(3);
            List<LeaderElection> elections = IntStream.range(0, 3)
                    .mapToObj(i -> LeaderElection.start(
                            client, LeaseSpec.of("job/" + i).ttl(Duration.ofSeconds(2)), lease -> {
                                terms.incrementAndGet(i);
                                Thread.sleep(Long.MAX_VALUE);
                            }))
                    .toList();
            Thread.sleep(1_500);

            fillHeap();

            for (int i = 0; i < 200 && !elections.stream().allMatch(LeaderElection::isLeader); i++) {
                Thread.sleep(100);
            }
            Thread.sleep(200);
            System.out.printf(
                    "leaders: %d, deposed: %d, granted: %b%n",
                    elections.stream().filter(LeaderElection::isLeader).count(),
                    IntStream.range(0, 3).filter(i -> terms.get(i) > 1).count(),
                    client.tryAcquire("other").isPresent());
        }

        private static void fillHeap() throws InterruptedException {
            for (int round = 0, size = 1 << 16; round < 40; round++, size = size > 8 ? size / 8 : 1) {
                try {
                    while (true) {
                        Object[] more = new Object[size];
                        more[0] = garbage;
                        garbage = more;
                    }
                } catch (OutOfMemoryError e) {
                    Thread.sleep(100);
                }
            }
            garbage = null;
        }
    }
}
