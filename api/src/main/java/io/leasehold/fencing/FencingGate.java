package io.leasehold.fencing;

import io.leasehold.Fence;
import io.leasehold.LeaseClient;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Stands before a resource and keeps the highest fence that it has seen of each key. A fence passes if its token is
 * above the highest, or equal to it with the same lease id. The gate refuses all others. A fence that passes becomes
 * the highest <em>before</em> the write runs, as durably as the gate is. It stays the highest if the write fails.
 *
 * <p><b>A new holder enters before it reads.</b> Otherwise a late write of the old holder can come between the read and
 * the write that depends on it: the gate has no reason yet to refuse it. Hence {@link #enter} and {@link #read}.
 *
 * <p><b>Keys.</b> One gate guards one resource, and never compares fences of different keys. So all writers of the
 * resource must lease the same key. Use several keys only for parts that are written independently. A gate takes any number of
 * keys, and keeps an entry for each until you {@link #prune} it.
 *
 * <p><b>Locks.</b> The gate holds its lock while the write runs, so no other write of the key starts before it ends.
 * Take the locks that the write needs inside, and take several gates in one fixed order. A call from inside a write of
 * the same gate gets an {@link IllegalStateException}. A write that waits for another thread which waits for the same
 * gate waits for ever.
 *
 * <p>Thread-safe unless an implementation says otherwise. To write one, implement {@link #write}, and test it with
 * {@code FencingGateTck} of the artifact {@code leasehold-tck}.
 */
public interface FencingGate {

    /**
     * Runs a write if the fence passes. Waits while another write of the key runs.
     *
     * @param fence the grant under which the write is made
     * @param write is not run if this method throws one of these exceptions
     * @throws io.leasehold.StaleTokenException if the fence is refused, naming both tokens
     * @throws io.leasehold.LeaseUnavailableException if the gate could not be asked
     * @throws io.leasehold.InvalidLeaseRecordException if the gate's state cannot be read
     * @throws IllegalStateException if called from inside a write of this gate
     * @throws InterruptedException if the thread was interrupted before the write began
     * @throws Exception what the write itself threw; the fence has passed and stays the highest
     */
    <T extends @Nullable Object> T write(Fence fence, Callable<T> write) throws Exception;

    /**
     * Runs a read that leads to a write. From then on the gate refuses older writers, so what was read stays true until
     * this holder or a later one changes it.
     *
     * @throws Exception as {@link #write}
     */
    default <T extends @Nullable Object> T read(Fence fence, Callable<T> read) throws Exception {
        return write(fence, read);
    }

    /**
     * Passes the gate without doing anything. From then on the gate refuses older writers.
     *
     * @throws Exception as {@link #write}
     */
    default void enter(Fence fence) throws Exception {
        write(fence, Executors.callable(() -> {}));
    }

    /**
     * Removes the entries of keys whose records the lease store has deleted, so that a gate with one key per order
     * stays small. Call it regularly, outside any write. Blocks while it reads the store's records with the prefix and
     * all entries of the gate. Writers and other callers may go on meanwhile.
     *
     * <p><b>It never lets a late writer in</b>, whatever the store answers. The gate keeps the highest removed token as
     * the <em>floor</em> (the low-water mark) of the prefix. A key without an entry passes only above the floor.
     *
     * <p><b>Rightful holders pass.</b> The store begins new and deleted keys above the floor. Each key that it still
     * has with a lower token keeps its entry, or gets one as if its last holder had entered. If the store never deletes
     * records, nothing is removed.
     *
     * <p>After an exception or a crash, the gate is safe and partly pruned: call it again.
     *
     * @param leases a client of the store that grants <em>all</em> keys with the prefix. With another store, the gate may refuse rightful holders for good
     * @param prefix how the keys begin, such as {@code order/}; empty for all. Other keys are not affected. A gate takes 32 different prefixes
     * @return how many entries were removed
     * @throws UnsupportedOperationException if this gate cannot be pruned, which is the default
     * @throws io.leasehold.LeaseUnavailableException if the store or the gate could not be asked, or if the store is in a grace period
     * @throws io.leasehold.InvalidLeaseRecordException if a record of the store or the gate's state cannot be read
     */
    default long prune(LeaseClient leases, String prefix) throws Exception {
        throw new UnsupportedOperationException(getClass().getName() + " cannot be pruned");
    }

    /** A gate for a resource that lives as long as this object. Keys do not wait for one another. */
    static FencingGate inMemory() {
        return new InMemoryFencingGate();
    }

    /**
     * A gate for all processes of one host, whose memory is a file. It holds no resource between writes and needs no
     * closing. The state is on disk before the write runs, so neither a crash nor a loss of power lowers it. Writes of
     * all keys of one file wait for one another.
     *
     * <p>The gate locks {@code FILE.lock} beside the file while it writes. From 1,025 keys on, it spreads them over
     * small files in the directory {@code FILE.keys}, and a write replaces one of those. No other program may open the
     * lock file, and none of these files may ever be deleted or copied back. The file system must be a local one.
     * Windows cannot fsync the name of a new file, so there a loss of power can take the gate back to an earlier state.
     *
     * <p>If you nest the writes of two gates, keep one order everywhere. A write throws
     * {@link io.leasehold.LeaseUnavailableException}, and does not run, if two processes have each waited for a gate of
     * the other for about ten seconds. The operating system takes that for a deadlock, even if different threads wait.
     *
     * <p>A process that dies frees the lock at once, even if a child process still does the write. Such a child must
     * die with it.
     *
     * @param file does not exist yet, or was made by such a gate; its directory exists
     * @throws IllegalArgumentException if the path cannot be a gate's file
     */
    static FencingGate file(Path file) {
        return new FileFencingGate(file);
    }
}
