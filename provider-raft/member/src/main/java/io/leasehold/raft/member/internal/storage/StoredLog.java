package io.leasehold.raft.member.internal.storage;

import io.leasehold.raft.member.internal.storage.SegmentFile.Rest;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.Entry;
import io.leasehold.raft.protocol.SnapshotHeader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.FileUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks the log and the snapshots before Ratis opens them. It finishes what a crash has interrupted, and refuses damage. */
public final class StoredLog {

    private static final Logger LOG = LoggerFactory.getLogger(StoredLog.class);
    private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_(\\d{1,18})|(\\d{1,18})-(\\d{1,18}))");

    private static final long NONE = -1;

    private final Layout layout;
    private final Checkpoints checkpoints;
    private final Map<String, String> disks = new HashMap<>();
    private final Map<Long, LogEntryProto> memberEntries = new HashMap<>();

    /** A directory that is refused stays as it is, so these wait until all is checked. */
    private final List<Repair> repairs = new ArrayList<>();

    private TermIndex last = TermIndex.INITIAL_VALUE;

    private interface Repair {
        void run() throws IOException;
    }

    /**
     * The name of a file of the log.
     *
     * @param last the index of its last entry; -1 while it is written
     */
    public record Segment(Path path, long first, long last) {

        /** The oldest comes first. */
        public static List<Segment> in(Path directory) throws IOException {
            List<Segment> all = new ArrayList<>();
            for (Path file : Disk.list(directory)) {
                Matcher name = SEGMENT.matcher(file.toFile().getName());
                if (name.matches()) {
                    all.add(
                            name.group(1) != null
                                    ? new Segment(file, Long.parseLong(name.group(1)), -1)
                                    : new Segment(file, Long.parseLong(name.group(2)), Long.parseLong(name.group(3))));
                }
            }
            all.sort(Comparator.comparingLong(Segment::first));
            return all;
        }

        public boolean isOpen() {
            return last < 0;
        }
    }

    private StoredLog(Layout layout, Checkpoints checkpoints) {
        this.layout = layout;
        this.checkpoints = checkpoints;
    }

    /**
     * Reads every byte that Ratis will use.
     *
     * @throws FileDamageException naming the first file that is damaged
     */
    public static StoredLog check(Layout layout, Checkpoints checkpoints) throws IOException {
        StoredLog log = new StoredLog(layout, checkpoints);
        finishInstallation(layout);
        List<Segment> segments = Segment.in(layout.segments());
        Optional<SnapshotFile> snapshot = log.checkSnapshots(segments);
        log.checkSegments(segments);
        checkpoints.verifyMembers(log.memberEntries, snapshot.isPresent());
        checkpoints.verifyVote(log.last.getTerm());
        for (Repair repair : log.repairs) {
            repair.run();
        }
        if (Files.exists(layout.ofGroup())) {
            Disk.syncAll(layout.ofGroup()); // what a killed process wrote is acknowledged from now on
        }
        return log;
    }

    /** The newest entry in the log or in a snapshot; its index is -1 if there is none. */
    public TermIndex last() {
        return last;
    }

    /** The disk of each member, if all entries are applied. */
    public Map<String, String> disks() {
        return disks;
    }

    /** To install a snapshot, Ratis renames its directory of snapshots, and then renames the one that has arrived. */
    public static void finishInstallation(Layout layout) throws IOException {
        for (Path former : Disk.list(layout.ofGroup())) {
            if (former.toFile().getName().startsWith("sm.tmp")) {
                if (Files.exists(layout.snapshots())) {
                    FileUtils.deleteFully(former);
                } else {
                    Disk.move(former, layout.snapshots());
                }
            }
        }
        FileUtils.deleteFully(layout.arriving());
    }

    /** Only the newest snapshot is used. One without a checksum was interrupted, unless the log before it is gone. */
    private Optional<SnapshotFile> checkSnapshots(List<Segment> segments) throws IOException {
        List<SnapshotFile> all = SnapshotFile.in(layout.snapshots());
        Optional<SnapshotFile> newest =
                all.stream().filter(file -> Files.exists(file.checksum())).findFirst();
        if (newest.isPresent()) {
            newest.get().verify();
            last = newest.get().last();
            try (InputStream in = newest.get().open()) {
                disks.putAll(SnapshotHeader.parseDelimitedFrom(in).getDisksMap());
            }
        }
        boolean logFollows = !segments.isEmpty() && segments.get(0).first() <= last.getIndex() + 1;
        for (SnapshotFile other : all) {
            if (other.last().compareTo(last) > 0 && !logFollows) {
                other.verify();
            }
            if (!newest.equals(Optional.of(other))) {
                repairs.add(other::delete);
            }
        }
        return newest;
    }

    private void checkSegments(List<Segment> segments) throws IOException {
        long snapshot = last.getIndex();
        long next = segments.isEmpty() ? 0 : Math.min(segments.get(0).first(), snapshot + 1);
        for (int i = 0; i < segments.size(); i++) {
            Segment segment = segments.get(i);
            if (segment.first() > next && segment.first() <= snapshot + 1) { // their deletion was interrupted
                segments.subList(0, i).forEach(older -> repairs.add(() -> Files.deleteIfExists(older.path())));
            } else if (segment.first() != next) {
                throw new FileDamageException(
                        segment.path(),
                        "it begins with entry " + segment.first()
                                + ", but the snapshot and the log before it end with entry "
                                + (Math.max(next, snapshot + 1) - 1));
            }
            next = checkSegment(
                    segment, i + 1 < segments.size() ? segments.get(i + 1).first() : NONE);
        }
        if (last.getIndex() < checkpoints.committed()) {
            throw new FileDamageException(
                    segments.isEmpty()
                            ? layout.segments()
                            : segments.get(segments.size() - 1).path(),
                    "the newest entries are gone: it ends with entry " + last.getIndex() + ", but entry "
                            + checkpoints.committed() + " was stored");
        }
    }

    /** Takes the first index of the following file, and returns the index that follows this one. */
    private long checkSegment(Segment segment, long following) throws IOException {
        boolean isNewest = following == NONE;
        SegmentFile file = new SegmentFile(segment.path());
        long next = segment.first();
        for (LogEntryProto entry : file.entries()) {
            if (entry.getIndex() != next) {
                throw new FileDamageException(
                        segment.path(), "it has entry " + entry.getIndex() + " in the place of entry " + next);
            }
            if (!segment.isOpen() && next > segment.last()) {
                return next; // Ratis has renamed the file to drop the rest
            }
            note(entry);
            next++;
        }
        Rest rest = file.rest();
        boolean isTorn = isNewest
                && segment.isOpen()
                && (rest == Rest.CUT || (rest == Rest.HOLE && checkpoints.committed() >= 0));
        if (rest == Rest.NOTHING && next <= segment.last() && next < following) {
            throw new FileDamageException(segment.path(), "its entries from " + next + " on are missing");
        }
        if (rest != Rest.NOTHING && !isTorn) {
            throw new FileDamageException(
                    segment.path(), "entry " + next + " at byte " + file.end() + " does not match its checksum");
        }
        trim(segment, file, next, isNewest && segment.isOpen());
        return next;
    }

    private void note(LogEntryProto entry) throws IOException {
        if (entry.hasConfigurationEntry()) {
            memberEntries.put(entry.getIndex(), entry);
        }
        if (entry.getIndex() > last.getIndex()) {
            last = TermIndex.valueOf(entry);
            commands(entry).stream()
                    .filter(Command::hasEnlist)
                    .map(Command::getEnlist)
                    .forEach(claim -> disks.merge(claim.getMember(), claim.getDisk(), Identity::afterClaim));
        }
    }

    /** Parses the commands of an entry. There are none if the entry is Ratis's own. */
    public static List<Command> commands(LogEntryProto logged) throws IOException {
        return Entry.parseFrom(logged.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer())
                .getCommandsList();
    }

    /** Leaves only the sound entries in a file, and gives it the name that fits them. */
    private void trim(Segment segment, SegmentFile file, long next, boolean staysOpen) {
        Path path = segment.path();
        boolean isTorn = file.rest() != Rest.NOTHING;
        if (next == segment.first()) {
            repairs.add(() -> Files.delete(path));
        } else if (staysOpen) {

            repairs.add(() -> {
                if (isTorn) {
                    LOG.warn(
                            "the incomplete entry {} at the end of {} is dropped; it was never acknowledged",
                            next,
                            path);
                }
                file.trim();
            });
        } else if (segment.last() != next - 1) {
            repairs.add(() -> Disk.move(path, path.resolveSibling("log_" + segment.first() + "-" + (next - 1))));
        }
    }
}
