package io.leasehold.examples.embedded;

import io.leasehold.Fence;
import io.leasehold.recipe.SingleWriter;
import java.nio.file.Path;
import java.util.List;

/** A list of entries in an embedded database. The writer opens the database when it is promoted, and closes it when it is demoted. */
interface Journal extends SingleWriter.Listener {

    static Journal of(String engine, Path directory) {
        return switch (engine) {
            case "SQLite" -> new SqliteJournal(directory.resolve("journal.db"));
            case "RocksDB" -> new RocksJournal(directory.resolve("journal-rocksdb"));
            default -> throw new IllegalArgumentException("the engine is " + engine + "; choose SQLite or RocksDB");
        };
    }

    /** Returns the position of the entry, when that is on disk. */
    long append(Fence fence, String entry) throws Exception;

    /** Any process may call this, once a writer has created the database. */
    List<String> entries() throws Exception;
}
