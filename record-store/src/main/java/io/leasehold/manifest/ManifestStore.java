package io.leasehold.manifest;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Keeps the one object of a {@link FencedManifest}, and replaces it only if it is unchanged. A store knows nothing of
 * fences or of the format. To write one, implement three methods, and test it with {@code ManifestStoreTck} of the
 * artifact {@code leasehold-tck}.
 *
 * <p>A <em>version</em> is any text that is not empty, such as an ETag. It may be a hash of the bytes, because a
 * manifest never has the same bytes twice.
 *
 * <p>All methods but {@link #location} block. A call to a server ends at its timeout, and when the thread is
 * interrupted. Implementations are thread-safe.
 */
public interface ManifestStore extends AutoCloseable {

    /** The version of an object that does not exist. */
    String ABSENT = "";

    /** No manifest is longer, with its header. A store may cut a longer object off after one more byte. */
    int MAX_BYTES = FencedManifest.MAX_CONTENT_BYTES + ManifestFormat.MAX_HEADER_BYTES;

    /**
     * An object as it was read.
     *
     * @param bytes belong to the caller of {@link #read}
     * @param version of exactly these bytes
     */
    @SuppressWarnings("ArrayRecordComponent") // it only carries the bytes, and is never compared
    record Stored(byte[] bytes, String version) {}

    /** {@return a store whose object lives as long as the store itself} */
    static ManifestStore inMemory() {
        return new InMemoryManifestStore();
    }

    /**
     * Returns a store for all processes of one host. It takes no lock, so a paused writer blocks nobody. A write is on
     * the disk when it returns. Readers need only the right to read.
     *
     * <p>Writers create the directory {@code FILE.drafts} beside the file. The file system must be a local one.
     * Windows cannot fsync the name of a file, so there a loss of power can undo the last writes.
     *
     * @param file does not exist yet, or is a manifest; its directory exists
     * @throws IllegalArgumentException if the path cannot be a manifest's file
     */
    static ManifestStore file(Path file) {
        return new FileManifestStore(file, step -> {});
    }

    /** {@return where the object is, for messages; without credentials} */
    String location();

    /**
     * Reads the whole object, with every write that was acknowledged before. The store may repeat the request.
     *
     * @return empty only if the object surely does not exist
     * @throws Exception for all other trouble, also for a missing bucket or right
     */
    Optional<Stored> read(Duration timeout) throws Exception;

    /**
     * Returns the version that {@link #read} would return, or {@link #ABSENT}. Override it if the server can tell the
     * version without the bytes.
     *
     * @throws Exception as {@link #read}
     */
    default String version(Duration timeout) throws Exception {
        return read(timeout).map(Stored::version).orElse(ABSENT);
    }

    /**
     * Replaces the object in one durable step, if it has the expected version. The store never repeats a write whose
     * outcome is unknown, and does not let its driver do so.
     *
     * @param expected {@link #ABSENT} to create the object
     * @param bytes the store does not change them
     * @return the new version, or empty if the object has another version than expected
     * @throws io.leasehold.LeaseUnavailableException only if the write was surely not applied, and never will be
     * @throws Exception any other, if the write may have been applied or may still arrive
     */
    Optional<String> replace(String expected, byte[] bytes, Duration timeout) throws Exception;

    /**
     * Checks that the server keeps the condition of {@link #replace}. A manifest calls this before its first write, and
     * never for a reader. Override it if some servers ignore the condition. Try them with another object, because such
     * a server would apply the trial.
     *
     * @throws io.leasehold.UnsafeBackendException if the server ignores the condition or does not implement it
     * @throws Exception if the server could not be asked
     */
    default void requireConditions(Duration timeout) throws Exception {}

    /** Frees what the store has opened itself. Repeatable. */
    @Override
    default void close() {}
}
