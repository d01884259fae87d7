package io.leasehold.raft.member.internal.consensus;

import io.leasehold.raft.member.internal.base.Threads;
import io.leasehold.raft.member.internal.storage.Disk;
import io.leasehold.raft.member.internal.storage.Layout;
import io.leasehold.raft.member.internal.storage.RecordTable;
import io.leasehold.raft.member.internal.storage.SnapshotFile;
import io.leasehold.raft.member.internal.storage.StoredLog;
import io.leasehold.raft.member.internal.storage.StoredLog.Segment;
import io.leasehold.raft.protocol.Answer;
import io.leasehold.raft.protocol.Command;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/** Applies the entries of the log to the table, and keeps the table's snapshots. */
public final class RatisStateMachine extends BaseStateMachine {

    private final Layout layout;
    private final RecordTable table;
    private final Consensus consensus;
    private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();
    private volatile @Nullable SingleFileSnapshotInfo newest;
    private volatile Duration lastWriteTook = Duration.ZERO;
    private final AtomicLong bytesSinceSnapshot = new AtomicLong();
    private CompletableFuture<Long> writing = CompletableFuture.completedFuture(RaftLog.INVALID_LOG_INDEX);
    private Thread writer = new Thread();
    private volatile @Nullable File openSegment;
    private long reported = RaftLog.INVALID_LOG_INDEX;

    /** The entries up to this index may be much older than the moment at which this member applies them. */
    private final AtomicLong lastLateIndex = new AtomicLong(RaftLog.INVALID_LOG_INDEX);

    /** The answers to an entry. They stay in this process, where the leader waits for them. */
    record Answers(List<Answer> answers) implements Message {
        @Override
        public ByteString getContent() {
            return ByteString.EMPTY;
        }
    }

    /**
     * An entry on its way into the leader's log.
     *
     * @param isSameTerm whether the Raft term is still the one in which {@link FirstGrants} has decided it
     */
    record Proposal(ByteString content, BooleanSupplier isSameTerm) implements Message {
        @Override
        public ByteString getContent() {
            return content;
        }
    }

    /** The entry is not in the log. */
    static final class TermEndedException extends StateMachineException {
        private static final long serialVersionUID = 1L;

        private TermEndedException() {
            super("the member was elected again while it prepared the entry", false);
        }
    }

    RatisStateMachine(Layout layout, RecordTable table, Consensus consensus) {
        this.layout = layout;
        this.table = table;
        this.consensus = consensus;
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId group, RaftStorage raftStorage) throws IOException {
        super.initialize(server, group, raftStorage);
        storage.init(raftStorage);
        getLifeCycle().startAndTransition(this::load, IOException.class);
    }

    /** Ratis replaces the newest snapshot by one of the leader. If this stayed RUNNING, its thread would end. */
    @Override
    public void pause() {
        getLifeCycle().transition(LifeCycle.State.PAUSING);
        stopWriting();
        getLifeCycle().transition(LifeCycle.State.PAUSED);
        try {
            // Ratis has not fsynced the new snapshot, and deletes the log next
            consensus.orFail(() -> Disk.syncAll(layout.arriving()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void reinitialize() throws IOException {
        storage.loadLatestSnapshot();
        getLifeCycle().startAndTransition(this::load, IOException.class);
    }

    private void load() throws IOException {
        SingleFileSnapshotInfo snapshot = storage.getLatestSnapshot();
        newest = snapshot;
        lastWriteTook = Duration.ZERO;
        if (snapshot == null) {
            table.clear();
            return;
        }
        // StoredLog has verified it, or Ratis while it arrived
        try (InputStream in = new SnapshotFile(snapshot.getFile().getPath()).open()) {
            table.read(in);
        }
        reported = snapshot.getIndex();
        setLastAppliedTermIndex(snapshot.getTermIndex());
    }

    /** Ratis calls this while the Raft term cannot change. */
    @Override
    public TransactionContext preAppendTransaction(TransactionContext transaction) throws IOException {
        RaftClientRequest request = transaction.getClientRequest();
        if (request != null
                && request.getMessage() instanceof Proposal proposal
                && !proposal.isSameTerm().getAsBoolean()) {
            throw new TermEndedException();
        }
        return transaction;
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        LogEntryProto logged = transaction.getLogEntry();
        if (logged == null) {
            throw new IllegalStateException("the library applies a transaction without an entry");
        }
        try {
            Answers answers = new Answers(StoredLog.commands(logged).stream()
                    .map(command -> apply(command, logged))
                    .toList());
            updateLastAppliedTermIndex(logged.getTerm(), logged.getIndex());
            bytesSinceSnapshot.addAndGet(
                    logged.getStateMachineLogEntry().getLogData().size());
            return CompletableFuture.completedFuture(answers);
        } catch (IOException | RuntimeException | Error e) {
            consensus.fail(e);
            throw new IllegalStateException("entry " + logged.getIndex() + " cannot be applied", e);
        }
    }

    private Answer apply(Command command, LogEntryProto logged) {
        Answer answer = table.apply(command, logged.getIndex() <= lastLateIndex.get());
        return command.hasEnlist()
                ? answer.toBuilder().setRaftTerm(logged.getTerm()).build()
                : answer;
    }

    /** Notes that this member replays its log up to that index, or has missed the entries up to it. */
    void catchesUpTo(long index) {
        lastLateIndex.accumulateAndGet(index, Math::max);
    }

    /**
     * Begins to write a snapshot on another thread, from the table as it is now. Ratis calls this on the thread that applies entries, and
     * drops the log before the index that it gets. So it gets the index of the newest snapshot that is complete.
     */
    @Override
    public synchronized long takeSnapshot() {
        SingleFileSnapshotInfo present = newest;
        long complete = present == null ? RaftLog.INVALID_LOG_INDEX : present.getIndex();
        TermIndex applied = getLastAppliedTermIndex();
        boolean isNews = complete > reported;
        reported = complete;
        if (!isNews
                && getLifeCycleState() == LifeCycle.State.RUNNING
                && writing.isDone()
                && applied.getIndex() > complete) {
            RecordTable.Snapshot snapshot = table.snapshot();
            bytesSinceSnapshot.set(0);
            CompletableFuture<Long> next = new CompletableFuture<>();
            writing = next;
            writer = Threads.start("snapshot", () -> write(snapshot, applied, next));
        }
        return complete;
    }

    /** Whether the log since the last snapshot has more than so many bytes, and is more than twice as long as that snapshot. */
    boolean hasLogLongerThan(long limit) {
        long bytes = bytesSinceSnapshot.get();
        SingleFileSnapshotInfo last = newest;
        return bytes > limit
                && (last == null
                        || bytes > 2 * last.getFile().getPath().toFile().length());
    }

    /** Ratis asks before each message to a follower. Its storage would list the directory each time until there is a snapshot. */
    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
        return newest;
    }

    /** How long this member wrote its newest snapshot; zero if it found the file or got it from the leader. */
    public Duration lastWriteTook() {
        return lastWriteTook;
    }

    /** Completes when no snapshot is being written, with the index of the last one. */
    synchronized CompletableFuture<Long> snapshotWritten() {
        return writing;
    }

    private void write(RecordTable.Snapshot snapshot, TermIndex at, CompletableFuture<Long> done) {
        try {
            long start = System.nanoTime();
            SnapshotFile file = SnapshotFile.at(layout.snapshots(), at);
            MD5Hash sum = file.write(snapshot);
            lastWriteTook = Duration.ofNanos(System.nanoTime() - start);
            newest = storage.updateLatestSnapshot(new SingleFileSnapshotInfo(new FileInfo(file.path(), sum), at));
            done.complete(at.getIndex());
        } catch (IOException | RuntimeException | Error e) {
            if (!Thread.currentThread().isInterrupted()) {
                consensus.fail(new IOException("its snapshot cannot be written: " + e, e));
            }
            done.completeExceptionally(e);
        }
    }

    /**
     * Ratis calls this before it fsyncs entries. It does not fsync the name of a new file of the log, and each Raft term begins one.
     */
    @Override
    public CompletableFuture<Void> flush(long index) {
        try {
            File known = openSegment;
            if (known == null || !known.exists()) {
                Disk.sync(layout.segments());
                consensus.saveVote();
                openSegment = Segment.in(layout.segments()).stream()
                        .filter(Segment::isOpen)
                        .map(segment -> segment.path().toFile())
                        .findFirst()
                        .orElse(null);
            }
            return CompletableFuture.completedFuture(null);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Ratis calls this before it drops entries, perhaps with the whole file. */
    @Override
    public CompletableFuture<Void> truncate(long index) {
        openSegment = null;
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public void close() throws IOException {
        stopWriting();
        super.close();
    }

    /** Gives up a snapshot that is being written. */
    private void stopWriting() {
        Thread ending;
        synchronized (this) {
            ending = writer;
        }
        ending.interrupt();
        try {
            ending.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public StateMachineStorage getStateMachineStorage() {
        return storage;
    }

    @Override
    public void notifyLeaderReady() {
        consensus.leads(true);
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pending) {
        consensus.leads(false);
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId member, @Nullable RaftPeerId leader) {
        consensus.changed();
    }

    @Override
    public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto configuration) {
        consensus.configured(LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setConfigurationEntry(configuration)
                .build());
    }

    @Override
    public void notifyLogFailed(Throwable reason, @Nullable LogEntryProto entry) {
        consensus.fail(reason);
    }
}
