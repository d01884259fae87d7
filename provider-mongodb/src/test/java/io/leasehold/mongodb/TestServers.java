package io.leasehold.mongodb;

import static org.awaitility.Awaitility.await;

import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.leasehold.servers.MongoLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.ServerProcess;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;

/** A single server or a replica set, with an administrator's client for each member. */
final class TestServers implements AutoCloseable {

    final List<RunningServer> members = new ArrayList<>();
    final String version;
    final PeerNetwork network = new PeerNetwork();
    private final List<MongoClient> admins = new ArrayList<>();
    private final List<String> hosts = new ArrayList<>();

    static TestServers standalone(Path directory) {
        return new TestServers(directory, 1, List.of());
    }

    /**
     * A set that recovers within the 10 s of rule 10.9. After a silent cut, a secondary reports its progress to the old primary for 30 s. Meanwhile the new
     * one learns of it only by heartbeats, so each request waits for one.
     */
    static TestServers replicaSet(Path directory, int size) {
        return replicaSet(
                directory,
                size,
                "{electionTimeoutMillis: 2000, heartbeatIntervalMillis: 75, heartbeatTimeoutSecs: 2}",
                "--setParameter=oplogNetworkTimeoutBufferSeconds=1");
    }

    static TestServers replicaSet(Path directory, int size, String settings, String... options) {
        String name = "set" + Integer.toHexString(directory.hashCode());
        TestServers set = new TestServers(
                directory,
                size,
                Stream.concat(Stream.of("--replSet=" + name, "--oplogSize=200"), Stream.of(options))
                        .toList());
        List<Document> members = IntStream.range(0, size)
                .mapToObj(i -> new Document("_id", i).append("host", set.hosts.get(i)))
                .toList();
        Document config =
                new Document("_id", name).append("members", members).append("settings", Document.parse(settings));
        set.run(0, new Document("replSetInitiate", config).toJson());
        set.awaitAll();
        return set;
    }

    private TestServers(Path directory, int size, List<String> options) {
        for (int i = 0; i < size; i++) {
            RunningServer member = new MongoLauncher(directory.resolve("n" + i))
                    .options(options)
                    .options("--setParameter=enableTestCommands=1")
                    .start();
            members.add(member);
            hosts.add("127.0.0.1:" + (size == 1 ? member.port() : network.add(member)));
            admins.add(MongoClients.create(member.uri() + "?directConnection=true&timeoutMS=20000"));
        }
        version = run(0, "{buildInfo: 1}").getString("version");
    }

    String uri() {
        return "mongodb://" + String.join(",", hosts) + "/leases";
    }

    static String uri(FaultProxy proxy) {
        return "mongodb://127.0.0.1:" + proxy.address().getPort() + "/leases?directConnection=true";
    }

    FaultProxy proxy() {
        return FaultProxy.to(
                new InetSocketAddress("127.0.0.1", members.get(primary()).port()));
    }

    Document run(int member, String command) {
        return admins.get(member).getDatabase("admin").runCommand(Document.parse(command));
    }

    MongoDatabase database() {
        return admins.get(primary()).getDatabase("leases");
    }

    /** Waits for a primary among the members that run and are connected. */
    int primary() {
        return await("a primary")
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(2))
                .ignoreExceptions()
                .until(
                        () -> IntStream.range(0, members.size())
                                .filter(i -> members.get(i).process().isRunning() && !network.isIsolated(i))
                                .filter(i -> run(i, "{hello: 1}").getBoolean("isWritablePrimary"))
                                .findFirst()
                                .orElse(-1),
                        found -> found >= 0);
    }

    /** Waits until a write reaches every member. */
    void awaitAll() {
        await("all members")
                .pollInSameThread()
                .atMost(Duration.ofMinutes(2))
                .ignoreExceptions()
                .until(() -> database()
                        .getCollection("probe")
                        .withWriteConcern(new WriteConcern(members.size()))
                        .insertOne(new Document())
                        .wasAcknowledged());
    }

    void each(Consumer<ServerProcess> action) {
        members.forEach(member -> action.accept(member.process()));
    }

    @Override
    public void close() {
        admins.forEach(MongoClient::close);
        members.stream()
                .map(RunningServer::process)
                .filter(ServerProcess::isRunning)
                .forEach(ServerProcess::kill);
        members.forEach(RunningServer::close);
        network.close();
    }
}
