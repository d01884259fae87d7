package io.leasehold.mongodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderSettings;
import io.leasehold.UnsafeBackendException;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.servers.MongoLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Deployments of several servers. */
@Tag("servers")
@Tag("slow")
class MongoClusterTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration SHORT = Duration.ofMillis(700);
    private static final LeaseRecord RECORD = LeaseRecord.neverUsed("key");

    @TempDir
    Path directory;

    private static RecordStore store(String uri) throws Exception {
        return new MongoProviderFactory().connect(ProviderSettings.parse(uri));
    }

    /** With a long election timeout, the old primary does not step down, so two members call themselves primary. */
    @Test
    void aPrimaryThatIsCutOffAnswersNothingAndItsWriteIsLost() throws Exception {
        try (TestServers set = TestServers.replicaSet(directory, 3)) {
            int old = set.primary();
            await().atMost(TIMEOUT).ignoreExceptions().untilAsserted(() -> {
                Document config = set.run(old, "{replSetGetConfig: 1}").get("config", Document.class);
                config.put("version", config.getInteger("version") + 1);
                config.get("settings", Document.class).put("electionTimeoutMillis", 600_000);
                set.run(old, new Document("replSetReconfig", config).toJson());
            });
            try (RecordStore stale = store(set.members.get(old).uri());
                    RecordStore current = store(set.uri())) {
                assertThat(stale.advice(TIMEOUT)).singleElement().asString().contains("cannot follow a failover");
                Version first = stale.compareAndSet("key", Version.ABSENT, RECORD, TIMEOUT)
                        .version()
                        .orElseThrow();
                AtomicInteger told = new AtomicInteger();
                set.awaitAll();
                current.watch("key", told::incrementAndGet);
                await().atMost(TIMEOUT).until(() -> told.get() == 2);

                set.network.isolate(old);
                await().atMost(TIMEOUT)
                        .ignoreExceptions()
                        .untilAsserted(() -> set.run((old + 1) % 3, "{replSetStepUp: 1}"));
                await("a stream from the new primary").atMost(TIMEOUT).until(() -> told.get() == 3);
                Version second = current.compareAndSet("key", first, RECORD, TIMEOUT)
                        .version()
                        .orElseThrow();
                await().atMost(TIMEOUT).until(() -> told.get() == 4);

                assertThatThrownBy(() -> stale.read("key", SHORT)).isInstanceOf(MongoException.class);
                assertThatThrownBy(() -> stale.read("never-used", SHORT)).isInstanceOf(MongoException.class);
                assertThatThrownBy(() -> stale.keys("", SHORT).iterator().hasNext())
                        .isInstanceOf(MongoException.class);
                assertThatThrownBy(() -> stale.compareAndSet("key", first, RECORD, SHORT))
                        .isInstanceOfAny(
                                MongoException.class, TimeoutException.class, LeaseOutcomeUnknownException.class);
                try (MongoClient plain =
                        MongoClients.create(set.members.get(old).uri())) {
                    assertThat(plain.getDatabase("leases")
                                    .getCollection("leasehold")
                                    .find()
                                    .first()
                                    .getString("version"))
                            .as("the control: the old primary has applied that write, and shows it to a plain read")
                            .isNotIn(first.text(), second.text());
                }
                set.network.heal();
                set.awaitAll();
                assertThat(current.read("key", TIMEOUT).orElseThrow().version()).isEqualTo(second);
            }
        }
    }

    @Test
    void theRecommendedTtlOutlastsACutWithMongoDbsDefaultTimers() throws Exception {
        LeaseSpec spec = LeaseSpec.of("key").ttl(Duration.ofSeconds(60));
        try (TestServers set = TestServers.replicaSet(directory, 3, "{}");
                LeaseClient holder = LeaseClient.open(set.uri());
                LeaseClient waiter = LeaseClient.open(set.uri())) {
            Lease held = holder.acquire(spec, TIMEOUT);
            CompletableFuture<Lease> next = waiter.acquireAsync(spec, Duration.ofMinutes(3));
            // The worst moment is just before a heartbeat, when the least of the lease is left.
            await().during(spec.ttl().dividedBy(5).minusSeconds(2))
                    .atMost(TIMEOUT)
                    .until(held::isHeld);
            set.network.isolate(set.primary());
            await().during(spec.ttl()).atMost(spec.ttl().plus(TIMEOUT)).until(() -> held.isHeld() && !next.isDone());
            held.release();
            assertThat(next.get().token()).isGreaterThan(held.token());
        }
    }

    @Test
    void aNewClientFindsTheSetAfterTheOnlyHostOfTheUriHasDied() throws Exception {
        try (TestServers set = TestServers.replicaSet(directory, 3)) {
            RunningServer named = set.members.get((set.primary() + 1) % 3);
            String uri = "mongodb://127.0.0.1:" + named.port() + "/leases?replicaSet=" + nameOf(set);
            try (RecordStore store = store(uri)) {
                named.process().kill();
                set.run(
                        set.primary(),
                        "{configureFailPoint: 'failCommand', mode: {times: 1}, data: {failCommands: ['insert'],"
                                + " appName: 'leasehold', blockConnection: true, blockTimeMS: 3000}}");
                assertThatThrownBy(() -> store.compareAndSet("silent", Version.ABSENT, RECORD, SHORT))
                        .isInstanceOfAny(MongoException.class, TimeoutException.class);

                assertThat(store.compareAndSet("key", Version.ABSENT, RECORD, Duration.ofSeconds(10))
                                .version())
                        .isPresent();
            }
        }
    }

    @Test
    void anArbiterIsAdvisedAgainst() throws Exception {
        try (TestServers set = TestServers.replicaSet(directory, 2);
                RunningServer arbiter = new MongoLauncher(directory.resolve("arbiter"))
                        .options("--replSet=" + nameOf(set))
                        .start()) {
            int primary = set.primary();
            set.run(primary, "{setDefaultRWConcern: 1, defaultWriteConcern: {w: 1}}");
            set.network.add(arbiter);
            await().atMost(TIMEOUT).ignoreExceptions().untilAsserted(() -> {
                Document config = set.run(primary, "{replSetGetConfig: 1}").get("config", Document.class);
                config.put("version", config.getInteger("version") + 1);
                config.getList("members", Document.class)
                        .add(Document.parse("{_id: 2, arbiterOnly: true, host: '127.0.0.1:" + arbiter.port() + "'}"));
                set.run(primary, new Document("replSetReconfig", config).toJson());
            });
            try (RecordStore store = store(set.uri())) {
                assertThat(store.advice(TIMEOUT))
                        .singleElement()
                        .asString()
                        .contains("2 members with data and 1 without (arbiters)");
                Version first = store.compareAndSet("key", Version.ABSENT, RECORD, TIMEOUT)
                        .version()
                        .orElseThrow();
                ServerProcess secondary = set.members.get(1 - primary).process();
                secondary.kill();
                // the server, the driver and the caller have the same time limit, so any of them may end the write
                assertThatThrownBy(() -> store.compareAndSet("key", first, RECORD, SHORT))
                        .isInstanceOfAny(
                                MongoException.class, TimeoutException.class, LeaseOutcomeUnknownException.class);

                secondary.start();
                set.awaitAll();
                Version latest = store.read("key", TIMEOUT).orElseThrow().version();
                assertThat(store.compareAndSet("key", latest, RECORD, TIMEOUT).version())
                        .as("the control: only that member was missing")
                        .isPresent();
            }
        }
    }

    @Test
    void aRouterWorksUnlessTheShardKeyIsAnotherField() throws Exception {
        try (TestServers config = TestServers.replicaSet(directory, 1, "{}", "--configsvr");
                RunningServer router = new MongoLauncher(directory.resolve("router"))
                        .options("--configdb=" + nameOf(config) + "/127.0.0.1:"
                                + config.members.get(0).port())
                        .start();
                MongoClient client = MongoClients.create(router.uri())) {
            Stream.of(
                            "{transitionFromDedicatedConfigServer: 1}",
                            "{shardCollection: 'leases.hashed', key: {_id: 'hashed'}}",
                            "{shardCollection: 'leases.wrong', key: {version: 1}}")
                    .forEach(command -> client.getDatabase("admin").runCommand(Document.parse(command)));
            for (String collection : List.of("unsharded", "hashed")) {
                String uri = router.uri() + "?collection=" + collection;
                try (LeaseClient holder = LeaseClient.open(uri);
                        LeaseClient waiter = LeaseClient.open(uri)) {
                    assertThat(holder.traits().withdrawn()).containsOnlyKeys(Capability.PUSH_WATCH);
                    Lease held = holder.acquire("key", TIMEOUT);
                    assertThat(waiter.tryAcquire("key")).isEmpty();
                    CompletableFuture<Lease> next = waiter.acquireAsync(LeaseSpec.of("key"), TIMEOUT);
                    held.release();
                    assertThat(next.get().token()).isGreaterThan(held.token());
                }
                try (RecordStore store = store(uri)) {
                    assertThat(store.keys("k", TIMEOUT)).containsExactly("key");
                    assertThat(store.delete(
                                    "key",
                                    store.read("key", TIMEOUT).orElseThrow().version(),
                                    TIMEOUT))
                            .isTrue();
                }
            }
            assertThatThrownBy(() -> LeaseClient.open(router.uri() + "?collection=wrong"))
                    .isInstanceOf(UnsafeBackendException.class)
                    .hasMessageContaining("shard key");
        }
    }

    @Test
    void aSingleServerKeepsItsLastWriteAndCanBecomeAReplicaSet() throws Exception {
        try (RunningServer single = new MongoLauncher(directory).start();
                RecordStore store = store(single.uri())) {
            Version last = Version.ABSENT;
            for (int i = 0; i < 50; i++) {
                last = store.compareAndSet("key", last, RECORD, TIMEOUT)
                        .version()
                        .orElseThrow();
            }
            single.process().kill();
            try (RunningServer member = new MongoLauncher(directory)
                            .port(single.port())
                            .options("--replSet=grown")
                            .start();
                    MongoClient client = MongoClients.create(member.uri())) {
                MongoDatabase admin = client.getDatabase("admin");
                admin.runCommand(Document.parse("{replSetInitiate: {}}"));
                await().atMost(TIMEOUT)
                        .until(() -> admin.runCommand(new Document("hello", 1)).getBoolean("isWritablePrimary"));
                assertThatThrownBy(() -> store.read("key", TIMEOUT)).hasMessageContaining("has become a replica set");
                assertThat(store.read("key", TIMEOUT).orElseThrow().version()).isEqualTo(last);
            }
        }
    }

    private static String nameOf(TestServers set) {
        return set.run(0, "{hello: 1}").getString("setName");
    }
}
