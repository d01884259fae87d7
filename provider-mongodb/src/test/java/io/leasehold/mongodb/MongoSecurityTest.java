package io.leasehold.mongodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderSettings;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.servers.MongoLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.Certificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica set that demands TLS and a login. */
@Tag("servers")
@Tag("slow")
class MongoSecurityTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String PASSWORD = "hunter2%40%2F%3A";

    @TempDir
    static Path directory;

    private static Certificates certificates;
    private static RunningServer server;
    private static MongoClient root;

    @BeforeAll
    static void start() throws Exception {
        certificates = Certificates.in(directory.resolve("tls"));
        Path key = Files.writeString(directory.resolve("key"), "sharedbymembers");
        Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("r--------"));
        server = new MongoLauncher(directory)
                .options(
                        "--replSet=secure",
                        "--setParameter=enableTestCommands=1",
                        "--keyFile=" + key,
                        "--tlsMode=requireTLS",
                        "--tlsCertificateKeyFile=" + certificates.issue("server"),
                        "--tlsCAFile=" + certificates.authority(),
                        "--tlsAllowConnectionsWithoutCertificates")
                .start();
        try (MongoClient first = driver(uri(""))) {
            run(first, "admin", "{replSetInitiate: {}}");
            await().atMost(TIMEOUT)
                    .until(() -> run(first, "admin", "{hello: 1}").getBoolean("isWritablePrimary"));
            run(first, "admin", "{createUser: 'root', pwd: 'hunter2@/:', roles: ['root']}");
        }
        root = driver(login("root") + "&authSource=admin");
        String documented =
                Files.readString(Path.of("README.md")).replaceFirst("(?s).*(privileges: \\[.*?\n  ]).*", "$1");
        user("app", documented);
        user("deaf", documented.replace(", \"changeStream\"", ""));
        user("blind", documented.replace(", \"listIndexes\"", ""));
        run(root, "shop", "{createUser: 'reader', pwd: 'hunter2@/:', roles: ['read']}");
        run(root, "shop", "{createUser: 'usual', pwd: 'hunter2@/:', roles: ['readWrite']}");
        take(login("app")); // creates the collection
    }

    @AfterAll
    static void stop() {
        root.close();
        server.close();
    }

    private static void user(String name, String privileges) {
        run(root, "shop", "{createRole: '%s', roles: [], %s}".formatted(name, privileges));
        run(root, "shop", "{createUser: '%s', pwd: 'hunter2@/:', roles: ['%s']}".formatted(name, name));
    }

    private static MongoClient driver(String uri) {
        return MongoClients.create(new MongoUri(ProviderSettings.parse(uri)).clientSettings());
    }

    private static Document run(MongoClient client, String database, String command) {
        return client.getDatabase(database).withTimeout(1, TimeUnit.MINUTES).runCommand(Document.parse(command));
    }

    private static String login(String user) {
        return uri(user + ":" + PASSWORD + "@");
    }

    private static String uri(String login) {
        return "mongodb://" + login + "127.0.0.1:" + server.port() + "/shop?tls=true&tlsCAFile="
                + certificates.authority();
    }

    private static void take(String uri) throws Exception {
        try (LeaseClient leases = LeaseClient.open(uri);
                Lease lease = leases.tryAcquire("key").orElseThrow()) {
            assertThat(lease.isHeld()).isTrue();
        }
    }

    private static void assertRefused(String uri, String... reasons) {
        Throwable error = catchThrowable(() -> take(uri));
        assertThat(error).isInstanceOf(LeaseUnavailableException.class).hasMessageContainingAll(reasons);
        assertThat(MongoUriTest.trace(error)).doesNotContain("hunter2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"app", "usual"})
    void theDocumentedRightsSuffice(String user) throws Exception {
        try (RecordStore store = new MongoProviderFactory().connect(ProviderSettings.parse(login(user)))) {
            AtomicInteger told = new AtomicInteger();
            store.watch(user, told::incrementAndGet);
            await().atMost(TIMEOUT).until(() -> told.get() == 2);
            Version version = store.compareAndSet(user, Version.ABSENT, LeaseRecord.neverUsed(user), TIMEOUT)
                    .version()
                    .orElseThrow();
            await().atMost(TIMEOUT).until(() -> told.get() == 3);
            assertThat(store.keys(user, TIMEOUT)).containsExactly(user);
            assertThat(store.delete(user, version, TIMEOUT)).isTrue();
            assertThat(store.advice(TIMEOUT)).isEmpty();
        }
        take(login(user));
    }

    @Test
    void withoutTheRightToAChangeStreamWaitersPoll() throws Exception {
        try (LeaseClient holder = LeaseClient.open(login("app"));
                LeaseClient waiter = LeaseClient.open(login("deaf"))) {
            assertThat(waiter.traits().withdrawn().get(Capability.PUSH_WATCH)).contains("changeStream");
            Lease held = holder.acquire("polled");
            CompletableFuture<Lease> next = waiter.acquireAsync(LeaseSpec.of("polled"), TIMEOUT);
            await().atMost(TIMEOUT)
                    .until(() -> !holder.inspect("polled").orElseThrow().queue().isEmpty());
            held.release();
            assertThat(next.get().token()).isGreaterThan(held.token());
        }
    }

    @Test
    void aReaderInspectsButTakesNothing() throws Exception {
        try (LeaseClient leases = LeaseClient.open(login("reader"))) {
            assertThat(leases.inspect("key")).isPresent();
        }
        assertRefused(login("reader"), "denies", "update");
    }

    @Test
    void aWrongLoginOrAMissingRightIsNamedAtOnce() {
        assertRefused(uri("app:hunter2@") + "&connect-timeout=1h", "refuses the login");
        assertRefused(uri("") + "&connect-timeout=1h", "requires authentication");
        assertRefused(login("blind") + "&connect-timeout=1h", "denies", "listIndexes");
    }

    @Test
    void theServersCertificateAndNameAreChecked() throws Exception {
        String untrusted = login("app").replaceFirst("&tlsCAFile.*", "");
        String misnamed = login("app").replace("127.0.0.1", "other.test");
        assertRefused(untrusted + "&connect-timeout=4s", "PKIX");
        assertRefused(misnamed + "&connect-timeout=4s", "No subject alternative DNS name");
        take(untrusted + "&tlsAllowInvalidCertificates=true");
        take(misnamed + "&tlsAllowInvalidHostnames=true");
        take(login("app").replace("tls=true&tlsCAFile", "tls=on&tls-ca"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"closeConnection: true", "errorCode: 91"})
    void aBreakOrAShutdownDuringTheLoginIsNoRefusal(String fault) throws Exception {
        run(
                root,
                "admin",
                "{configureFailPoint: 'failCommand', mode: {times: 1}, data: {failCommands: ['saslContinue'], appName: 'broken', "
                        + fault + "}}");
        take(login("app") + "&appName=broken");
    }

    @Test
    void aCertificateLogsIn() throws Exception {
        run(root, "$external", "{createUser: 'CN=client', roles: [{role: 'app', db: 'shop'}]}");
        take(uri("") + "&authMechanism=MONGODB-X509&tlsCertificateKeyFile=" + certificates.issue("client"));
    }

    @Test
    void theDnsNamesTheServerAndWhereToLogIn() throws Exception {
        take("mongodb+srv://root:" + PASSWORD + "@" + server.port() + ".cluster.test/shop?tls-verify=ca&tls-ca="
                + certificates.authority());
    }

    @Test
    void aServiceThatOnlySpeaksTheProtocolPromisesNoFailover() {
        try (LeaseClient leases =
                LeaseClient.open(login("app").replace("127.0.0.1", "app.mongo.cosmos.azure.test") + "&tls-verify=ca")) {
            assertThat(leases.traits().withdrawn().get(Capability.SURVIVES_FAILOVER))
                    .contains("Azure Cosmos DB");
        }
    }
}
