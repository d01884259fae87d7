package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.Permits;
import io.lettuce.core.AclSetuserArgs;
import io.lettuce.core.protocol.CommandType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What it costs to read many keys, as the server counts its scripts. */
@Tag("servers")
class BatchedReadsTest {

    private static final Duration LONG = Duration.ofSeconds(60);

    /** No heartbeat falls into a test. */
    private static final Duration TTL = Duration.ofHours(1);

    @TempDir
    private Path directory;

    @AutoClose
    private RedisServer server;

    private LeaseClient open() {
        return LeaseClient.open("redis://127.0.0.1:" + server.port());
    }

    private long scripts() {
        return Pattern.compile("cmdstat_eval\\w*:calls=(\\d+)")
                .matcher(server.run(0, redis -> redis.info("commandstats")))
                .results()
                .mapToLong(found -> Long.parseLong(found.group(1)))
                .sum();
    }

    private static List<String> use(LeaseClient client, int count) throws InterruptedException {
        List<String> keys =
                IntStream.range(0, count).mapToObj(number -> "order/" + number).toList();
        for (String key : keys) {
            client.acquire(key, LONG).close();
        }
        return keys;
    }

    @Test
    void aRefusedCallReadsFortyPermitsWithAFewScripts() throws Exception {
        server = RedisServer.start(directory, List.of());
        try (LeaseClient holder = open();
                LeaseClient other = open()) {
            LeaseSpec spec = LeaseSpec.of("printers").ttl(TTL);
            List<Lease> held = new ArrayList<>();
            for (int i = 0; i < 40; i++) {
                held.add(Permits.of(holder, spec, 40).acquire(LONG));
            }
            long before = scripts();
            assertThat(Permits.of(other, spec, 40).tryAcquire()).isEmpty();
            assertThat(scripts() - before).isBetween(1L, 5L);
            held.forEach(Lease::close);
        }
    }

    /** Two of the scripts follow the pages of SCAN. */
    @Test
    void aListReads256KeysWithEachScript() throws Exception {
        server = RedisServer.start(directory, List.of());
        try (LeaseClient writer = open();
                LeaseClient client = open()) {
            List<String> keys = use(writer, 900);
            long before = scripts();
            assertThat(client.admin().list("order/", LONG))
                    .extracting(LeaseRecord::key)
                    .containsExactlyInAnyOrderElementsOf(keys);
            assertThat(scripts() - before).isBetween(6L, 8L);
        }
    }

    @Test
    void keysWithoutARecordDoNotShiftTheOthers() throws Exception {
        server = RedisServer.start(directory, List.of());
        try (LeaseClient client = open()) {
            use(client, 2);
            assertThat(client.inspectAll(List.of("a", "order/0", "b", "c", "order/1", "d")))
                    .containsOnlyKeys("order/0", "order/1");
        }
    }

    /** Behind a proxy for several shards, a script would find the keys of the other shards absent. */
    @Test
    void aServerThatHidesItsIdIsAskedForEachKey() throws Exception {
        server = RedisServer.start(directory, List.of());
        server.run(
                0,
                redis -> redis.aclSetuser(
                        "blind",
                        AclSetuserArgs.Builder.on()
                                .addPassword("secret")
                                .allKeys()
                                .allChannels()
                                .allCommands()
                                .removeCommand(CommandType.INFO)));
        try (LeaseClient writer = open();
                LeaseClient client = LeaseClient.open("redis://blind:secret@127.0.0.1:" + server.port())) {
            List<String> keys = use(writer, 900);
            long before = scripts();
            assertThat(client.inspectAll(keys)).hasSize(900);
            assertThat(scripts() - before).isGreaterThanOrEqualTo(900);

            before = scripts();
            assertThat(client.admin().list("order/", LONG)).hasSize(900);
            assertThat(scripts() - before)
                    .as("two scripts follow the pages of SCAN, and only one is awaited before the reads of a page")
                    .isBetween(900L, 903L);
        }
    }

    /** Each of the keys is damaged in turn, so one of them is the first of its batch. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDamagedRecordHidesNoOther(boolean hasAnotherType) throws Exception {
        server = RedisServer.start(directory, List.of());
        try (LeaseClient client = open()) {
            for (String damaged : use(client, 4)) {
                String name = "lease:{" + damaged + "}";
                String value = server.run(0, redis -> redis.getdel(name));
                server.run(0, redis -> hasAnotherType ? redis.lpush(name, "x") : redis.append(name, "x"));

                List<InvalidLeaseRecordException> unreadable = new ArrayList<>();
                assertThat(client.admin().list("order/", LONG, unreadable::add)).hasSize(3);
                assertThat(unreadable).singleElement().asString().contains(damaged);
                server.run(0, redis -> redis.set(name, value));
            }
        }
    }
}
