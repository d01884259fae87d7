package io.leasehold.raft.member.internal.storage;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps checksummed copies of Ratis's vote, membership and commit index, to detect damaged files.
 *
 * <p>The file {@code committed} says how far the log must reach. The file {@code checked} has the vote, the membership, and an older copy of
 * that index. Each copy is written after its original, so the original may be newer.
 */
public final class Checkpoints {

    private static final Logger LOG = LoggerFactory.getLogger(Checkpoints.class);
    private static final String TERM = "term";
    private static final String VOTE = "votedFor";
    private static final String MEMBERS = "members";
    private static final String INDEX = "index";

    /** The copy of the index costs fsyncs, so it may lag by so many entries. */
    private static final long MAX_LAG_ENTRIES = 1_000;

    private final Layout layout;
    private Map<String, String> copies;
    private volatile long committed;

    public Checkpoints(Layout layout) throws IOException {
        this.layout = layout;
        this.copies = Files.exists(layout.copies()) ? CheckedFile.read(layout.copies()) : Map.of();
        this.committed = Math.max(readCommitted(layout.committed()), syncedIndex());
    }

    /** The file is never fsynced, so a crash may leave anything. Then the copy counts, and less damage is found. */
    private static long readCommitted(Path file) throws IOException {
        try {
            if (Files.exists(file)) {
                return Long.parseLong(CheckedFile.read(file).getOrDefault(INDEX, "-1"));
            }
        } catch (FileDamageException e) {
            LOG.info("{}, and is written again", e.finding());
            Files.delete(file);
        }
        return RaftLog.INVALID_LOG_INDEX;
    }

    /** An entry that was committed and fsynced here, so that no crash and no leader can take it away; -1 if none is known. */
    long committed() {
        return committed;
    }

    /** Called by one thread at a time. */
    public void saveCommitted(long index) throws IOException {
        if (index > committed) {
            Files.write(layout.committed(), CheckedFile.content(Map.of(INDEX, Long.toString(index))), CREATE, WRITE);
            committed = index;
        }
        syncIndexIfBehind();
    }

    /** Without any index, a write that a power loss has torn cannot be told from damage. */
    private synchronized void syncIndexIfBehind() throws IOException {
        long synced = syncedIndex();
        if (committed > synced && (synced < 0 || committed - synced >= MAX_LAG_ENTRIES)) {
            save(Map.of(INDEX, Long.toString(committed)));
        }
    }

    private long syncedIndex() {
        return Long.parseLong(copies.getOrDefault(INDEX, "-1"));
    }

    /** Must precede each message that depends on the vote. */
    public synchronized void saveVote(RaftStorageMetadata vote) throws IOException {
        if (vote.getTerm() > term() || (vote.getTerm() == term() && votedFor().isEmpty())) {
            save(Map.of(
                    TERM,
                    Long.toString(vote.getTerm()),
                    VOTE,
                    vote.getVotedFor().toString()));
        }
    }

    public synchronized void saveMembers(LogEntryProto entry) throws IOException {
        save(Map.of(MEMBERS, Base64.getEncoder().encodeToString(entry.toByteArray())));
    }

    private void save(Map<String, String> values) throws IOException {
        Map<String, String> next = new HashMap<>(copies);
        next.putAll(values);
        if (!next.equals(copies)) {
            Disk.sync(layout.segments()); // Ratis renames its files into place, and does not fsync that
            Disk.replace(layout.copies(), CheckedFile.content(next));
            copies = next;
        }
    }

    private long term() {
        return Long.parseLong(copies.getOrDefault(TERM, "0"));
    }

    private String votedFor() {
        return copies.getOrDefault(VOTE, "");
    }

    /** Refuses a vote that differs from its copy or, without a copy, is older than the newest entry. A higher Raft term is always safe. */
    synchronized void verifyVote(long termOfLog) throws IOException {
        Path file = layout.vote();
        if (!Files.exists(file)) {
            if (copies.isEmpty() && termOfLog == 0) {
                return;
            }
            throw new FileDamageException(file, "it is missing");
        }
        Properties stored = new Properties();
        long term;
        try (InputStream in = Files.newInputStream(file)) {
            stored.load(in);
            term = Long.parseLong(stored.getProperty(TERM, ""));
        } catch (IllegalArgumentException e) {
            throw new FileDamageException(file, "it has no Raft term");
        }
        long minTerm = copies.containsKey(TERM) ? term() : termOfLog;
        if (term < minTerm) {
            throw new FileDamageException(file, "it has Raft term " + term + ", but the member has been in " + minTerm);
        }
        String votedFor = stored.getProperty(VOTE);
        if (votedFor == null || (term == term() && !votedFor().isEmpty() && !votedFor.equals(votedFor()))) {
            throw new FileDamageException(file, "it does not have the member's vote of Raft term " + term);
        }
        if (term < termOfLog) { // Ratis goes on after it has failed to store a term; it then gives no vote
            writeTerm(layout, termOfLog);
        }
    }

    /** Writes Ratis's file for a Raft term in which the member has not voted. */
    public static void writeTerm(Layout layout, long term) throws IOException {
        Disk.replace(layout.vote(), (TERM + "=" + term + "\n" + VOTE + "=\n").getBytes(StandardCharsets.US_ASCII));
    }

    /**
     * Refuses a list of members that equals neither its copy nor its entry in the log, unless it is newer than both.
     *
     * @param logged the entries of the log that name members, by index
     */
    synchronized void verifyMembers(Map<Long, LogEntryProto> logged, boolean hasSnapshot) throws IOException {
        Path file = layout.members();
        Optional<LogEntryProto> copy = copies.containsKey(MEMBERS)
                ? Optional.of(LogEntryProto.parseFrom(Base64.getDecoder().decode(copies.get(MEMBERS))))
                : Optional.empty();
        if (!Files.exists(file)) {
            if (copy.isPresent() || (hasSnapshot && logged.isEmpty() && copies.isEmpty())) {
                throw new FileDamageException(file, "it is missing");
            }
            return;
        }
        byte[] bytes = Files.readAllBytes(file);
        LogEntryProto stored;
        try {
            stored = LogEntryProto.parseFrom(bytes);
        } catch (IOException e) {
            throw new FileDamageException(file, "it cannot be parsed");
        }
        boolean isSound = copy.equals(Optional.of(stored))
                || stored.equals(logged.get(stored.getIndex()))
                || (stored.getConfigurationEntry().getPeersCount() > 0
                        && !logged.containsKey(stored.getIndex())
                        && copy.stream().allMatch(older -> isLater(stored, older)));
        if (!isSound) {
            throw new FileDamageException(file, "it does not name the members that were stored");
        }
    }

    /** A later entry has a higher index, and another term or other members. Damage in one place does not change both. */
    private static boolean isLater(LogEntryProto entry, LogEntryProto older) {
        return entry.getIndex() > older.getIndex()
                && !entry.toBuilder().setIndex(older.getIndex()).build().equals(older);
    }
}
