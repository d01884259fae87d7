package io.leasehold.zookeeper;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.leasehold.LeaseId;
import io.leasehold.spi.Deadline;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

/**
 * Keeps a write for a deleted znode from being applied to the next znode of that name, whose data version begins at 0 again. The transaction of each
 * write checks a guard, and the transaction that deletes the znode breaks it. There are two kinds:
 *
 * <ul>
 *   <li>An <b>id</b> is the random name of an empty child. The znode's data repeat it, so one request reads both. The format of {@link Layout#MARKER} has no such
 *       child, so only a client that forgets keys creates it.
 *   <li>Any other znode is guarded by the <b>data version of its bucket</b>, which counts the deletions of such znodes. The deletion of a neighbour
 *       breaks this guard too, and the writer then renews it.
 * </ul>
 *
 * <p>Thread-safe.
 */
final class Guards {

    static final String NO_DELETIONS = "0";

    private static final String ID = "id-";
    private static final int ID_LENGTH = ID.length() + 32;
    private static final String ID_FIELD = "{\"guard\":\"";
    private static final byte[] WITH_ID = (ID_FIELD + ID).getBytes(US_ASCII);

    /** Where the comma behind the field is. */
    private static final int END_OF_FIELD = ID_FIELD.length() + ID_LENGTH + 1;

    private final Map<String, String> deletionsByBucket = new ConcurrentHashMap<>();

    /** Sends a transaction that begins with {@link #check} or {@link #cancel} of the version's guard. */
    interface Transaction<T> {
        T send(ZnodeVersion version) throws InterruptedException;
    }

    static String newId() {
        return ID + LeaseId.random();
    }

    static boolean isId(String guardOrChild) {
        return guardOrChild.startsWith(ID);
    }

    /** How many children of a znode with this guard are no waiters. */
    static int children(String guard) {
        return isId(guard) ? 1 : 0;
    }

    /** The guard of a znode without an id. Ask before the znode is read or created: a later answer may count the deletion of that very znode. */
    String ofBucket(String path) {
        return deletionsByBucket.getOrDefault(bucketOf(path), NO_DELETIONS);
    }

    private static String bucketOf(String path) {
        return path.substring(0, path.lastIndexOf('/'));
    }

    static Op check(String path, String guard) {
        return isId(guard)
                ? Op.check(path + "/" + guard, ZnodeVersion.ANY)
                : Op.check(bucketOf(path), Integer.parseInt(guard));
    }

    /** Checks the guard and breaks it. */
    static Op cancel(String path, String guard) {
        return isId(guard)
                ? Op.delete(path + "/" + guard, ZnodeVersion.ANY)
                : Op.setData(bucketOf(path), new byte[0], Integer.parseInt(guard));
    }

    /** Sends a transaction again only after the server has refused it for the deletion of another znode. */
    <T> T send(ZooKeeper zk, String path, ZnodeVersion expected, Deadline deadline, Transaction<T> transaction)
            throws InterruptedException {
        for (ZnodeVersion version = expected; ; version = renewed(zk, path, version, deadline)) {
            try {
                return transaction.send(version);
            } catch (CompletionException e) {
                if (!Requests.is(Code.BADVERSION, e) || !Requests.isAbout(bucketOf(path), e)) {
                    throw e;
                }
            }
        }
    }

    private ZnodeVersion renewed(ZooKeeper zk, String path, ZnodeVersion version, Deadline deadline)
            throws InterruptedException {
        CompletableFuture<Stat> bucket = Requests.stat(zk, bucketOf(path)); // must precede the look at the znode
        CompletableFuture<Stat> znode = Requests.stat(zk, path);
        String deletions = Integer.toString(deadline.await(bucket).getVersion());
        deletionsByBucket.put(bucketOf(path), deletions);
        if (deadline.await(znode).getMzxid() != version.transaction()) {
            throw Requests.refusal(path);
        }
        return version.withGuard(deletions);
    }

    /** The data of a znode: the record, with an id as its first field. */
    static byte[] dataOf(String guard, byte[] json) {
        if (!isId(guard)) {
            return json;
        }
        byte[] field = (ID_FIELD + guard + "\",").getBytes(US_ASCII);
        byte[] data = Arrays.copyOf(field, field.length + json.length - 1);
        System.arraycopy(json, 1, data, field.length, json.length - 1);
        return data;
    }

    static Optional<String> idIn(byte[] data) {
        return hasId(data) ? Optional.of(new String(data, ID_FIELD.length(), ID_LENGTH, US_ASCII)) : Optional.empty();
    }

    /** The record without the id, which does not count towards its size. */
    static byte[] recordIn(byte[] data) {
        if (!hasId(data)) {
            return data;
        }
        byte[] json = Arrays.copyOfRange(data, END_OF_FIELD, data.length);
        json[0] = '{';
        return json;
    }

    private static boolean hasId(byte[] data) {
        return data.length > END_OF_FIELD
                && data[END_OF_FIELD] == ','
                && Arrays.equals(data, 0, WITH_ID.length, WITH_ID, 0, WITH_ID.length);
    }
}
