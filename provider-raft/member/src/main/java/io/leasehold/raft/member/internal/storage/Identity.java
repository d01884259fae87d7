package io.leasehold.raft.member.internal.storage;

import io.leasehold.raft.member.internal.base.MemberSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/**
 * Records which member a directory belongs to, and whether the group can rely on it. It is stored in the file {@code member}.
 *
 * @param disk names this copy of the member's data. The group remembers it, and refuses another one
 * @param isComplete whether the disk has everything that the member has ever promised; only then it votes
 * @param recovery when an operator last recovered the group from one directory, in microseconds since 1970; 0 if never
 */
public record Identity(String group, String member, String disk, boolean isComplete, long recovery) {

    /** All lines of a file in the format without a checksum. */
    private static final Set<String> WITHOUT_CHECKSUM = Set.of("disk", "group", "member");

    /** An empty disk may have been wiped. */
    public static Identity ofEmptyDisk(MemberSettings settings) {
        return new Identity(
                settings.group(), settings.self().id(), UUID.randomUUID().toString(), false, 0);
    }

    /**
     * Reads the file.
     *
     * @throws IllegalStateException if it is damaged, belongs to another member or group, or needs a migration
     */
    public static Identity read(Path file, MemberSettings settings) throws IOException {
        Map<String, String> values = CheckedFile.readUnchecked(file);
        if (values.containsKey("incarnation")) { // only the first format has this line
            throw new IllegalStateException("directory " + file.getParent() + " has the format of an earlier build of"
                    + " Leasehold, and was left as it is. Do not delete it: tokens would start again. To migrate, run the"
                    + " group with that build, save its 'leasehold list --json' to FILE, and run 'leasehold import FILE"
                    + " --term N' on a new group (docs/operate/upgrade.md)");
        }
        if (!values.keySet().equals(WITHOUT_CHECKSUM)) {
            values = CheckedFile.read(file);
        }
        String disk = values.getOrDefault("disk", "");
        if (!isDisk(disk)) {
            throw new FileDamageException(file, "it names no disk");
        }
        return new Identity(
                require(file, values, "group", settings.group()),
                require(file, values, "member", settings.self().id()),
                disk,
                Boolean.parseBoolean(values.getOrDefault("complete", "true")),
                Long.parseLong(values.getOrDefault("recovery", "0")));
    }

    private static String require(Path file, Map<String, String> values, String name, String expected) {
        String found = values.get(name);
        if (!Objects.equals(found, expected)) {
            throw new IllegalStateException(
                    "file " + file + " has the " + name + " '" + found + "'; this one is '" + expected + "'");
        }
        return expected;
    }

    public void write(Path file) throws IOException {
        Disk.replace(
                file,
                CheckedFile.content(Map.of(
                        "group", group,
                        "member", member,
                        "disk", disk,
                        "complete", Boolean.toString(isComplete),
                        "recovery", Long.toString(recovery))));
    }

    public Identity complete() {
        return new Identity(group, member, disk, true, recovery);
    }

    public Identity incomplete() {
        return new Identity(group, member, disk, false, recovery);
    }

    public Identity ofRecovery(long micros) {
        return new Identity(group, member, disk, isComplete, micros);
    }

    /** The empty disk that takes the place of another one. It counts on, so that a member that lags can tell which is newer. */
    public Identity replacing(String lost) {
        UUID before = UUID.fromString(lost);
        UUID next = new UUID(before.getMostSignificantBits(), before.getLeastSignificantBits() + 1);
        return new Identity(group, member, next.toString(), false, 0);
    }

    /** Whether a disk comes after another one in a row of {@linkplain #replacing replacements}. */
    public static boolean replaces(String disk, String other) {
        if (!isDisk(disk) || !isDisk(other)) {
            return false;
        }
        UUID later = UUID.fromString(disk);
        UUID earlier = UUID.fromString(other);
        return later.getMostSignificantBits() == earlier.getMostSignificantBits()
                && later.getLeastSignificantBits() - earlier.getLeastSignificantBits() > 0;
    }

    /** Which disk belongs to a member after it has claimed one. */
    public static String afterClaim(String known, String claimed) {
        return replaces(claimed, known) ? claimed : known;
    }

    private static boolean isDisk(String text) {
        return text.matches("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");
    }
}
