package io.leasehold.s3;

import static io.leasehold.s3.ConditionalWrites.PRECONDITION_FAILED;
import static io.leasehold.s3.ConditionalWrites.once;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.Capability;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.recordstore.spi.BlockingStore;
import io.leasehold.recordstore.spi.Pages;
import io.leasehold.recordstore.spi.RequestRunner;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Keeps each record in one object, whose ETag is the version. A write or a deletion has the condition that the object still has this ETag. */
final class S3RecordStore extends BlockingStore<S3Client> {

    /** Each object begins with a random field: the ETag is a hash of the content, and no version may come again. */
    private static final String UNIQUE = "^\\{\"write\":\"[^\"]*\",";

    /** A client that closes gives the deletion of its session no more. A test that is cut short leaves its object behind for good. */
    private static final Duration TOO_SHORT_FOR_A_TEST = Duration.ofSeconds(1);

    private final String bucket;
    private final ConditionalWrites writes;
    private final ObjectNames names;
    private final Optional<Duration> redDbTtl;
    private final UnaryOperator<StoreFeatures.Builder> readCosts;
    private final DeletionGuard deletions;

    /**
     * Sends nothing yet.
     *
     * @param redDbTtl the ttl of RedDB's processes, if their leases are here
     */
    S3RecordStore(
            RequestRunner<S3Client> requests,
            String bucket,
            String folder,
            Optional<Duration> redDbTtl,
            UnaryOperator<StoreFeatures.Builder> readCosts,
            DeletionGuard deletions) {
        super(requests);
        this.deletions = deletions;
        this.readCosts = readCosts;
        this.bucket = bucket;
        this.writes = new ConditionalWrites(bucket);
        this.names = new ObjectNames(folder, redDbTtl.isPresent());
        this.redDbTtl = redDbTtl;
    }

    /** Refuses a server that ignores a condition. Writes an object that is no record. */
    void requireConditions(Deadline deadline) throws Exception {
        writes.requireConditions(
                names.folder() + "conditions", "two clients could hold one lease", requests(), deadline);
    }

    /** Finds out whether the server and the client's permissions allow deletions without loss, unless that is known. */
    void testDeletions(Deadline deadline) throws Exception {
        deletions.test(new DeletionProbe(this, requests(), names.folder(), deadline));
    }

    /** Has no advice, but tests deletions, so that whoever examines the store sees the capabilities that it really has. */
    @Override
    public List<String> advice(Duration timeout) throws InterruptedException {
        try {
            testDeletions(new Deadline(timeout, LeaseClock.system()));
            return List.of();
        } catch (InterruptedException | LeaseException e) {
            throw e;
        } catch (Exception e) {
            throw new LeaseUnavailableException("deletions in bucket '" + bucket + "' could not be tested: " + e, e);
        }
    }

    @Override
    public StoreFeatures features(StoreFeatures declared) {
        StoreFeatures.Builder live = readCosts.apply(super.features(declared).toBuilder());
        // withdrawn, not left out: this client must follow the floor of those that delete
        deletions.obstacle().ifPresent(reason -> live.without(Capability.FORGETS_KEYS, reason));
        return live.build();
    }

    @Override
    protected boolean isTurnedAway(Exception failure) {
        return S3Errors.isTurnedAway(failure);
    }

    @Override
    protected Optional<Stored> read(S3Client s3, String key, Duration timeout) {
        try {
            ResponseBytes<GetObjectResponse> found = s3.getObjectAsBytes(
                    get -> get.bucket(bucket).key(names.of(key)).overrideConfiguration(once(timeout)));
            byte[] json = found.asUtf8String().replaceFirst(UNIQUE, "{").getBytes(UTF_8);
            return Optional.of(new Stored(
                    RecordCodec.decode(key, json, redDbTtl),
                    new Version(found.response().eTag())));
        } catch (NoSuchKeyException e) {
            return Optional.empty();
        } catch (S3Exception e) {
            throw S3Errors.ofRead(bucket + "/" + names.of(key), e);
        }
    }

    @Override
    protected Written compareAndSet(S3Client s3, String key, Version expected, LeaseRecord record, Duration timeout) {
        String json = new String(RecordCodec.encode(record), UTF_8);
        String unique = "{\"write\":\"" + UUID.randomUUID() + "\"," + json.substring(1);
        return put(s3, names.of(key), expected, unique, timeout)
                .map(Written::as)
                .orElse(Written.REFUSED);
    }

    /** Returns the new version, or empty if the object has another one than expected. */
    Optional<Version> put(S3Client s3, String object, Version expected, String content, Duration timeout) {
        return writes.put(s3, object, expected, content, timeout);
    }

    @Override
    public boolean delete(String key, Version expected, Duration timeout) throws Exception {
        return super.delete(key, expected, requireSafeDeletions(timeout));
    }

    /** Deletes the records one by one: that a server keeps the condition of one deletion says nothing about {@code DeleteObjects}. */
    @Override
    public void deleteAll(Map<String, Version> expected, Duration timeout) throws Exception {
        super.deleteAll(expected, requireSafeDeletions(timeout));
    }

    /** Returns the time that is left. Runs on the caller's thread, because the test needs a thread of the runner itself. */
    private Duration requireSafeDeletions(Duration timeout) throws Exception {
        Deadline deadline = new Deadline(timeout, LeaseClock.system());
        if (!deletions.isDecided() && timeout.compareTo(TOO_SHORT_FOR_A_TEST) <= 0) {
            throw deadline.timedOut("the test of deletions");
        }
        testDeletions(deadline);
        deletions.obstacle().ifPresent(reason -> {
            throw new UnsupportedOperationException("this client deletes no records: " + reason);
        });
        return deadline.required("the deletion");
    }

    @Override
    protected boolean delete(S3Client s3, String key, Version expected, Duration timeout) {
        return remove(s3, names.of(key), expected, timeout);
    }

    /** Returns false if the object has another version than expected. Names no version id: its removal would make an older record the current one. */
    boolean remove(S3Client s3, String object, Version expected, Duration timeout) {
        if (expected.equals(Version.ABSENT)) {
            return false; // a server may take an empty condition for none
        }
        try {
            s3.deleteObject(delete ->
                    delete.bucket(bucket).key(object).ifMatch(expected.text()).overrideConfiguration(once(timeout)));
            return true;
        } catch (S3Exception e) {
            if (e.statusCode() == PRECONDITION_FAILED || S3Errors.isMissing(e)) {
                return false;
            }
            throw S3Errors.ofDelete(bucket + "/" + object, e);
        }
    }

    @Override
    public Iterable<String> keys(String prefix, Duration timeout) {
        return () -> new Pages<>(new Listing(prefix, new Deadline(timeout, LeaseClock.system())::left));
    }

    @Override
    public Stream<String> scanKeys(
            String prefix, Supplier<Duration> timeouts, Consumer<InvalidLeaseRecordException> nameless) {
        return new Pages<>(new Listing(prefix, timeouts)).stream();
    }

    /** Reads the keys of the folder, a page at a time. */
    private final class Listing implements Pages.Source<String> {
        private final String prefix;
        private final Supplier<Duration> timeouts;
        private final ListObjectsV2Request.Builder request =
                ListObjectsV2Request.builder().bucket(bucket);
        private final Queue<String> starts;

        private Listing(String prefix, Supplier<Duration> timeouts) {
            this.prefix = prefix;
            this.timeouts = timeouts;
            this.starts = new ArrayDeque<>(
                    ConditionalWrites.DIRECTORY_BUCKET.matcher(bucket).matches()
                            ? List.of(names.folder())
                            : names.prefixes(prefix));
        }

        @Override
        public Optional<List<String>> next() throws Exception {
            if (starts.isEmpty()) {
                return Optional.empty();
            }
            request.prefix(starts.element());
            ListObjectsV2Response page = requests().send(timeouts.get(), S3Errors::isTransient, this::page);
            String token = page.nextContinuationToken();
            boolean isLast = token == null || token.isEmpty();
            if (isLast) {
                starts.remove();
            }
            request.continuationToken(isLast ? null : token);
            return Optional.of(
                    names.keys(page.contents().stream().map(S3Object::key).toList(), prefix));
        }

        private ListObjectsV2Response page(S3Client s3, Duration timeout) {
            try {
                return s3.listObjectsV2(
                        request.overrideConfiguration(once(timeout)).build());
            } catch (S3Exception e) {
                throw S3Errors.ofList(bucket + "/" + names.folder(), e);
            }
        }
    }
}
