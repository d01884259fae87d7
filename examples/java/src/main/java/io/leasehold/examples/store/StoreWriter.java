package io.leasehold.examples.store;

import io.leasehold.Fence;
import io.leasehold.fencing.FencingGate;
import io.leasehold.recipe.LeaseGroup;
import io.leasehold.recipe.SingleWriter;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Changes the store. Each method throws a {@link io.leasehold.LeaseException} unless this process is the writer. */
final class StoreWriter {

    /** A pin names all its segments, and the attributes of a lease hold 512 bytes. */
    static final int MAX_SEGMENTS = 8;

    private final StoreFiles files;
    private final SingleWriter writer;
    private final FencingGate gate;
    private final LeaseGroup readers;

    StoreWriter(StoreFiles files, SingleWriter writer, FencingGate gate, LeaseGroup readers) {
        this.files = files;
        this.writer = writer;
        this.gate = gate;
        this.readers = readers;
    }

    /** Adds a segment with one entry, after a compaction if there are too many. The entry is on the disk when this returns. */
    synchronized void put(String key, String value) throws Exception {
        writer.write(fence -> {
            List<String> current = gate.read(fence, files::manifest);
            List<String> next = new ArrayList<>(current.size() < MAX_SEGMENTS ? current : compact(fence, current));
            next.add(files.write(Map.of(key, value)));
            // a process that is paused here would undo the writes of its successor, but the gate refuses it
            return gate.write(fence, () -> files.publish(next));
        });
    }

    private List<String> compact(Fence fence, List<String> segments) throws Exception {
        try {
            return List.of(files.write(files.read(segments)));
        } catch (NoSuchFileException e) {
            gate.enter(fence); // throws if a successor has deleted the file
            throw e;
        }
    }

    /** Deletes the segments that are neither listed nor pinned, also those that a crash has left. Returns how many the readers keep. */
    synchronized int clean() throws Exception {
        // inside the gate, no successor has begun a segment. So these stay unlisted, however long this process is
        // paused afterwards
        List<String> unlisted = writer.write(fence -> gate.read(fence, files::unlisted));
        List<String> unused = new ArrayList<>(unlisted);
        if (!unused.isEmpty()) {
            unused.removeAll(Snapshot.pinnedSegments(readers));
        }
        for (String segment : unused) {
            files.delete(segment);
        }
        return unlisted.size() - unused.size();
    }
}
