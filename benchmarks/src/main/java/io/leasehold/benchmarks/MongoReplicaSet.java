package io.leasehold.benchmarks;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.leasehold.servers.MongoLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;

/** Starts MongoDB with its default settings. */
final class MongoReplicaSet {

    private MongoReplicaSet() {}

    static Server start(int size) throws IOException {
        Path directory = Server.newDirectory();
        List<ServerProcess> processes = new ArrayList<>();
        List<String> hosts = new ArrayList<>();
        List<Document> members = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            RunningServer member =
                    Server.start(new MongoLauncher(directory.resolve("n" + i)).options("--replSet=bench"));
            processes.add(member.process());
            hosts.add("127.0.0.1:" + member.port());
            members.add(new Document("_id", i).append("host", hosts.get(i)));
        }
        String uri = "mongodb://" + String.join(",", hosts) + "/bench";
        try (MongoClient first = MongoClients.create("mongodb://" + hosts.get(0))) {
            first.getDatabase("admin")
                    .runCommand(
                            new Document("replSetInitiate", new Document("_id", "bench").append("members", members)));
        }
        try (MongoClient all = MongoClients.create(uri + "?replicaSet=bench&timeoutMS=120000&w=" + size)) {
            MongoDatabase database = all.getDatabase("bench");
            database.createCollection("ready"); // waits for the election, and for each member
            String version = database.runCommand(new Document("buildInfo", 1)).getString("version");
            return Server.started(
                    uri, "MongoDB " + version + " in a replica set", "w majority, j true", processes, directory);
        }
    }
}
