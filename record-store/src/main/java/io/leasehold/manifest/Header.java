package io.leasehold.manifest;

import io.leasehold.Fence;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * What a manifest says about its writers.
 *
 * @param fence the highest that has entered
 * @param writer random for each entry, because one lease can enter twice
 * @param sequence counts all writes, from 1
 * @param commits the last commit of each of the last writers that made one, the newest first
 */
record Header(Fence fence, UUID writer, long sequence, List<Commit> commits) {

    /** A writer can look its commit up until so many successors have committed. It is part of the format. */
    static final int REMEMBERED_WRITERS = 8;

    /** A write that has set the content. */
    record Commit(UUID writer, long sequence) {}

    static Header first(Fence fence, UUID writer) {
        return new Header(fence, writer, 1, List.of());
    }

    /** The header of the next write, if it keeps the content. */
    Header enteredBy(Fence nextFence, UUID nextWriter) {
        return new Header(nextFence, nextWriter, Math.incrementExact(sequence), commits);
    }

    /** The header of the next write, if the present writer sets the content with it. */
    Header committed() {
        long next = Math.incrementExact(sequence);
        Stream<Commit> ofOthers =
                commits.stream().filter(commit -> !commit.writer().equals(writer));
        return new Header(
                fence,
                writer,
                next,
                Stream.concat(Stream.of(new Commit(writer, next)), ofOthers)
                        .limit(REMEMBERED_WRITERS)
                        .toList());
    }

    /** The sequence number of the last commit, or 0. */
    long revision() {
        return commits.isEmpty() ? 0 : commits.get(0).sequence();
    }

    /** Tells whether the commit, if it was applied, could have dropped out of the list since. */
    boolean mayHaveForgotten(Commit commit) {
        return commits.size() == REMEMBERED_WRITERS
                && commits.get(REMEMBERED_WRITERS - 1).sequence() > commit.sequence();
    }
}
