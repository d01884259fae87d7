package io.leasehold.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands that deal with all keys need no more than the 64 MB of {@link RunningCommand}. Redis has the keys. */
@Tag("slow")
class MillionKeysTest {

    private static final int KEYS = 1_000_000;

    private static final String COPY_THE_FIRST_RECORD = """
            local record = redis.call('get', 'lease:{order/first}')
            for i = 3, tonumber(ARGV[1]) do
              redis.call('set', 'lease:{order/' .. i .. '}', (string.gsub(record, 'order/first', 'order/' .. i)))
            end
            return 'done'""";

    @TempDir
    private Path directory;

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void listTopExportAndImportStream() throws Exception {
        RunningServer redis = new RedisLauncher(directory.resolve("redis")).start();
        String uri = redis.uri();
        try (LeaseClient client = LeaseClient.open(uri)) {
            client.tryAcquire("order/first").orElseThrow().release();
            Process copy = new ProcessBuilder(
                            "redis-cli",
                            "-h",
                            "127.0.0.1",
                            "-p",
                            "" + redis.port(),
                            "eval",
                            COPY_THE_FIRST_RECORD,
                            "0",
                            "" + KEYS)
                    .start();
            assertThat(copy.getInputStream()).asString(StandardCharsets.UTF_8).isEqualTo("done\n");

            try (Lease held = client.tryAcquire(LeaseSpec.of("report").ttl(Duration.ofHours(1)))
                    .orElseThrow()) {
                assertThat(run("top", "--provider", uri, "--looks", "1", "--rows", "1"))
                        .content()
                        .contains(KEYS + " keys, 1 held", held.key());
            }
            try (Stream<String> rows = Files.lines(run("list", "--provider", uri))) {
                assertThat(rows.count()).isEqualTo(1 + KEYS);
            }
            String file = directory.resolve("leases.jsonl").toString();
            assertThat(run("export", "--provider", uri, file)).hasContent("exported " + KEYS + " keys");
            assertThat(run("import", "--provider", uri + "?namespace=restored", "--term", "2", file))
                    .hasContent("imported " + KEYS + " keys; the lowest term is now 2");
        } finally {
            redis.process().kill();
        }
    }

    /** Returns the file with the output. */
    private Path run(String... args) throws Exception {
        Path out = directory.resolve(args[0] + ".out");
        Path err = directory.resolve(args[0] + ".log");
        Process command = new ProcessBuilder(RunningCommand.commandLine(args))
                .redirectOutput(out.toFile())
                .redirectError(err.toFile())
                .start();
        try {
            assertThat(command.waitFor()).as(Files.readString(err)).isZero();
        } finally {
            command.destroyForcibly();
        }
        return out;
    }
}
