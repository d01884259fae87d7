package io.leasehold.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.leasehold.raft.protocol.Entry;
import io.leasehold.servers.MongoLauncher;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;

/** A single server of MongoDB. Each document is saved as its extended JSON. */
final class MongoStore extends EntryStore {

    private MongoClient client;

    MongoStore(Path work) {
        super(work);
    }

    @Override
    public String start() {
        String uri = run(new MongoLauncher(work));
        client = MongoClients.create(uri);
        return uri;
    }

    private MongoCollection<Document> leases() {
        return client.getDatabase("leases").getCollection("leasehold");
    }

    @Override
    List<Entry> read() {
        return leases().find()
                .map(document ->
                        Entry.of(document.getString("_id"), document.toJson().getBytes(UTF_8)))
                .into(new ArrayList<>());
    }

    @Override
    void clear() {
        leases().drop();
    }

    @Override
    void write(List<Entry> entries) {
        entries.forEach(entry -> leases().insertOne(Document.parse(entry.text())));
    }

    @Override
    public void close() {
        if (client != null) {
            client.close();
        }
        super.close();
    }
}
