package io.leasehold.raft.member.internal.consensus;

import io.leasehold.raft.member.internal.storage.FileDamageException;
import io.leasehold.raft.member.internal.storage.SnapshotFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.JavaUtils;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/**
 * Brings the leader's log to one follower. Ratis's own appender sends one message at a time, and retries without a pause and with a stack
 * trace each time.
 *
 * <p>It first probes with heartbeats where the follower's log ends. After that, the thread that has appended an entry sends it, without waiting
 * for earlier answers. The replicator's own thread does all that is rare or slow: heartbeats, old entries, snapshots and retries.
 */
final class Replicator extends LogAppenderBase {

    private static final long MIN_PAUSE_MILLIS = 20;
    private static final long MAX_SNAPSHOT_PAUSE_MILLIS = 30_000;

    /** So many election timeouts a follower may be silent. Sending again does not help a slow disk. */
    private static final int PATIENCE = 10;

    /** So few entries are surely in memory. */
    private static final int MAX_BEHIND_FOR_CALLERS = 16;

    private final RatisTransport transport;
    private final Consensus consensus;
    private final Outages outages;
    private final long electionMillis;
    private final Semaphore work = new Semaphore(0);

    /** Guards sending. Only the replicator's thread waits for it, so holding it blocks neither the network nor Ratis. */
    private final ReentrantLock sending = new ReentrantLock();

    private volatile @Nullable Attempt attempt;
    private volatile long pauseMillis = MIN_PAUSE_MILLIS;
    private long snapshotPauseMillis;
    private Timestamp snapshotFailed = Timestamp.currentTime();

    /** All messages until the first failure. */
    private static final class Attempt {
        final AppendSender sender;
        final AtomicInteger underWay = new AtomicInteger();
        final AtomicReference<@Nullable AppendEntriesReplyProto> refusal = new AtomicReference<>();
        volatile boolean isProbing = true;
        volatile Timestamp waitsSince = Timestamp.currentTime();
        volatile @Nullable Throwable failure;

        Attempt(AppendSender sender) {
            this.sender = sender;
        }

        boolean hasRoom() {
            return underWay.get() < (isProbing ? 1 : AppendSender.WINDOW) && refusal.get() == null && failure == null;
        }
    }

    Replicator(
            RaftServer.Division server,
            LeaderState leader,
            FollowerInfo follower,
            RatisTransport transport,
            Consensus consensus,
            Outages outages) {
        super(server, leader, follower);
        this.transport = transport;
        this.consensus = consensus;
        this.outages = outages;
        this.electionMillis = server.properties().minRpcTimeoutMs();
    }

    @Override
    public void run() throws InterruptedException {
        while (isRunning()) {
            Throwable failure = replicate();
            if (isRunning()) {
                outages.failed(getFollowerId().toString(), transport.failed(getFollowerId(), failure));
                TimeUnit.MILLISECONDS.sleep(pauseMillis);
                pauseMillis = Math.min(2 * pauseMillis, electionMillis);
            }
        }
    }

    /** Returns why it has ended. */
    private Throwable replicate() throws InterruptedException {
        Attempt present =
                new Attempt(new AppendSender(transport.connection(getFollower().getPeer())));
        attempt = present;
        try {
            while (isRunning()) {
                Throwable failure = present.failure;
                if (failure != null) {
                    return failure;
                }
                step(present);
                long untilHeartbeat = present.hasRoom() ? electionMillis / 2 - silenceMillis() : electionMillis / 2;
                boolean unused = work.tryAcquire(untilHeartbeat, TimeUnit.MILLISECONDS);
                work.drainPermits();
            }
            return new IOException("this member does not lead any more");
        } catch (IOException | RuntimeException e) {
            return e;
        } finally {
            end(present);
        }
    }

    private void end(Attempt present) {
        sending.lock();
        try {
            attempt = null;
            present.sender.close();
        } finally {
            sending.unlock();
        }
    }

    private void step(Attempt present) throws IOException {
        sending.lock();
        try {
            if (present.underWay.get() == 0) {
                obey(present);
            } else if (present.waitsSince.elapsedTimeMs() > PATIENCE * electionMillis) {
                throw new IOException("no answer in time");
            }
            SnapshotInfo snapshot = shouldInstallSnapshot();
            if (present.isProbing) {
                if (present.hasRoom()) {
                    send(present, List.of());
                }
                return;
            }
            if (snapshot == null) {
                sendEntries(present);
            } else if (present.underWay.get() == 0 && snapshotFailed.elapsedTimeMs() >= snapshotPauseMillis) {
                install(snapshot);
                work.release();
            }
            if (present.hasRoom() && silenceMillis() >= electionMillis / 2) {
                send(present, List.of());
            }
        } finally {
            sending.unlock();
        }
    }

    private long silenceMillis() {
        return getFollower().getLastRpcSendTime().elapsedTimeMs();
    }

    /** Acts on the first refusal, once all messages behind it are answered. */
    private void obey(Attempt present) throws IOException {
        AppendEntriesReplyProto refusal = present.refusal.get();
        if (refusal == null) {
            return;
        }
        if (refusal.getResult() != AppendResult.INCONSISTENCY) {
            boolean unused = onFollowerTerm(refusal.getTerm());
            throw new IOException("it follows another leader, in Raft term " + refusal.getTerm());
        }
        // below the follower's match index if its disk was replaced
        long next = Math.max(refusal.getNextIndex(), refusal.getFollowerCommit() + 1);
        next = Math.min(next, getRaftLog().getNextIndex());
        if (present.isProbing && next == getFollower().getNextIndex()) {
            throw new IOException("its log has committed another entry " + (next - 1));
        }
        getFollower().setNextIndex(next);
        present.isProbing = true;
        present.refusal.set(null);
    }

    /** Ratis calls this after each entry and each commit. Does not block. */
    @Override
    public void notifyLogAppender() {
        Attempt present = attempt;
        if (present == null || present.isProbing || !present.hasRoom() || !hasAppendEntries()) {
            return;
        }
        if (sending.isHeldByCurrentThread() || !sending.tryLock()) {
            work.release();
            return;
        }
        try {
            long behind = getRaftLog().getNextIndex() - getFollower().getNextIndex();
            if (behind <= MAX_BEHIND_FOR_CALLERS && attempt == present && !present.isProbing && isRunning()) {
                sendEntries(present);
            }
        } catch (IOException | RuntimeException e) {
            present.failure = e;
        } finally {
            sending.unlock();
        }
        if (present.failure != null || (present.hasRoom() && hasAppendEntries())) {
            work.release();
        }
    }

    private void sendEntries(Attempt present) throws IOException {
        while (present.hasRoom() && hasAppendEntries()) {
            List<LogEntryProto> entries = nextEntries();
            if (entries.isEmpty() || !send(present, entries)) {
                return;
            }
        }
    }

    private List<LogEntryProto> nextEntries() throws IOException {
        List<LogEntryProto> entries = new ArrayList<>();
        long room = RatisSettings.MAX_ENTRY_SIZE.getSize();
        for (long index = getFollower().getNextIndex(); index < getRaftLog().getNextIndex(); index++) {
            LogEntryProto entry = read(index);
            room -= entry == null ? 0 : entry.getSerializedSize();
            if (entry == null || (room < 0 && !entries.isEmpty())) {
                break;
            }
            entries.add(entry);
        }
        return entries;
    }

    /** Old entries come from the disk, which may have changed them since the member has started. */
    private @Nullable LogEntryProto read(long index) throws IOException {
        try {
            return getRaftLog().get(index);
        } catch (RaftLogIOException e) {
            if (isRunning() && index >= getRaftLog().getStartIndex()) {
                consensus.fail(new FileDamageException(
                        getServer()
                                .getRaftStorage()
                                .getStorageDir()
                                .getCurrentDir()
                                .toPath(),
                        "entry " + index + " cannot be read: " + e.getMessage()));
            }
            throw e;
        }
    }

    /** Returns false if the entry before them is purged, so that the follower needs a snapshot. */
    private boolean send(Attempt present, List<LogEntryProto> entries) {
        FollowerInfo follower = getFollower();
        long first = follower.getNextIndex();
        TermIndex previous = getPrevious(first);
        boolean isLinked = previous != null || first == 0;
        if (!isLinked && !entries.isEmpty()) {
            return false;
        }
        AppendEntriesRequestProto request =
                getLeaderState().newAppendEntriesRequestProto(follower, entries, previous, CallId.getAndIncrement());
        long proven = isLinked ? first + entries.size() - 1 : -1;
        follower.increaseNextIndex(first + entries.size());
        follower.updateLastRpcSendTime(entries.isEmpty());
        if (present.underWay.get() == 0) {
            present.waitsSince = Timestamp.currentTime();
        }
        present.underWay.incrementAndGet();
        CompletableFuture<?> unused = transport
                .append(present.sender, request)
                .thenAccept(reply -> answered(present, reply, proven))
                .exceptionally(failure -> {
                    present.failure = JavaUtils.unwrapCompletionException(failure);
                    work.release();
                    return null;
                });
        return true;
    }

    /** Runs on a thread of the network. */
    private void answered(Attempt present, AppendEntriesReplyProto reply, long proven) {
        getFollower().updateLastRpcResponseTime();
        present.waitsSince = Timestamp.currentTime();
        boolean wasProbing = present.isProbing;
        if (reply.getResult() != AppendResult.SUCCESS) {
            present.refusal.compareAndSet(null, reply);
        } else {
            present.isProbing = false;
            if (getFollower().updateMatchIndex(proven)) {
                getLeaderState().onFollowerSuccessAppendEntries(getFollower());
            }
            if (wasProbing) {
                pauseMillis = MIN_PAUSE_MILLIS;
                outages.answers(getFollowerId().toString());
            }
        }
        present.underWay.decrementAndGet();
        if (wasProbing || present.refusal.get() != null) {
            work.release();
        } else {
            notifyLogAppender();
        }
    }

    private void install(SnapshotInfo snapshot) throws IOException {
        try {
            Optional<InstallSnapshotReplyProto> refusal = sendChunks(snapshot);
            if (refusal.isPresent()) {
                boolean unused = onFollowerTerm(refusal.get().getTerm());
                throw new IOException(
                        "it refuses the snapshot: " + refusal.get().getResult());
            }
        } catch (IOException | RuntimeException e) {
            if (isRunning()) {
                consensus.verify(new SnapshotFile(snapshot.getFiles().get(0).getPath()));
            }
            snapshotFailed = Timestamp.currentTime();
            snapshotPauseMillis =
                    Math.min(Math.max(electionMillis, 2 * snapshotPauseMillis), MAX_SNAPSHOT_PAUSE_MILLIS);
            throw e;
        }
        snapshotPauseMillis = 0;
        getFollower().setSnapshotIndex(snapshot.getIndex());
        getFollower().setAttemptedToInstallSnapshot();
        getLeaderState().onFollowerSuccessAppendEntries(getFollower());
    }

    private Optional<InstallSnapshotReplyProto> sendChunks(SnapshotInfo snapshot) throws IOException {
        for (InstallSnapshotRequestProto chunk :
                newInstallSnapshotRequests(UUID.randomUUID().toString(), snapshot)) {
            if (!isRunning()) {
                throw new IOException("this member does not lead any more");
            }
            getFollower().updateLastRpcSendTime(false);
            InstallSnapshotReplyProto reply = transport.installSnapshot(chunk);
            getFollower().updateLastRpcResponseTime();
            if (reply.getResult() != InstallSnapshotResult.SUCCESS
                    && reply.getResult() != InstallSnapshotResult.ALREADY_INSTALLED) {
                return Optional.of(reply);
            }
        }
        return Optional.empty();
    }

    @Override
    public long getCallId() {
        return CallId.get();
    }

    @Override
    public Comparator<Long> getCallIdComparator() {
        return CallId.getComparator();
    }
}
