package io.leasehold.zookeeper;

import io.leasehold.recordstore.RecordStore.Version;
import java.util.HexFormat;
import java.util.List;
import org.apache.zookeeper.data.Stat;

/**
 * Tells which write a znode's data comes from, and what the next write has to know. The data version alone would repeat: for a znode that was
 * deleted and created again, and after 2^32 writes.
 *
 * @param transaction the zxid of the write, which ZooKeeper never gives twice
 * @param dataVersion the next write is conditional on it. It counts the writes of the znode, and overflows
 * @param guard the next write is conditional on it too, see {@link Guards}
 * @param waiters the names of the children that were seen waiting, joined by slashes; or {@link #UNSEEN}
 */
record ZnodeVersion(long transaction, int dataVersion, String guard, String waiters) {

    /**
     * Waiters have joined that the writer of this version has not seen. What it remembers is no record to decide on, for example whether a release
     * leaves the key to nobody.
     */
    static final String UNSEEN = "?";

    /** As a condition, ZooKeeper takes this data version for "any". Nevertheless most servers count through it (ZOOKEEPER-4743). */
    static final int ANY = -1;

    private static final int TRANSACTION_DIGITS = 16;

    static ZnodeVersion of(Version version) {
        String text = version.text();
        String note = version.note();
        int slash = note.indexOf('/');
        return new ZnodeVersion(
                HexFormat.fromHexDigitsToLong(text, 0, TRANSACTION_DIGITS),
                Integer.parseInt(text.substring(TRANSACTION_DIGITS + 1)),
                slash < 0 ? Guards.NO_DELETIONS : note.substring(0, slash),
                note.substring(slash + 1));
    }

    static ZnodeVersion of(Stat stat, String guard, String waiters) {
        return new ZnodeVersion(stat.getMzxid(), stat.getVersion(), guard, waiters);
    }

    Version toVersion() {
        return new Version(HexFormat.of().toHexDigits(transaction) + "." + dataVersion, guard + "/" + waiters);
    }

    boolean hasUnseenWaiters() {
        return waiters.equals(UNSEEN);
    }

    List<String> waiterNames() {
        return waiters.isEmpty() ? List.of() : List.of(waiters.split("/", -1));
    }

    ZnodeVersion withWaiter(String name) {
        return hasUnseenWaiters()
                ? this
                : new ZnodeVersion(transaction, dataVersion, guard, waiters.isEmpty() ? name : waiters + "/" + name);
    }

    ZnodeVersion withGuard(String renewed) {
        return new ZnodeVersion(transaction, dataVersion, renewed, waiters);
    }
}
