package io.leasehold.recordstore.spi;

import io.leasehold.internal.Internal;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Answers;
import io.leasehold.recordstore.RecordStore.Stored;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * {@link RecordStore#readAll} for a store that reads many records with one request.
 *
 * @hidden
 */
@Internal
@NullMarked
public final class BatchedReads {

    /** With records of 8 KiB, an answer has at most 2 MiB. So a heartbeat behind it waits for some milliseconds. */
    public static final int KEYS_PER_REQUEST = 256;

    private BatchedReads() {}

    /** Sends one request. */
    @FunctionalInterface
    public interface Request {

        /** Returns what decodes the record of each key that has one. */
        Map<String, Supplier<Stored>> read(List<String> keys) throws Exception;
    }

    /** Sends one request after the other. A record that cannot be decoded fails by itself. */
    public static void readAll(
            List<String> keys, int keysPerRequest, Answers<Optional<Stored>> answers, Request request)
            throws InterruptedException {
        for (List<String> some : split(keys, keysPerRequest)) {
            try {
                Map<String, Supplier<Stored>> found = request.read(some);
                some.forEach(key ->
                        answer(key, () -> Optional.ofNullable(found.get(key)).map(Supplier::get), answers));
            } catch (InterruptedException e) {
                throw e;
            } catch (Exception e) {
                some.forEach(key -> answers.failed(key, e));
            }
        }
    }

    /** Tells what a key has, or why that cannot be decoded. */
    public static void answer(String key, Supplier<Optional<Stored>> decoding, Answers<Optional<Stored>> answers) {
        try {
            answers.answered(key, decoding.get());
        } catch (RuntimeException e) {
            answers.failed(key, e);
        }
    }

    /** Returns the keys in their order, in lists of at most that size. */
    public static List<List<String>> split(List<String> keys, int size) {
        return IntStream.iterate(0, from -> from < keys.size(), from -> from + size)
                .mapToObj(from -> keys.subList(from, Math.min(keys.size(), from + size)))
                .toList();
    }
}
