package io.leasehold.examples.store;

import io.leasehold.Lease;
import io.leasehold.LeaseRecord;
import io.leasehold.manifest.FencedManifest;
import io.leasehold.recipe.LeaseGroup;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A reader's view of the store at one moment. The writer keeps its segments until it is closed, or until its process is silent for a ttl. */
final class Snapshot implements AutoCloseable {

    private static final String SEGMENTS = "segments";

    private final Storage storage;
    private final List<String> segments;
    private final Lease pin;

    private Snapshot(Storage storage, List<String> segments, Lease pin) {
        this.storage = storage;
        this.segments = segments;
        this.pin = pin;
    }

    /** Pins the current segments. It does not wait for the writer, and the writer does not wait for it. */
    static Snapshot pin(Storage storage, FencedManifest manifest, LeaseGroup readers) throws InterruptedException {
        while (true) {
            FencedManifest.Snapshot found = manifest.read();
            List<String> segments = Segments.listedIn(found.content());
            Lease pin = readers.join(Map.of(SEGMENTS, String.join(" ", segments)));
            boolean isListed = false;
            try {
                // must follow the join: the writer unlists a segment first, and asks for the pins second
                isListed = !manifest.hasChangedSince(found)
                        || Segments.listedIn(manifest.read().content()).containsAll(segments);
                if (isListed) {
                    return new Snapshot(storage, segments, pin);
                }
            } finally {
                if (!isListed) {
                    pin.close();
                }
            }
        }
    }

    /** The segments of all snapshots, in all processes. */
    static Set<String> pinnedSegments(LeaseGroup readers) throws InterruptedException {
        Set<String> pinned = new HashSet<>();
        for (LeaseRecord reader : readers.members()) {
            pinned.addAll(List.of(reader.attributes().getOrDefault(SEGMENTS, "").split(" ")));
        }
        return pinned;
    }

    /**
     * Reads all entries.
     *
     * @throws io.leasehold.LeaseLostException if the pin has expired and a segment is gone; take a new snapshot
     */
    Map<String, String> read() throws IOException {
        try {
            return Segments.read(storage, segments);
        } catch (NoSuchFileException e) {
            pin.requireHeld(Duration.ZERO);
            throw e;
        }
    }

    @Override
    public void close() {
        pin.close();
    }
}
