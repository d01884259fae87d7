package io.leasehold.manifest;

import java.time.Duration;
import java.util.Optional;

/** Keeps the object in a field. Its version counts the writes. */
final class InMemoryManifestStore implements ManifestStore {

    private byte[] bytes = {};
    private long writes;

    @Override
    public String location() {
        return "memory";
    }

    @Override
    public synchronized Optional<Stored> read(Duration timeout) {
        return writes == 0 ? Optional.empty() : Optional.of(new Stored(bytes.clone(), version(timeout)));
    }

    @Override
    public synchronized String version(Duration timeout) {
        return writes == 0 ? ABSENT : Long.toString(writes);
    }

    @Override
    public synchronized Optional<String> replace(String expected, byte[] next, Duration timeout) {
        if (!version(timeout).equals(expected)) {
            return Optional.empty();
        }
        bytes = next.clone();
        writes++;
        return Optional.of(version(timeout));
    }
}
