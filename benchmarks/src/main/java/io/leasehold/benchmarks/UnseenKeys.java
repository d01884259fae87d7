package io.leasehold.benchmarks;

import java.io.Closeable;
import java.io.IOException;

/** Numbered keys that one instance of a library has taken and released. To each other client they are keys that another instance had last. */
final class UnseenKeys implements Closeable {

    private static final int THREADS = 200;

    private final LockClient otherInstance;
    private final String prefix = LockBenchmarks.newKey() + "-";
    private int prepared;

    UnseenKeys(LockClient otherInstance) {
        this.otherInstance = otherInstance;
    }

    /** Blocks until the other instance has had all keys whose numbers are below this count. */
    void prepare(int count) throws Exception {
        int first = prepared;
        if (count > first) {
            Callers.share(
                    THREADS,
                    count - first,
                    step -> otherInstance.acquire(key(first + step)).release());
            prepared = count;
        }
    }

    String key(int number) {
        return prefix + number;
    }

    @Override
    public void close() throws IOException {
        otherInstance.close();
    }
}
