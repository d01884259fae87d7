package io.leasehold.mongodb;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.mongodb.MongoNamespace;
import java.util.Set;

/** Checks the names of the database and the collection. */
final class Namespaces {

    /** Above all {@code local}, which is not replicated. */
    private static final Set<String> OF_THE_SERVER = Set.of("admin", "config", "local");

    private Namespaces() {}

    /** A malformed name is not quoted: it may have swallowed a part of the URI with a secret. */
    static MongoNamespace of(String database, String collection) {
        if (!database.matches("[^/\\\\. \"$=\\p{Cntrl}]+") || database.getBytes(UTF_8).length > 63) {
            throw new IllegalArgumentException(
                    "the name of the database is invalid; needed: 1 to 63 bytes, without spaces and /\\.\"$=");
        }
        if (OF_THE_SERVER.contains(database)) {
            throw new IllegalArgumentException("the database '" + database + "' is MongoDB's own; needed: another one");
        }
        if (!collection.matches("(?!system\\.|\\.)[^$=\\p{Cntrl}]+") || collection.getBytes(UTF_8).length > 170) {
            throw new IllegalArgumentException("the name of the collection is invalid; needed: 1 to 170 bytes,"
                    + " without $ and =, and not beginning with 'system.' or a dot");
        }
        return new MongoNamespace(database, collection);
    }
}
