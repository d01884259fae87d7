package io.leasehold.local;

import io.leasehold.Durations;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.Watch;
import io.leasehold.local.LeaseDirectory.Action;
import io.leasehold.local.RecordFile.Entry;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStoreProvider.HolderWitness;
import io.leasehold.recordstore.RecordStoreProvider.Observations;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.recordstore.spi.Pages;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.Deadline;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compare-and-set on the files of one directory, among all processes of one host.
 *
 * <p>A write ({@link #compareAndSet}) takes the mutex of its key, reads the file, compares the version and writes the record. It forces the
 * record to the disk if the loss of power must not take it back, and only then gives the mutex back. The README says why that is safe.
 *
 * <p>A reader takes no mutex, unless it finds a record that should be on the disk but may not be. Then a writer is at work or was killed.
 * The reader waits for the mutex and finishes the work, so nobody relies on a record that can be lost.
 *
 * <p>All I/O runs on a few daemon threads of this store, which nobody interrupts: an interrupt would close their channels. While another
 * process holds the mutex of a key, no thread waits for it. The store tries again after a moment.
 */
final class FileRecordStore implements RecordStore {

    private static final Logger LOG = LoggerFactory.getLogger(FileRecordStore.class);
    private static final int THREADS = 8;
    private static final Duration THREAD_IDLE = Duration.ofSeconds(5);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private final LeaseDirectory directory;
    private final Durability durability;
    private final DirectoryWatch watch;
    private final HolderWitness witness;
    private Optional<Observations> observations = Optional.empty();
    private final ScheduledThreadPoolExecutor io;
    private final AtomicLong failedForces = new AtomicLong();
    /** Whose files this store is writing. A caller that gave up on a write has to wait for it before he reads what became of it. */
    private final Set<String> writing = ConcurrentHashMap.newKeySet();

    /** What acknowledged grants survive, and so which writes are forced to the disk. */
    enum Durability {
        /** The end of processes, and the loss of power. */
        POWER_LOSS,
        /** Only the end of processes. */
        RESTART
    }

    /** A store over an existing directory; {@code onWatchLoss} gets the reason if changes of others cannot be pushed. */
    FileRecordStore(
            LeaseDirectory directory, Durability durability, HolderWitness witness, Consumer<String> onWatchLoss) {
        this.directory = directory;
        this.durability = durability;
        this.io = new ScheduledThreadPoolExecutor(THREADS, DaemonThreads.named("leasehold-file-io"));
        io.setKeepAliveTime(THREAD_IDLE.toMillis(), TimeUnit.MILLISECONDS);
        io.allowCoreThreadTimeOut(true);
        this.watch = new DirectoryWatch(directory, io, witness, onWatchLoss);
        this.witness = witness;
    }

    /** Comes before {@link #features}. */
    void observeWith(Observations lasting) {
        observations = Optional.of(lasting);
    }

    @Override
    public StoreFeatures features(StoreFeatures declared) {
        StoreFeatures.Builder live = declared.toBuilder().witness(witness);
        observations.ifPresent(live::observations);
        return live.build();
    }

    @Override
    public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
            throws InterruptedException {
        byte[] payload = RecordCodec.encode(record);
        IoCall<Written> call = new IoCall<>("writing '" + key + "' in " + directory.path());
        Written written = run(
                call,
                timeout,
                () -> directory.tryLocked(key, () -> {
                    writing.add(key);
                    try {
                        return compareAndSet(expected, record, payload, call);
                    } finally {
                        writing.remove(key);
                    }
                }));
        if (written.version().isPresent()) {
            watch.changed(directory.record(key));
        }
        return written;
    }

    /** Under the mutex of the key. */
    private Written compareAndSet(Version expected, LeaseRecord record, byte[] payload, IoCall<Written> call)
            throws IOException {
        Optional<RecordFile> file = directory.read(record.key());
        Optional<Stored> current = file.map(FileRecordStore::stored);
        if (!current.map(Stored::version).orElse(Version.ABSENT).equals(expected)) {
            return current.filter(found -> file.get().isSettled())
                    .map(Written::refusedFor)
                    .orElse(Written.REFUSED);
        }
        boolean mayBeLost = current.isPresent() && mayBeLost(current.get().record(), record);
        long base = mayBeLost ? file.get().newest().base() : 0;
        // a new file begins anywhere, so that no version comes again after the key was forgotten
        long version = file.isEmpty()
                ? 1 + Math.floorMod(LeaseId.random().low(), RecordFile.MAX_VERSION / 2 - 1)
                : expected.number() + 1;
        return write(file, new Entry(record.key(), version, base, payload), call::commit)
                ? Written.as(Version.of(version))
                : Written.REFUSED;
    }

    /**
     * Whether the loss of power may take back a write. It may take back a heartbeat or a release: the holder has lost its power, too, and
     * the next one waits for one more ttl. It may not take back a grant, a term or a revocation.
     */
    private boolean mayBeLost(LeaseRecord before, LeaseRecord next) {
        return durability == Durability.RESTART
                || (next.generation() == before.generation()
                        && next.term() == before.term()
                        && next.revoked().equals(before.revoked()));
    }

    /**
     * Writes the next record. What must not be lost is on the disk when this returns.
     *
     * @param mayChange asked before anything changes for others
     * @return false if it may not
     */
    private boolean write(Optional<RecordFile> file, Entry next, BooleanSupplier mayChange) throws IOException {
        Path path = directory.record(next.key());
        boolean isInPlace =
                file.isPresent() && file.get().isSettled() && file.get().hasRoomFor(next) && Files.isWritable(path);
        if (!isInPlace) {
            return replace(path, new Entry(next.key(), next.version(), 0, next.payload()), mayChange);
        }
        if (!mayChange.getAsBoolean()) {
            return false;
        }
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
            put(next, file.get(), channel, path);
            if (next.mustNotBeLost()) {
                force(channel, path);
                put(next.confirmed(), file.get(), channel, path);
            }
        }
        return true;
    }

    private void put(Entry next, RecordFile file, FileChannel channel, Path path) throws IOException {
        long position = file.put(next);
        directory.disk().write(path, channel, next.toBytes(), position);
    }

    /**
     * Puts a new file into place. After a write that failed this is the only way: the kernel may have dropped what it could not force, and
     * would not try again.
     */
    private boolean replace(Path path, Entry first, BooleanSupplier mayChange) throws IOException {
        RecordFile file = new RecordFile(first);
        Path temporary = directory.newTemporary(first.key());
        long failedBefore = failedForces.get();
        try (FileChannel channel =
                FileChannel.open(temporary, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            directory.share(temporary);
            directory.disk().write(temporary, channel, file.toBytes(), 0);
            force(channel, temporary);
            if (!mayChange.getAsBoolean()) {
                return false;
            }
            directory.disk().rename(temporary, path);
            forceNames(failedBefore);
            put(first.confirmed(), file, channel, path);
            return true;
        } finally {
            LeaseDirectory.delete(temporary);
        }
    }

    private void forceNames(long failedBefore) throws IOException {
        if (directory.isForcible()) {
            try (FileChannel channel = FileChannel.open(directory.path(), StandardOpenOption.READ)) {
                force(channel, directory.path());
            } catch (IOException e) {
                failedForces.incrementAndGet();
                throw e;
            }
        }
        if (failedForces.get() != failedBefore) { // the kernel may have told the other write that this rename failed
            throw new IOException("forcing " + directory.path() + " to the disk failed for another write meanwhile");
        }
    }

    private void force(FileChannel channel, Path what) throws IOException {
        try {
            directory.disk().force(what, channel);
        } catch (IOException e) {
            throw new IOException("forcing " + what + " to the disk failed: " + e.getMessage(), e);
        }
    }

    @Override
    public Optional<Stored> read(String key, Duration timeout) throws InterruptedException {
        IoCall<Optional<Stored>> call = new IoCall<>("reading '" + key + "' in " + directory.path());
        return run(call, timeout, () -> {
            boolean isInDoubt = writing.contains(key); // before the file is read: the write may end at any moment
            Optional<RecordFile> file = directory.read(key);
            return isInDoubt || file.filter(RecordFile::needsSettling).isPresent()
                    ? directory.tryLocked(key, () -> settle(key))
                    : Optional.of(file.map(FileRecordStore::stored));
        });
    }

    /** Puts the newest record on the disk if its writer did not. */
    private Optional<Stored> settle(String key) throws IOException {
        Optional<RecordFile> file = directory.read(key);
        Optional<Stored> stored = file.map(FileRecordStore::stored); // first: a damaged or foreign file stays as it is
        if (file.isPresent() && file.get().needsSettling()) {
            boolean unused = write(file, file.get().newest(), () -> true);
        }
        return stored;
    }

    static Stored stored(RecordFile file) {
        Entry newest = file.newest();
        return new Stored(RecordCodec.decode(newest.key(), newest.payload()), Version.of(newest.version()));
    }

    @Override
    public boolean delete(String key, Version expected, Duration timeout) throws InterruptedException {
        IoCall<Boolean> call = new IoCall<>("deleting '" + key + "' in " + directory.path());
        return run(
                call,
                timeout,
                () -> directory.tryLocked(key, () -> {
                    Optional<RecordFile> file = directory.read(key);
                    if (file.isEmpty() || !stored(file.get()).version().equals(expected) || !call.commit()) {
                        return false;
                    }
                    directory.delete(key);
                    return true;
                }));
    }

    @Override
    public List<String> keys(String prefix, Duration timeout) throws InterruptedException {
        Deadline deadline = new Deadline(timeout, LeaseClock.system());
        try (Stream<String> keys = scanKeys(prefix, deadline::left, e -> LOG.warn("{}", e.getMessage()))) {
            return keys.toList();
        } catch (LeaseUnavailableException e) {
            if (Thread.interrupted()) { // a stream cannot throw InterruptedException
                throw new InterruptedException();
            }
            throw e;
        }
    }

    @Override
    public Stream<String> scanKeys(
            String prefix, Supplier<Duration> timeouts, Consumer<InvalidLeaseRecordException> nameless) {
        KeyListing listing = new KeyListing(directory, prefix);
        Pages.Source<String> source = () -> {
            if (listing.isOver()) {
                return Optional.empty();
            }
            IoCall<KeyListing.Page> call = new IoCall<>("listing " + directory.path());
            KeyListing.Page page = run(call, timeouts.get(), () -> Optional.of(listing.next()));
            page.nameless().forEach(nameless);
            return Optional.of(page.keys());
        };
        return new Pages<>(source).stream().onClose(listing::close);
    }

    /** Removes, in the background, what writers left behind that were killed before this instant. */
    void sweep(Instant before) {
        start(new IoCall<>("sweeping " + directory.path()), () -> {
            directory.sweep(before.toEpochMilli());
            return Optional.of(true);
        });
    }

    @Override
    public Watch watch(String key, Changes changes) {
        return watch.begin(key, changes);
    }

    private <T> T run(IoCall<T> call, Duration timeout, Action<Optional<T>> action) throws InterruptedException {
        start(call, action);
        return call.await(timeout);
    }

    private <T> void start(IoCall<T> call, Action<Optional<T>> action) {
        try {
            io.execute(() -> call.run(action, io));
        } catch (RejectedExecutionException e) {
            throw new IllegalStateException("the store of " + directory.path() + " is closed", e);
        }
    }

    /** Lets the writes under way finish, for two seconds at most. */
    @Override
    public void close() {
        watch.close();
        io.shutdown();
        try {
            if (!io.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.warn(
                        "a write to {} is still under way after {}; it ends by itself",
                        directory.path(),
                        Durations.text(CLOSE_TIMEOUT));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
