package io.leasehold.raft.member.internal.consensus;

import io.leasehold.LeaseException;
import io.leasehold.raft.RaftGroup;
import io.leasehold.raft.RaftMember;
import io.leasehold.raft.member.internal.base.MemberSettings;
import io.leasehold.raft.member.internal.base.Threads;
import io.leasehold.raft.member.internal.storage.FileDamageException;
import io.leasehold.raft.member.internal.storage.Identity;
import io.leasehold.raft.member.internal.storage.Layout;
import io.leasehold.raft.member.internal.storage.RecordTable;
import io.leasehold.raft.member.internal.storage.StoredLog;
import io.leasehold.raft.protocol.Answer;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.Enlist;
import io.leasehold.raft.protocol.VouchAnswer;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when this member may vote and append. A disk that lost votes or entries would let the group lose what it has acknowledged, and an empty
 * disk looks the same whether it is new or wiped. So a member with an empty disk neither votes nor acknowledges entries, with three exceptions:
 *
 * <ul>
 *   <li>It bootstraps the group, after every peer has answered that its disk is empty too.
 *   <li>The leader adds it as a new member.
 *   <li>It has enlisted: the others have committed, without its help, that this disk is the member's. From then on it takes entries, and it votes
 *       when it has applied that one.
 * </ul>
 */
public final class Admission {

    private static final Logger LOG = LoggerFactory.getLogger(Admission.class);
    private static final Duration MAX_ENLIST_TIME = Duration.ofSeconds(5);
    private static final long PAUSE_MILLIS = 200;

    private final MemberSettings settings;
    private final Layout layout;
    private final RecordTable table;
    private final TermIndex stored;
    private final Map<String, String> storedDisks;
    private final Set<String> answered = ConcurrentHashMap.newKeySet();
    private volatile Identity identity;
    private volatile boolean hasEntries;
    private volatile boolean othersHaveEntries;

    /** An older leader may have been replaced with the help of a vote that this member has forgotten. */
    private volatile long enlistedInTerm = Long.MAX_VALUE;

    /** A message comes from a member that a recovery has left behind. */
    public static final class LeftBehindException extends IOException {
        private static final long serialVersionUID = 1;

        LeftBehindException() {
            super("the group was recovered without the sender");
        }
    }

    Admission(MemberSettings settings, Identity identity, StoredLog log, RecordTable table) {
        this.settings = settings;
        this.layout = Layout.of(settings);
        this.table = table;
        this.stored = log.last();
        this.storedDisks = Map.copyOf(log.disks());
        this.hasEntries = stored.getIndex() >= 0;
        // a directory without checked copies does not say whether an empty disk may vote
        this.identity = hasEntries || Files.exists(layout.copies()) ? identity : identity.incomplete();
    }

    public boolean isComplete() {
        return identity.isComplete();
    }

    long recovery() {
        return identity.recovery();
    }

    /** What this member knows of the disk of another one. Without a leader, it has not applied its log. */
    public VouchAnswer.Builder vouch(String member) {
        String logged = storedDisks.getOrDefault(member, "");
        return VouchAnswer.newBuilder()
                .setDisk(table.disk(member)
                        .map(applied -> Identity.afterClaim(applied, logged))
                        .orElse(logged))
                .setOwnDisk(hasEntries ? identity.disk() : "")
                .setRecovery(recovery());
    }

    /**
     * Compares this disk with what another member knows, before this one starts.
     *
     * @throws IllegalStateException if something is lost
     */
    void requireWhole(String peer, VouchAnswer known) {
        if (known.getRecovery() < recovery()) {
            return;
        }
        if (known.getRecovery() > recovery() && hasEntries) {
            throw leftBehind();
        }
        if (!known.getOwnDisk().isEmpty() || !known.getDisk().isEmpty() || known.getAcknowledged() > 0) {
            othersHaveEntries = true;
        }
        if (!known.getDisk().isEmpty() && !isThisOrFormer(known.getDisk())) {
            throw otherDisk(known.getDisk());
        }
        // entries of an older Raft term may have been replaced since, so they prove nothing
        if (isComplete()
                && known.hasAcknowledged()
                && known.getAcknowledged() > stored.getIndex()
                && known.getRaftTerm() >= stored.getTerm()) {
            throw new IllegalStateException("the newest entries of member '" + identity.member()
                    + "' are gone: it has acknowledged entry " + known.getAcknowledged() + ", and directory "
                    + settings.directory() + " ends at entry " + stored.getIndex()
                    + ". An older copy was put back, or the disk had not kept what it was told to. "
                    + FileDamageException.REMEDY);
        }
        requireSameHistory(peer, known);
        answered.add(peer);
    }

    /** The peers whose answer this member needs before it bootstraps a group. Any of them may have the only copy of an earlier one. */
    public List<RaftMember> awaitedPeers() {
        return hasEntries || othersHaveEntries || isComplete()
                ? List.of()
                : settings.initialMembers().stream()
                        .filter(peer -> !peer.id().equals(identity.member()) && !answered.contains(peer.id()))
                        .toList();
    }

    /** Wiped members whose peers leave this one out bootstrap a second group. This disk has the only copy of the first. */
    private void requireSameHistory(String peer, VouchAnswer known) {
        String before = storedDisks.get(peer);
        String now = known.getOwnDisk();
        if (before != null
                && !now.isEmpty()
                && !Identity.afterClaim(before, now).equals(now)
                && storedDisks.containsKey(identity.member())
                && known.getDisk().isEmpty()) {
            throw new IllegalStateException("member '" + peer + "' has lost its disk and has bootstrapped another group"
                    + " of this name, whose tokens begin again. Stop the other members, and run 'leasehold raft recover'"
                    + " on directory " + settings.directory());
        }
    }

    private boolean isThisOrFormer(String disk) {
        return disk.equals(identity.disk()) || Identity.replaces(identity.disk(), disk);
    }

    private IllegalStateException otherDisk(String known) {
        return new IllegalStateException("member id '" + identity.member() + "' belongs to another disk (" + known
                + ", the one in " + layout.identity() + " is " + identity.disk()
                + "): a member whose data is lost has forgotten its votes. If the volume is only not mounted, mount it."
                + " Otherwise: " + FileDamageException.REMEDY);
    }

    /** Why this member stops if a recovery has left it behind; empty if it has nothing of the time before. */
    Optional<IllegalStateException> ifLeftBehind() {
        othersHaveEntries = true;
        return hasEntries ? Optional.of(leftBehind()) : Optional.empty();
    }

    private IllegalStateException leftBehind() {
        return new IllegalStateException("the group was recovered from the directory of another member, so the data in "
                + settings.directory()
                + " are outdated. Run 'leasehold raft restore' with the options of 'leasehold raft"
                + " start', start this member with --join, and run 'leasehold raft add " + settings.self() + "'");
    }

    /**
     * Checks the recovery that a message names.
     *
     * @throws IllegalStateException if this member is the one that is left behind
     */
    void requireRecovery(long ofSender) throws IOException {
        if (ofSender < recovery()) {
            throw new LeftBehindException();
        }
        if (ofSender > recovery()) {
            synchronized (this) {
                if (ofSender > recovery()) {
                    if (hasEntries) {
                        throw leftBehind();
                    }
                    save(identity.ofRecovery(ofSender));
                }
            }
        }
    }

    /** For requests that this member sends, and for those that it gets. */
    void requireMayVote(RequestVoteRequestProto request) throws IOException {
        if (request.getCandidateLastEntry().getTerm() > 0) {
            othersHaveEntries = true;
        }
        // in this order: the last answer may tell of entries, and then nobody is awaited
        if (!awaitedPeers().isEmpty() || hasEntries || othersHaveEntries) {
            requireComplete();
        } else if (!request.getPreVote()) { // a majority has passed the pre-vote, so it is empty
            complete();
        }
    }

    void requireComplete() throws IOException {
        if (!isComplete()) {
            throw new IOException("member " + identity.member() + " does not vote until it has caught up");
        }
    }

    void requireMayAppend(AppendEntriesRequestProto request) throws IOException {
        othersHaveEntries = true;
        if (!isComplete()) {
            if (request.getInitializing()) {
                complete(); // it is no member yet, so it has promised nothing
            } else if (request.getLeaderTerm() < enlistedInTerm) {
                throw new IOException("member " + identity.member() + " has a new disk, and has not enlisted yet");
            }
        }
        if (request.getEntriesCount() > 0) {
            hasEntries = true;
        }
    }

    /** A snapshot has only committed entries, so every member may take one. */
    void snapshotArrives() {
        othersHaveEntries = true;
        hasEntries = true;
    }

    /**
     * This member leads. Only the single member of a group gets there without a vote.
     *
     * @throws IllegalStateException if it has only caught up to a time when it was the single member
     */
    void elected() throws IOException {
        hasEntries = true;
        if (!isComplete() && (othersHaveEntries || settings.initialMembers().size() != 1)) {
            throw new IllegalStateException("member '" + identity.member() + "' has elected itself before it had"
                    + " caught up. " + FileDamageException.REMEDY);
        }
        complete();
    }

    /** Whether the group has answered the enlistment of this start. A member whose disk is known is ready before that. */
    public boolean hasEnlisted() {
        return enlistedInTerm != Long.MAX_VALUE;
    }

    /** Lets the member vote once it has applied its enlistment, and so all that was committed when its disk was new. */
    void completeIfCaughtUp() throws IOException {
        if (!isComplete() && table.disk(identity.member()).equals(Optional.of(identity.disk()))) {
            complete();
        }
    }

    private synchronized void complete() throws IOException {
        if (!isComplete()) {
            save(identity.complete());
        }
    }

    private void save(Identity next) throws IOException {
        next.write(layout.identity());
        identity = next;
    }

    /**
     * Tells the group which disk this member has, as soon as there is a leader.
     *
     * @param refused is notified if the group knows another disk
     * @return gives up
     */
    public AutoCloseable enlist(RaftGroup group, Consumer<IllegalStateException> refused) {
        return Threads.start("enlist", () -> {
            try {
                enlistUntilDone(group, refused);
            } catch (InterruptedException e) {
                LOG.debug("the member closes before it has enlisted", e);
            }
        })::interrupt;
    }

    private void enlistUntilDone(RaftGroup group, Consumer<IllegalStateException> refused) throws InterruptedException {
        while (true) {
            try {
                Answer answer = claim(group, identity, MAX_ENLIST_TIME);
                if (isThisOrFormer(answer.getDisk())) {
                    enlistedInTerm = answer.getRaftTerm();
                } else {
                    refused.accept(otherDisk(answer.getDisk()));
                }
                return;
            } catch (LeaseException | IllegalStateException e) {
                LOG.debug("not enlisted yet", e);
                TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
            }
        }
    }

    /** The answer names the disk that belongs to the member afterwards. */
    public static Answer claim(RaftGroup group, Identity identity, Duration timeout) throws InterruptedException {
        Enlist.Builder claim = Enlist.newBuilder().setMember(identity.member()).setDisk(identity.disk());
        return group.execute(
                "enlisting '" + identity.member() + "'", Command.newBuilder().setEnlist(claim), timeout);
    }
}
