package io.leasehold.raft.member.internal.storage;

import com.google.protobuf.ByteString;
import io.leasehold.LeaseClock;
import io.leasehold.raft.protocol.Answer;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.Delete;
import io.leasehold.raft.protocol.Enlist;
import io.leasehold.raft.protocol.Event;
import io.leasehold.raft.protocol.Expire;
import io.leasehold.raft.protocol.Put;
import io.leasehold.raft.protocol.SnapshotHeader;
import io.leasehold.raft.protocol.Stored;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.h2.mvstore.Cursor;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.WriteBuffer;
import org.h2.mvstore.type.BasicDataType;
import org.h2.mvstore.type.StringDataType;
import org.jspecify.annotations.Nullable;

/**
 * Holds the records of a group, as of the newest entry that this member has applied. Every member computes the same from the same commands, and never
 * looks into a record. One thread changes the table; all threads may read it.
 *
 * <p>The records are in a tree whose pages never change. So a snapshot is written from the pages of one instant, while the table goes on.
 */
public final class RecordTable {

    private static final int FORMAT = 1;

    private final LeaseClock clock;
    private final List<Listener> listeners = new CopyOnWriteArrayList<>();
    private final MVMap<String, Value> records = new MVStore.Builder()
            .open()
            .openMap(
                    "records",
                    new MVMap.Builder<String, Value>()
                            .keyType(StringDataType.INSTANCE)
                            .valueType(new ValueType()));

    /** Which disk belongs to which member: a member with an empty disk has forgotten its votes. */
    private final Map<String, String> disks = new ConcurrentSkipListMap<>();

    private final AtomicLong revision = new AtomicLong();

    /** Is notified of changes, by the thread that makes them. */
    public interface Listener {

        /** Must not block. */
        void changed(Change change);

        /** All records may have been replaced by those of a snapshot. */
        default void replaced() {}
    }

    /**
     * A change of one key.
     *
     * @param revision the number of the change; grows with each
     * @param value what the key has now; what it had if it was deleted
     * @param mailbox who else is notified; empty for nobody
     */
    public record Change(Event.Kind kind, long revision, String key, Value value, String mailbox) {}

    /**
     * What a key has.
     *
     * @param version the revision of the write
     * @param ttlMillis after how long without another write watchers are notified; 0 for never
     * @param appliedNanos when this member applied the write, which is later than the write itself
     * @param isLate whether that may have been much later: from a snapshot, in a replay or while catching up
     */
    public record Value(
            long version, ByteString record, long ttlMillis, boolean hasExpired, long appliedNanos, boolean isLate) {

        public Stored stored(String key, long now) {
            return forSnapshot(key, now).setPartialAge(isLate).build();
        }

        private Stored.Builder forSnapshot(String key, long now) {
            long ageMillis = TimeUnit.NANOSECONDS.toMillis(now - appliedNanos);
            return Stored.newBuilder()
                    .setKey(key)
                    .setVersion(version)
                    .setRecord(record)
                    .setTtlMs(ttlMillis)
                    .setExpired(hasExpired)
                    .setAgeMs(hasExpired ? Math.max(ageMillis, ttlMillis) : ageMillis);
        }
    }

    /** The tree stays in memory, so values are never written. */
    private static final class ValueType extends BasicDataType<Value> {
        private static final int MEMORY_WITHOUT_RECORD = 80;

        @Override
        public int getMemory(Value value) {
            return MEMORY_WITHOUT_RECORD + value.record().size();
        }

        @Override
        public void write(WriteBuffer buffer, Value value) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Value read(ByteBuffer buffer) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Value[] createStorage(int size) {
            return new Value[size];
        }
    }

    public RecordTable(LeaseClock clock) {
        this.clock = clock;
    }

    public void listen(Listener listener) {
        listeners.add(listener);
    }

    /** Carries out a command that the group has just committed. */
    public Answer apply(Command command) {
        return apply(command, false);
    }

    /**
     * Carries out a command.
     *
     * @param isLate whether the group may have committed it long ago
     * @throws IllegalStateException if this version does not know the command; the member must stop then, or it would compute something else
     *     than the others
     */
    public Answer apply(Command command, boolean isLate) {
        return switch (command.getKindCase()) {
            case PUT -> put(command.getPut(), isLate);
            case DELETE -> delete(command.getDelete());
            case READ -> read(command.getRead().getKeysList());
            case LIST -> list(command.getList());
            case EXPIRE -> expire(command.getExpire());
            case ENLIST -> enlist(command.getEnlist());
            case CREATE, DELETE_ALL, KIND_NOT_SET ->
                throw new IllegalStateException(
                        "the log has a command that this version does not know. A newer member has"
                                + " written it: update this one");
        };
    }

    /** Zero if the key has no record. */
    public long version(String key) {
        @Nullable Value present = records.get(key);
        return present == null ? 0 : present.version();
    }

    private Answer put(Put put, boolean isLate) {
        @Nullable Value present = records.get(put.getKey());
        if ((present == null ? 0 : present.version()) != put.getExpected()) {
            return read(List.of(put.getKey()));
        }
        long since = present != null && put.getKeepsAge() ? present.appliedNanos() : clock.nanoTime();
        boolean isAgePartial = (present != null && put.getKeepsAge()) ? present.isLate() : isLate;
        Value next = new Value(revision.incrementAndGet(), put.getRecord(), put.getTtlMs(), false, since, isAgePartial);
        @Nullable Value unused = records.put(put.getKey(), next);
        notifyListeners(new Change(Event.Kind.WRITTEN, next.version(), put.getKey(), next, put.getMailbox()));
        return Answer.newBuilder().setVersion(next.version()).build();
    }

    private Answer delete(Delete delete) {
        @Nullable Value present = records.get(delete.getKey());
        if (present == null || present.version() != delete.getExpected()) {
            return read(List.of(delete.getKey()));
        }
        @Nullable Value unused = records.remove(delete.getKey());
        long deleted = revision.incrementAndGet();
        notifyListeners(new Change(Event.Kind.DELETED, deleted, delete.getKey(), present, ""));
        return Answer.newBuilder().setVersion(deleted).build();
    }

    private Answer read(List<String> keys) {
        Answer.Builder answer = Answer.newBuilder();
        for (String key : keys) {
            @Nullable Value present = records.get(key);
            if (present != null) {
                answer.addStored(present.stored(key, clock.nanoTime()));
            }
        }
        return answer.build();
    }

    private Answer list(io.leasehold.raft.protocol.List list) {
        Answer.Builder answer = Answer.newBuilder();
        String from = list.getAfter().compareTo(list.getPrefix()) < 0 ? list.getPrefix() : list.getAfter();
        Cursor<String, Value> keys = records.cursor(from);
        while (keys.hasNext() && answer.getKeysCount() < list.getLimit()) {
            String key = keys.next();
            if (!key.startsWith(list.getPrefix())) {
                break;
            }
            if (!key.equals(list.getAfter())) {
                answer.addKeys(key);
            }
        }
        return answer.build();
    }

    private Answer expire(Expire expire) {
        @Nullable Value present = records.get(expire.getKey());
        if (present != null && present.version() == expire.getVersion() && !present.hasExpired()) {
            Value expired = new Value(
                    present.version(),
                    present.record(),
                    present.ttlMillis(),
                    true,
                    present.appliedNanos(),
                    present.isLate());
            @Nullable Value unused = records.put(expire.getKey(), expired);
            notifyListeners(new Change(Event.Kind.EXPIRED, revision.incrementAndGet(), expire.getKey(), expired, ""));
        }
        return Answer.getDefaultInstance();
    }

    private Answer enlist(Enlist enlist) {
        String disk = disks.merge(enlist.getMember(), enlist.getDisk(), Identity::afterClaim);
        return Answer.newBuilder().setDisk(disk).build();
    }

    private void notifyListeners(Change change) {
        listeners.forEach(listener -> listener.changed(change));
    }

    /** The number of the newest change. */
    public long revision() {
        return revision.get();
    }

    public long size() {
        return records.sizeAsLong();
    }

    /** The disk that belongs to a member, as far as this member knows. */
    public Optional<String> disk(String member) {
        return Optional.ofNullable(disks.get(member));
    }

    /** Visits all records of one instant, in the order of their keys. */
    public void forEach(BiConsumer<String, Value> visitor) {
        Cursor<String, Value> cursor = records.cursor(null);
        while (cursor.hasNext()) {
            String key = cursor.next();
            visitor.accept(key, cursor.getValue());
        }
    }

    /** Holds the table as it is now. Called by the thread that changes it; any thread may write the snapshot. */
    public Snapshot snapshot() {
        SnapshotHeader header = SnapshotHeader.newBuilder()
                .setFormat(FORMAT)
                .setRevision(revision.get())
                .putAllDisks(disks)
                .build();
        return new Snapshot(header, records.cursor(null), clock);
    }

    /** All records of one instant. */
    public record Snapshot(SnapshotHeader header, Cursor<String, Value> records, LeaseClock clock) {
        void writeTo(OutputStream out) throws IOException {
            header.writeDelimitedTo(out);
            while (records.hasNext()) {
                String key = records.next();
                records.getValue().forSnapshot(key, clock.nanoTime()).build().writeDelimitedTo(out);
            }
        }
    }

    /** Keeps the records for a group that has only one member, and goes on with a higher revision. */
    public void beginAgain(long nextRevision, String member, String disk) {
        revision.set(nextRevision);
        disks.clear();
        disks.put(member, disk);
    }

    /** Begins again: the whole log follows. */
    public void clear() {
        records.clear();
        disks.clear();
        revision.set(0);
        listeners.forEach(Listener::replaced);
    }

    /** Replaces everything by a snapshot. Ages begin again. */
    public void read(InputStream in) throws IOException {
        @Nullable SnapshotHeader header = SnapshotHeader.parseDelimitedFrom(in);
        if (header == null || header.getFormat() != FORMAT) {
            throw new IOException("the snapshot has format " + (header == null ? "none" : header.getFormat())
                    + "; this version reads format " + FORMAT);
        }
        records.clear();
        disks.clear();
        disks.putAll(header.getDisksMap());
        long now = clock.nanoTime();
        for (Stored stored = Stored.parseDelimitedFrom(in); stored != null; stored = Stored.parseDelimitedFrom(in)) {
            @Nullable
            Value unused = records.put(
                    stored.getKey(),
                    new Value(
                            stored.getVersion(),
                            stored.getRecord(),
                            stored.getTtlMs(),
                            stored.getExpired(),
                            now,
                            true));
        }
        revision.set(header.getRevision());
        listeners.forEach(Listener::replaced);
    }
}
