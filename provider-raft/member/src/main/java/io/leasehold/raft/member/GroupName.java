package io.leasehold.raft.member;

import io.leasehold.raft.member.internal.base.SettingsFile;
import io.leasehold.raft.member.internal.storage.CheckedFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the name of a group as it was meant, unless the group was founded with the quotes or the comment in its name. */
final class GroupName {
    private static final Logger LOG = LoggerFactory.getLogger(RaftNodeConfig.class);

    private GroupName() {}

    static String asMeant(String typed, Path identity) {
        String meant = SettingsFile.withoutQuotesAndComment(typed);
        if (meant.isEmpty()) {
            LOG.warn("the name of the group is empty; without the setting, it would be 'leasehold'");
        }
        if (meant.equals(typed)) {
            return typed;
        }
        Optional<String> stored = storedIn(identity);
        String literally = typed.contains("'") ? '"' + typed + '"' : "'" + typed + "'";
        if (stored.equals(Optional.of(typed))) {
            LOG.warn(
                    "the quotes or the comment in {} are a part of this group's name; a member with an empty directory needs group={}",
                    typed,
                    literally);
            return typed;
        } else if (stored.isEmpty()) {
            LOG.warn(
                    "the group is named {}. If its other members take {} literally, write group={}",
                    meant,
                    typed,
                    literally);
        }
        return meant;
    }

    private static Optional<String> storedIn(Path identity) {
        try {
            return Optional.ofNullable(CheckedFile.readUnchecked(identity).get("group"));
        } catch (IOException | IllegalStateException e) {
            return Optional.empty(); // the member reports a damaged file when it starts
        }
    }
}
