package io.leasehold.manifest;

import io.leasehold.Durations;
import io.leasehold.Fence;
import io.leasehold.LeaseClock;
import io.leasehold.StaleTokenException;
import io.leasehold.manifest.Header.Commit;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the root of a database together with the highest fence, so that only the newest holder of a lease can change
 * it. The lease may come from any provider.
 *
 * <pre>{@code
 * FencedManifest manifest = FencedManifest.of(S3ManifestStore.of(s3, "my-bucket", "orders/MANIFEST"));
 *
 * byte[] current = manifest.read().content();                    // a reader needs no lease
 *
 * FencedManifest.Writer writer = manifest.enter(lease.fence());  // from here on, older writers are refused
 * writer.update(content -> withSegment(content, name));
 * }</pre>
 *
 * <p>The check of the fence and the write are one conditional request. Nobody holds a lock, so a paused writer never
 * blocks its successor. All writers of a manifest must lease the same key.
 *
 * <p>Each method that sends a request blocks, and can throw these exceptions:
 *
 * <ul>
 *   <li>{@link io.leasehold.LeaseUnavailableException} if the store could not be asked, and nothing was changed.
 *   <li>{@link io.leasehold.InvalidLeaseRecordException} if the manifest is damaged, truncated or of a newer format. It
 *       never counts as empty, and is not overwritten.
 *   <li>{@link io.leasehold.UnsafeBackendException} if the manifest is gone, or is older than one that this object has
 *       seen.
 *   <li>{@link IllegalStateException} after {@link #close}.
 * </ul>
 *
 * <p>Thread-safe.
 */
public final class FencedManifest implements AutoCloseable {

    /** The most content that a commit takes: 1 MiB. */
    public static final int MAX_CONTENT_BYTES = 1 << 20;

    private static final Duration DEFAULT_REQUEST_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration LONGEST_REQUEST_TIMEOUT = Duration.ofDays(1);
    private static final byte[] NO_CONTENT = {};

    private final ManifestRequests requests;

    private FencedManifest(ManifestRequests requests) {
        this.requests = requests;
    }

    /**
     * Opens the manifest in a store, with a request timeout of 10 seconds. Sends nothing.
     *
     * @param store closed with the manifest
     */
    public static FencedManifest of(ManifestStore store) {
        return of(store, DEFAULT_REQUEST_TIMEOUT);
    }

    /**
     * Opens the manifest in a store. Sends nothing.
     *
     * @param store closed with the manifest
     * @param requestTimeout how long one request may take. A write that meets conflicts or loses answers begins no
     *     further try after three times as long
     * @throws IllegalArgumentException unless the timeout is above 0 and at most a day
     */
    public static FencedManifest of(ManifestStore store, Duration requestTimeout) {
        if (requestTimeout.compareTo(Duration.ZERO) <= 0 || requestTimeout.compareTo(LONGEST_REQUEST_TIMEOUT) > 0) {
            throw new IllegalArgumentException(
                    "requestTimeout is " + Durations.text(requestTimeout) + "; it must be above 0 and at most 24h");
        }
        return new FencedManifest(new ManifestRequests(store, requestTimeout));
    }

    /** Reads the last commit with one request. It needs no lease, and only the right to read. */
    public Snapshot read() throws InterruptedException {
        return requests.read()
                .map(state -> new Snapshot(state.content(), state.header().revision(), state.version()))
                .orElseGet(() -> new Snapshot(NO_CONTENT, 0, ManifestStore.ABSENT));
    }

    /**
     * Tells whether the manifest was written since a snapshot of it was read. On a server, this is one request that
     * does not fetch the content. A writer that only enters or confirms also counts, and leaves the
     * {@linkplain Snapshot#revision revision} as it is.
     */
    public boolean hasChangedSince(Snapshot snapshot) throws InterruptedException {
        return !requests.version().equals(snapshot.version);
    }

    /**
     * Blocks until the manifest has that revision or a later one. It reads once, and then polls as {@link #hasChangedSince} does, at least once a second.
     *
     * @param revision as {@link Writer#update} returns it. One more than that of a snapshot waits for the next commit
     * @return empty if the time is over first
     * @throws IllegalArgumentException if the time is negative
     */
    public Optional<Snapshot> awaitRevision(long revision, Duration maxWait) throws InterruptedException {
        Deadline wait = Deadline.ofWait(maxWait, LeaseClock.system());
        Backoff polls = Backoff.ofRequest();
        Snapshot seen = read();
        while (seen.revision() < revision && !wait.isOver()) {
            TimeUnit.NANOSECONDS.sleep(Durations.min(polls.next(), wait.left()).toNanos());
            seen = hasChangedSince(seen) ? read() : seen;
        }
        return Optional.of(seen).filter(last -> last.revision() >= revision);
    }

    /**
     * Stores the fence as the highest, and creates the manifest if there is none. From then on, all earlier writers
     * are refused. Call it once for a lease, before you read anything that a commit depends on.
     *
     * @return the writer, which knows every commit that was acknowledged before
     * @throws StaleTokenException if a higher token has entered, or the same token with another lease id
     * @throws IllegalArgumentException if the manifest has the fence of another key
     * @throws io.leasehold.UnsafeBackendException if the server ignores conditions; the manifest was not touched
     * @throws io.leasehold.LeaseOutcomeUnknownException if the fence may have been stored. The content is unchanged,
     *     and you may enter again
     */
    public Writer enter(Fence fence) throws InterruptedException {
        requests.requireConditions();
        UUID id = UUID.randomUUID();
        Tries tries = new Tries(requests, "the entry");
        Optional<State> found = requests.read();
        while (true) {
            found.ifPresent(state -> requireAdmitted(fence, state.header().fence()));
            String expected = versionOf(found);
            Optional<State> written = tries.write(
                    expected,
                    found.map(state -> state.header().enteredBy(fence, id)).orElseGet(() -> Header.first(fence, id)),
                    found.map(State::content).orElse(NO_CONTENT));
            found = written.isPresent() ? written : tries.lookUp();
            if (found.isPresent() && found.get().header().writer().equals(id)) {
                return new Writer(requests, found.get());
            }
            tries.awaitNext(!versionOf(found).equals(expected));
        }
    }

    private void requireAdmitted(Fence fence, Fence highest) {
        if (!fence.key().equals(highest.key())) {
            throw new IllegalArgumentException("manifest " + requests.location() + " belongs to the key '"
                    + highest.key() + "', but the fence is of '" + fence.key()
                    + "'; all writers must lease the same key");
        }
        if (isOvertaken(fence, highest)) {
            throw new StaleTokenException(fence, highest);
        }
    }

    private static boolean isOvertaken(Fence fence, Fence highest) {
        return !fence.equals(highest) && fence.token().compareTo(highest.token()) <= 0;
    }

    private static String versionOf(Optional<State> state) {
        return state.map(State::version).orElse(ManifestStore.ABSENT);
    }

    /** Closes the store. It releases no lease, and writes nothing. Repeatable. */
    @Override
    public void close() {
        requests.close();
    }

    @Override
    public String toString() {
        return "manifest " + requests.location();
    }

    /** The content of a manifest at one moment. Immutable. */
    public static final class Snapshot {

        private final byte[] content;
        private final long revision;
        private final String version;

        private Snapshot(byte[] content, long revision, String version) {
            this.content = content;
            this.revision = revision;
            this.version = version;
        }

        /** {@return a copy of what was committed; no bytes before the first commit} */
        public byte[] content() {
            return content.clone();
        }

        /** {@return a number that grows with each commit, not always by one; 0 before the first commit} */
        public long revision() {
            return revision;
        }
    }

    /**
     * Changes the manifest until another writer enters. It does not know whether its lease is still held, so call it
     * inside {@code SingleWriter.write} or after {@code Lease.requireHeld}. A writer that went on committing without a
     * pause could keep its successor from entering.
     *
     * <p>It stays usable after each exception but {@link StaleTokenException}. If the same lease enters again, the
     * earlier writer's writes throw {@link IllegalStateException}. Thread-safe. Several threads change the content with {@link #update}.
     */
    public static final class Writer {

        private final ManifestRequests requests;
        private final Fence fence;
        private final UUID id;
        private final GroupCommit updates = new GroupCommit(this);
        private State known;

        /** The thread that has last tried to commit. It may repeat a commit that has failed, and yet was applied. */
        private @Nullable Thread lastToWrite;

        /** The revision that {@link #content} gave to a thread, until that thread has committed or updated. */
        private final ThreadLocal<@Nullable Long> revisionRead = new ThreadLocal<>();

        /** The thread that runs a change. It acts for the caller that has locked this writer for the batch, and that waits for it. */
        private volatile @Nullable Thread inChange;

        /** False while a write of this writer may have been applied without being known, or may still arrive. */
        private boolean isSettled = true;

        private Writer(ManifestRequests requests, State entered) {
            this.requests = requests;
            this.fence = entered.header().fence();
            this.id = entered.header().writer();
            this.known = entered;
        }

        /** {@return the fence with which this writer has entered} */
        public Fence fence() {
            return fence;
        }

        /**
         * Returns a copy of the content, as this writer has found or committed it. It sends nothing, unless the last
         * write failed. Then it first settles that write as {@link #confirm} does, with the same exceptions. So the
         * result shows whether a commit with an unknown outcome was applied.
         */
        public byte[] content() throws InterruptedException {
            return locked(() -> {
                byte[] content = currentContent();
                revisionRead.set(known.header().revision());
                return content;
            });
        }

        /** For a caller that has locked this writer. */
        byte[] currentContent() throws InterruptedException {
            settle();
            return known.content().clone();
        }

        private <T> T locked(GroupCommit.Request<T> request) throws InterruptedException {
            if (isInChange()) {
                return request.send();
            }
            synchronized (this) {
                return request.send();
            }
        }

        private boolean isInChange() {
            return Thread.currentThread().equals(inChange);
        }

        /** {@return the revision of {@link #content}} It blocks and fails as that method does. */
        public long revision() throws InterruptedException {
            return locked(() -> {
                settle();
                return known.header().revision();
            });
        }

        /**
         * Applies a change to the current content, and blocks until that is durable. Any thread may call this. Changes that arrive during a write share the next
         * one, in the order of their arrival. It fails as {@link #commit} does, and never applies a change twice.
         *
         * @param change gets a copy of the content, and returns the next one. It runs at most once, on the calling thread. Changes run one at a time, so it should
         *     be quick, and must not wait for another caller of this writer, or for a lock that one holds. If it throws, or returns too many bytes, only this call fails
         * @return the revision that has the change; see {@link FencedManifest#awaitRevision}
         * @throws io.leasehold.LeaseOutcomeUnknownException if the change may have been applied. The content that the next change gets shows whether it was
         * @throws InterruptedException the change may have been applied, or may still be. A caller that is writing for others finishes that, and keeps its interrupt
         */
        public long update(UnaryOperator<byte[]> change) throws InterruptedException {
            Objects.requireNonNull(change, "change is null");
            if (isInChange() || Thread.holdsLock(this)) {
                throw new IllegalStateException(
                        "update cannot be called from a change, or while synchronized on the writer");
            }
            try {
                return updates.update(change);
            } finally {
                revisionRead.remove();
            }
        }

        byte[] apply(UnaryOperator<byte[]> change, byte[] content) {
            inChange = Thread.currentThread();
            try {
                return checkedCopy(
                        Objects.requireNonNull(change.apply(content.clone()), "the change has returned null"));
            } finally {
                inChange = null;
            }
        }

        /**
         * Replaces the content, normally with one request. When this returns, the commit is durable, and every later
         * reader and writer starts from it. After a lost answer, it reads the manifest to learn the outcome, and sends
         * the write again if that is still open. The commit is never applied twice.
         *
         * @throws StaleTokenException if a newer writer has entered. This commit was not applied, and never will be.
         *     That says nothing about an earlier one whose outcome was unknown
         * @throws io.leasehold.LeaseOutcomeUnknownException if an answer was lost and the outcome could not be learned.
         *     Keep the objects that the content names, and ask {@link #content} before you decide what to commit next
         * @throws ConcurrentModificationException if this thread has called {@link #content} since its last commit or update, and another thread has
         *     committed after that. This commit would undo the other one, and was not sent. Use {@link #update}, or start again from {@link #content}
         * @throws IllegalArgumentException if the content is longer than {@link FencedManifest#MAX_CONTENT_BYTES};
         *     nothing was sent
         * @throws InterruptedException the commit may have been applied
         */
        public void commit(byte[] content) throws InterruptedException {
            if (isInChange()) {
                throw new IllegalStateException("a change cannot commit; it returns the next content");
            }
            byte[] copy = checkedCopy(content);
            synchronized (this) {
                settle();
                Long read = revisionRead.get();
                if (read != null && !Thread.currentThread().equals(lastToWrite)) {
                    requireNoCommitAfter(read);
                }
                replace(copy);
            }
            revisionRead.remove();
        }

        private void requireNoCommitAfter(long revision) {
            if (known.header().revision() > revision) {
                throw new ConcurrentModificationException("another thread has committed to manifest "
                        + requests.location() + " since this one has called content(), and this commit would undo"
                        + " that; nothing was written. Use update(change), or start again from content()");
            }
        }

        /** For a caller that has locked this writer and settled it. */
        void replace(byte[] content) throws InterruptedException {
            isSettled = false;
            lastToWrite = Thread.currentThread();
            known = writeCommit(known.header().committed(), content);
            isSettled = true;
        }

        private byte[] checkedCopy(byte[] content) {
            if (content.length > MAX_CONTENT_BYTES) {
                throw new IllegalArgumentException("the content of manifest " + requests.location() + " has "
                        + content.length + " bytes; the maximum is " + MAX_CONTENT_BYTES
                        + ". Put it into an object of its own, and commit the name of that object");
            }
            return content.clone();
        }

        /** Each try has the same condition or one that excludes the earlier tries, so at most one of them is applied. */
        private State writeCommit(Header next, byte[] content) throws InterruptedException {
            Commit commit = new Commit(id, next.sequence());
            Tries tries = new Tries(requests, "the commit");
            String expected = known.version();
            while (true) {
                Optional<State> written = tries.write(expected, next, content);
                if (written.isPresent()) {
                    return written.get();
                }
                State found = tries.lookUp().orElseThrow(); // a read throws if a manifest has vanished
                if (found.header().commits().contains(commit)) {
                    // if a successor has written since, keep the outdated version: its own would let the next commit in
                    return found.header().equals(next) ? found : new State(next, content, expected);
                }
                if (tries.hasLostAnAnswer() && found.header().mayHaveForgotten(commit)) {
                    throw tries.unknown(Header.REMEMBERED_WRITERS + " or more other writers have committed since");
                }
                requireStillTheWriter(found.header());
                tries.awaitNext(!found.version().equals(expected));
                expected = found.version(); // a server may give the same bytes a new version, as after a copy
            }
        }

        /**
         * Proves with a write that no newer writer has entered until now. The content stays as it is. To delete unused
         * objects, list them first, confirm second, and delete only those that {@link #content} does not name.
         *
         * @throws StaleTokenException if a newer writer has entered
         * @throws io.leasehold.LeaseOutcomeUnknownException if no answer came. You may call it again
         */
        public void confirm() throws InterruptedException {
            State unused = locked(() -> {
                isSettled = false;
                writeConfirmation();
                isSettled = true;
                return known;
            });
        }

        /** It changes the version, so each earlier request of this writer is refused if it arrives later. */
        private void writeConfirmation() throws InterruptedException {
            Tries tries = new Tries(requests, "the confirmation");
            while (true) {
                String expected = known.version();
                Header next = known.header().enteredBy(fence, id);
                Optional<State> written = tries.write(expected, next, known.content());
                State found =
                        written.isPresent() ? written.get() : tries.lookUp().orElseThrow();
                requireStillTheWriter(found.header());
                known = found;
                if (found.header().equals(next)) {
                    return;
                }
                tries.awaitNext(!found.version().equals(expected));
            }
        }

        private void settle() throws InterruptedException {
            if (!isSettled) {
                confirm();
            }
        }

        private void requireStillTheWriter(Header found) {
            if (found.writer().equals(id)) {
                return;
            }
            if (found.fence().equals(fence)) {
                throw new IllegalStateException("lease " + fence + " has entered manifest " + requests.location()
                        + " again; only the writer of its last entry may write");
            }
            if (isOvertaken(fence, found.fence())) {
                throw new StaleTokenException(fence, found.fence());
            }
            throw requests.wentBack("the fence " + found.fence(), fence + " or a higher one");
        }
    }
}
