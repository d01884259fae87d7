package io.leasehold.mongodb;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.client.MongoDatabase;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.bson.Document;

/**
 * Ends a request in the driver and on the server when its caller has given up. Drivers have a timeout for a whole request since 5.2, but frameworks still
 * choose older ones. With those, a request to a silent server keeps its thread until the socket times out.
 */
final class DriverTimeouts {

    private static final boolean HAS_TIMEOUTS = Stream.of(MongoDatabase.class.getMethods())
            .anyMatch(method -> method.getName().equals("withTimeout"));

    private DriverTimeouts() {}

    /** Requests have their own timeouts. This one is for {@code close}, which would wait for a silent server for ever. */
    static void limit(MongoClientSettings.Builder client) {
        if (HAS_TIMEOUTS) {
            client.timeout(1, TimeUnit.SECONDS);
        } else {
            // From a string, because the builder's setter has another signature in driver 4.
            ConnectionString oneMinute = new ConnectionString("mongodb://unused/?socketTimeoutMS=60000");
            client.applyToSocketSettings(socket -> socket.applyConnectionString(oneMinute));
        }
    }

    static MongoDatabase limit(MongoDatabase database, Duration timeout) {
        return HAS_TIMEOUTS ? database.withTimeout(millis(timeout), TimeUnit.MILLISECONDS) : database;
    }

    static Document limit(Document command, Duration timeout) {
        return HAS_TIMEOUTS ? command : new Document(command).append("maxTimeMS", millis(timeout));
    }

    /** 0 would mean for ever, and the server takes 32 bits. */
    private static long millis(Duration timeout) {
        return Math.max(1, Math.min(TimeUnit.MILLISECONDS.convert(timeout), Integer.MAX_VALUE));
    }
}
