package io.leasehold.raft.member.internal.storage;

import io.leasehold.raft.member.internal.base.MemberSettings;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.UUID;

/**
 * Names the files in a member's directory. The member's own files are at the top, and those of Ratis are below {@code log}.
 *
 * @param directory absolute, because Ratis sends a snapshot's path to the follower as it is unless it can make it relative
 * @param storage the directory of Ratis
 * @param group the id by which Ratis knows the group, derived from the group's name
 */
public record Layout(Path directory, Path storage, UUID group) {

    public static Layout of(MemberSettings settings) {
        Path directory = settings.directory().toAbsolutePath().normalize();
        byte[] name = settings.group().getBytes(StandardCharsets.UTF_8);
        return new Layout(directory, directory.resolve("log"), UUID.nameUUIDFromBytes(name));
    }

    /** The file that says which group, member and disk this directory belongs to. See {@link Identity}. */
    public Path identity() {
        return directory.resolve("member");
    }

    /** The checksummed copies of the vote, the membership and the commit index. See {@link Checkpoints}. */
    public Path copies() {
        return directory.resolve("checked");
    }

    /** The file with the index that the log must reach. See {@link Checkpoints}. */
    public Path committed() {
        return directory.resolve("committed");
    }

    /** The directory in which Ratis keeps everything for this group. */
    public Path ofGroup() {
        return storage.resolve(group.toString());
    }

    /** The directory with the files of the log. */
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
