package io.leasehold.raft.member.internal.storage;

import io.leasehold.raft.member.internal.base.MemberSettings;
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
public record Layout(Path directory, Path storage, UUID group) {

    public static Layout of(MemberSettings settings) {
        Path directory = settings.directory().toAbsolutePath().normalize();
        byte[] name = settings.group().getBytes(StandardCharsets.UTF_8);
        return new Layout(directory, directory.resolve("log"), UUID.nameUUIDFromBytes(name));
    }

    /** See {@link Identity}. */
    public Path identity() {
        return directory.resolve("member");
    }

    /** See {@link Checkpoints}. */
    public Path copies() {
        return directory.resolve("checked");
    }

    /** See {@link Checkpoints}. */
    public Path committed() {
        return directory.resolve("committed");
    }

    public Path ofGroup() {
        return storage.resolve(group.toString());
    }

    public Path segments() {
        return ofGroup().resolve("current");
    }

    /** The Raft term and the vote. */
    public Path vote() {
        return segments().resolve("raft-meta");
    }

    /** The newest applied entry that names the members. */
    public Path members() {
        return segments().resolve("raft-meta.conf");
    }

    public Path snapshots() {
        return ofGroup().resolve("sm");
    }

    /** Where a snapshot of the leader arrives. */
    public Path arriving() {
        return ofGroup().resolve("tmp");
    }
}
