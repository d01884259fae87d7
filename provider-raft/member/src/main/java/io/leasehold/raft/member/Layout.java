package io.leasehold.raft.member;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.UUID;

/**
 * Where a member keeps what.
 *
 * @param directory absolute, because the library sends a snapshot's path to the follower as it is unless it can make it relative
 * @param storage the library's directory
 * @param group the library's id of the group
 */
record Layout(Path directory, Path storage, UUID group) {

    static Layout of(MemberSettings settings) {
        Path directory = settings.directory().toAbsolutePath().normalize();
        byte[] name = settings.group().getBytes(StandardCharsets.UTF_8);
        return new Layout(directory, directory.resolve("log"), UUID.nameUUIDFromBytes(name));
    }

    /** See {@link Identity}. */
    Path identity() {
        return directory.resolve("member");
    }

    /** See {@link Checkpoints}. */
    Path copies() {
        return directory.resolve("checked");
    }

    /** See {@link Checkpoints}. */
    Path committed() {
        return directory.resolve("committed");
    }

    Path ofGroup() {
        return storage.resolve(group.toString());
    }

    Path segments() {
        return ofGroup().resolve("current");
    }

    /** The Raft term and the vote. */
    Path vote() {
        return segments().resolve("raft-meta");
    }

    /** The newest applied entry that names the members. */
    Path members() {
        return segments().resolve("raft-meta.conf");
    }

    Path snapshots() {
        return ofGroup().resolve("sm");
    }

    /** Where a snapshot of the leader arrives. */
    Path arriving() {
        return ofGroup().resolve("tmp");
    }
}
