package io.leasehold.s3;

import static io.leasehold.s3.ConditionalWrites.PRECONDITION_FAILED;
import static io.leasehold.s3.ConditionalWrites.once;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.Capability;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.recordstore.spi.BlockingRequests;
import io.leasehold.recordstore.spi.Pages;
import io.leasehold.recordstore.spi.ParallelRequests;
import io.leasehold.recordstore.spi.ReconnectingClient;
import io.leasehold.recordstore.spi.Retries;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Keeps each record in one object, whose ETag is the version. A write or a deletion has the condition that the object still has this ETag. */
final class S3RecordStore implements RecordStore {

    /** Each object begins with a random field: the ETag is a hash of the content, and no version may come again. */
    private static final String UNIQUE = "^\\{\"write\":\"[^\"]*\",";

    /** With the reads of a list and the deletions, that is below the 100 connections of our own client. */
    private static final int OWN_REQUESTS = 64;

    /** The same for the 50 connections that the application's client has by default. */
    private static final int BORROWED_REQUESTS = 32;

    /** Together with the reads, they leave connections for heartbeats. */
    private static final int DELETIONS_AT_A_TIME = 8;

    private final ReconnectingClient<S3Client> clients;
    private final boolean isOwnClient;
    private final int concurrentRequests;
    private final String bucket;

    private final ObjectNames names;
    private final Optional<Duration> redDbTtl;
    private final UnaryOperator<StoreFeatures.Builder> readCosts;
    private final ParallelRequests batches;
    private final BlockingRequests requests = new BlockingRequests("leasehold-s3");
    private volatile Optional<String> obstacleToForgetting = Optional.of(
            "clients of the first release may use this folder and would repeat the tokens of a forgotten key; set"
                    + " forget-keys=on when none is left");

    /**
     * Sends nothing yet.
     *
     * @param opener gives clients, which this store closes
     * @param isOwnClient whether each has connections of its own
     * @param redDbTtl the ttl of RedDB's processes, if their leases are here
     */
    S3RecordStore(
            Supplier<S3Client> opener,
            boolean isOwnClient,
            String bucket,
            String folder,
            Optional<Duration> redDbTtl,
            UnaryOperator<StoreFeatures.Builder> readCosts) {
        this.readCosts = readCosts;
        this.clients = new ReconnectingClient<>("leasehold-s3", opener, S3Client::close);
        this.isOwnClient = isOwnClient;
        this.concurrentRequests = isOwnClient ? OWN_REQUESTS : BORROWED_REQUESTS;
        this.batches = new ParallelRequests(concurrentRequests / 2, "leasehold-s3-batch", LeaseClock.system());
        this.bucket = bucket;

        this.names = new ObjectNames(folder, redDbTtl.isPresent());
        this.redDbTtl = redDbTtl;
    }

    /** Refuses a server that ignores a condition. Writes an object that is no record. */
    void requireConditions(Deadline deadline) throws Exception {
        new ConditionalWrites(clients.current(), bucket)
                .requireConditions(
                        names.folder() + "conditions", "two clients could hold one lease", requests, deadline);
        if (isOwnClient) {
            clients.probeWith((s3, timeout) -> get(s3, LeaseAdmin.CLEANUP, timeout));
        }
    }

    /** Lets this store delete records, if the server and the client's rights allow that without loss. */
    void startForgetting(Deadline deadline) throws Exception {
        obstacleToForgetting =
                requests.send(deadline.left(), new DeletionProbe(this, names.folder(), deadline)::obstacle);
    }

    @Override
    public StoreFeatures features(StoreFeatures declared) {
        StoreFeatures.Builder live = readCosts.apply(declared.toBuilder()).maxConcurrentRequests(concurrentRequests);
        // withdrawn, not left out: this client must follow the floor of those that delete
        obstacleToForgetting.ifPresent(reason -> live.without(Capability.FORGETS_KEYS, reason));
        return live.build();
    }

    @Override
    public Optional<Stored> read(String key, Duration timeout) throws Exception {
        return clients.send(timeout, (s3, left) -> get(s3, key, left));
    }

    private Optional<Stored> get(S3Client s3, String key, Duration timeout) {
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
    public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout) throws Exception {
        String json = new String(RecordCodec.encode(record), UTF_8);
        String unique = "{\"write\":\"" + UUID.randomUUID() + "\"," + json.substring(1);
        boolean isHeartbeat = new Write(key, expected, record).isHeartbeat();
        return put(names.of(key), expected, unique, S3Errors::isTurnedAway, isHeartbeat, timeout)
                .map(Written::as)
                .orElse(Written.REFUSED);
    }

    @Override
    public void readAll(List<String> keys, Duration timeout, Answers<Optional<Stored>> answers) {
        keys.forEach(key -> batches.send(key, timeout, answers, left -> read(key, left)));
    }

    /** Returns the new version, or empty if the object has another one than expected. */
    Optional<Version> put(
            String object, Version expected, String content, Predicate<RuntimeException> mayRepeat, Duration timeout)
            throws InterruptedException {
        return put(object, expected, content, mayRepeat, false, timeout);
    }

    private Optional<Version> put(
            String object,
            Version expected,
            String content,
            Predicate<RuntimeException> mayRepeat,
            boolean isHeartbeat,
            Duration timeout)
            throws InterruptedException {
        return Retries.within(
                timeout,
                error -> mayRepeat.test(S3Errors.ofSdk(error)),
                left -> send(
                        left,
                        isHeartbeat,
                        (s3, limit) -> new ConditionalWrites(s3, bucket)
                                .put(object, expected, content, error -> false, limit)));
    }

    /** Sends a request once, and fails as the SDK would. */
    private <A> A send(Duration timeout, boolean isHeartbeat, ReconnectingClient.Request<S3Client, A> request)
            throws InterruptedException {
        try {
            return clients.start(timeout, request).await(isHeartbeat);
        } catch (InterruptedException | RuntimeException e) {
            throw e;
        } catch (TimeoutException e) {
            throw ApiCallTimeoutException.create(e.getMessage(), e);
        } catch (Exception e) {
            throw SdkClientException.create("the request failed: " + e, e);
        }
    }

    @Override
    public boolean delete(String key, Version expected, Duration timeout) throws Exception {
        requireForgetting();
        return remove(names.of(key), expected, timeout);
    }

    /** Sends a request for each record: that a server keeps the condition of one deletion says nothing about {@code DeleteObjects}. */
    @Override
    public void deleteAll(Map<String, Version> expected, Duration timeout) throws Exception {
        requireForgetting();
        Deadline deadline = new Deadline(timeout, LeaseClock.system());
        List<Callable<Boolean>> all = new ArrayList<>();
        expected.forEach((key, version) -> all.add(() -> remove(names.of(key), version, deadline.left())));
        requests.sendAll(all, DELETIONS_AT_A_TIME, deadline);
    }

    private void requireForgetting() {
        obstacleToForgetting.ifPresent(reason -> {
            throw new UnsupportedOperationException("this client deletes no records: " + reason);
        });
    }

    /** Returns false if the object has another version than expected. Names no version id: its removal would make an older record the current one. */
    boolean remove(String object, Version expected, Duration timeout) throws InterruptedException {
        if (expected.equals(Version.ABSENT)) {
            return false; // a server may take an empty condition for none
        }
        try {
            Retries.within(
                    timeout,
                    S3Errors::isTurnedAway,
                    left -> send(
                            left,
                            false,
                            (s3, limit) -> s3.deleteObject(delete -> delete.bucket(bucket)
                                    .key(object)
                                    .ifMatch(expected.text())
                                    .overrideConfiguration(once(limit)))));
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
            this.starts = new ArrayDeque<>(names.prefixes(prefix));
        }

        @Override
        public Optional<List<String>> next() throws Exception {
            if (starts.isEmpty()) {
                return Optional.empty();
            }
            Deadline deadline = new Deadline(timeouts.get(), LeaseClock.system());
            request.prefix(starts.element());
            ListObjectsV2Response page = page(deadline);
            String token = page.nextContinuationToken();
            boolean isLast = token == null || token.isEmpty();
            if (isLast) {
                starts.remove();
            }
            request.continuationToken(isLast ? null : token);
            return Optional.of(
                    names.keys(page.contents().stream().map(S3Object::key).toList(), prefix));
        }

        private ListObjectsV2Response page(Deadline deadline) throws InterruptedException {
            try {
                return Retries.within(
                        deadline.left(),
                        S3Errors::isPassing,
                        left -> send(
                                left,
                                false,
                                (s3, limit) -> s3.listObjectsV2(request.overrideConfiguration(once(limit))
                                        .build())));
            } catch (S3Exception e) {
                throw S3Errors.ofList(bucket + "/" + names.folder(), e);
            }
        }
    }

    @Override
    public void close() {
        batches.close();
        requests.close();
        clients.close();
    }
}
