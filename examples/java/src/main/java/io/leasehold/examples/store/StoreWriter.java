package io.leasehold.examples.store;

import io.leasehold.Fence;
import io.leasehold.manifest.FencedManifest;
import io.leasehold.recipe.LeaseGroup;
import io.leasehold.recipe.SingleWriter;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Changes the store. Each method throws a {@link io.leasehold.LeaseException} unless this process is the writer. */
final class StoreWriter {

    /** A pin names all its segments, and the attributes of a lease hold 512 bytes. */
    static final int MAX_SEGMENTS = 8;

    private final Storage storage;
    private final FencedManifest manifest;
    private final SingleWriter election;
    private final LeaseGroup readers;
    private FencedManifest.@Nullable Writer entered;

    StoreWriter(Storage storage, FencedManifest manifest, SingleWriter election, LeaseGroup readers) {
        this.storage = storage;
        this.manifest = manifest;
        this.election = election;
        this.readers = readers;
    }

    /** Adds a segment with one entry, after a compaction if there are too many. The entry is durable when this returns. */
    synchronized void put(String key, String value) throws Exception {
        election.write(fence -> {
            FencedManifest.Writer writer = enter(fence); // must precede the first segment, see clean
            List<String> current = Segments.listedIn(writer.content());
            List<String> next = new ArrayList<>(current.size() < MAX_SEGMENTS ? current : compact(writer, current));
            next.add(Segments.write(storage, Map.of(key, value)));
            // a process that is paused here would undo the writes of its successor, but the manifest refuses it
            writer.commit(Segments.asContent(next));
            return next;
        });
    }

    /** Enters the manifest once for each lease. */
    private FencedManifest.Writer enter(Fence fence) throws InterruptedException {
        if (entered == null || !entered.fence().equals(fence)) {
            entered = manifest.enter(fence);
        }
        return entered;
    }

    private List<String> compact(FencedManifest.Writer writer, List<String> segments)
            throws IOException, InterruptedException {
        try {
            return List.of(Segments.write(storage, Segments.read(storage, segments)));
        } catch (NoSuchFileException e) {
            writer.confirm(); // throws if a successor has deleted the segment
            throw e;
        }
    }

    /** Deletes the segments that are neither listed nor pinned, also those that a crash has left. Returns how many the readers keep. */
    synchronized int clean() throws Exception {
        List<String> unlisted = election.write(fence -> {
            FencedManifest.Writer writer = enter(fence);
            List<String> found = new ArrayList<>(storage.list());
            // must follow the listing: it proves that no successor had begun a segment by then. So what is unlisted
            // now stays unlisted, however long this process is paused afterwards
            writer.confirm();
            found.removeAll(Segments.listedIn(writer.content()));
            return found;
        });
        List<String> unused = new ArrayList<>(unlisted);
        if (!unused.isEmpty()) {
            unused.removeAll(Snapshot.pinnedSegments(readers));
        }
        for (String segment : unused) {
            storage.delete(segment);
        }
        return unlisted.size() - unused.size();
    }
}
