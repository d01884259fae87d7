package io.leasehold.examples.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LossReason;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteOptions;

/** RocksDB cannot check a token, and keeps its lock for as long as it is open. So it relies on the watchdog. */
final class RocksJournal implements Journal {

    static {
        RocksDB.loadLibrary(); // takes a while, so not during a promotion
    }

    private static final Options OPTIONS = new Options().setCreateIfMissing(true);
    private static final WriteOptions SYNC = new WriteOptions().setSync(true);

    private final Path directory;
    private @Nullable RocksDB open;
    private long last;

    RocksJournal(Path directory) {
        this.directory = directory;
    }

    @Override
    public synchronized void onPromoted(Fence fence) throws RocksDBException {
        open = RocksDB.open(OPTIONS, directory.toString());
        last = lastPosition(open);
    }

    @Override
    public synchronized long append(Fence fence, String entry) throws RocksDBException {
        if (open == null) {
            throw new IllegalStateException("this process was demoted");
        }
        open.put(SYNC, keyOf(++last), entry.getBytes(UTF_8));
        return last;
    }

    @Override
    public synchronized void onDemoted(FencingToken token, LossReason reason) {
        if (open != null) {
            open.close();
            open = null;
        }
    }

    private static byte[] keyOf(long position) {
        return ByteBuffer.allocate(Long.BYTES).putLong(position).array();
    }

    private static long lastPosition(RocksDB database) throws RocksDBException {
        try (RocksIterator entry = database.newIterator()) {
            entry.seekToLast();
            entry.status();
            return entry.isValid() ? ByteBuffer.wrap(entry.key()).getLong() : 0;
        }
    }

    /** A secondary instance takes no lock. It needs a directory of its own, for its log. */
    @Override
    public List<String> entries() throws RocksDBException {
        List<String> entries = new ArrayList<>();
        String ownDirectory = directory + "-reader-" + ProcessHandle.current().pid();
        try (RocksDB reader = RocksDB.openAsSecondary(OPTIONS, directory.toString(), ownDirectory);
                RocksIterator entry = reader.newIterator()) {
            for (entry.seekToFirst(); entry.isValid(); entry.next()) {
                entries.add(new String(entry.value(), UTF_8));
            }
            entry.status();
        }
        return entries;
    }
}
