package io.leasehold.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.recordstore.spi.Pages;
import io.leasehold.recordstore.spi.ParallelRequests;
import io.leasehold.spi.DaemonThreads;
import java.io.InputStream;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.SdkPlugin;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.Abortable;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Keeps each record in one object, whose ETag is the version. A write has the condition that the object still has this ETag. */
final class S3RecordStore implements RecordStore {

    /** Each object begins with a random field: the ETag is a hash of the content, and no version may come again. */
    private static final String UNIQUE = "^\\{\"write\":\"[^\"]*\",";

    private static final int PRECONDITION_FAILED = 412;

    /** S3 says 409 while it applies another write. */
    private static final Set<Integer> REFUSALS = Set.of(PRECONDITION_FAILED, 409);

    private static final int SERVER_ERROR = 500;

    /** Below the 50 connections that a client of the SDK has. */
    private static final int AT_A_TIME = 32;

    /** MinIO closes the connection after it has refused a write, and does not say so. The next write on it would get no answer. */
    private static final ExecutionInterceptor CLOSE_IF_REFUSED = new ExecutionInterceptor() {
        @Override
        public Optional<InputStream> modifyHttpResponseContent(
                Context.ModifyHttpResponse answer, ExecutionAttributes unused) {
            Optional<InputStream> content = answer.responseBody();
            if (answer.httpResponse().statusCode() == PRECONDITION_FAILED
                    && content.isPresent()
                    && content.get() instanceof Abortable connection) {
                connection.abort();
                return Optional.of(InputStream.nullInputStream());
            }
            return content;
        }
    };

    private static final SdkPlugin ONCE = client -> client.overrideConfiguration(override ->
            override.retryStrategy(AwsRetryStrategy.doNotRetry()).addExecutionInterceptor(CLOSE_IF_REFUSED));

    private final S3Client s3;
    private final String bucket;
    private final ObjectNames names;
    private final Optional<Duration> redDbTtl;
    private final ParallelRequests batches = new ParallelRequests(AT_A_TIME, "leasehold-s3-batch", LeaseClock.system());
    private final ExecutorService threads = Executors.newCachedThreadPool(DaemonThreads.named("leasehold-s3"));

    /**
     * Sends nothing yet.
     *
     * @param s3 closed with this store
     * @param redDbTtl the ttl of RedDB's processes, if their leases are here
     */
    S3RecordStore(S3Client s3, String bucket, String folder, Optional<Duration> redDbTtl) {
        this.s3 = s3;
        this.bucket = bucket;
        this.names = new ObjectNames(folder, redDbTtl.isPresent());
        this.redDbTtl = redDbTtl;
    }

    /** Refuses a server that ignores a condition. Writes an object that is no record. */
    void requireConditions(Duration timeout) throws Exception {
        String object = names.folder() + "conditions";
        Optional<Version> unused = put(object, Version.ABSENT, "", timeout);
        if (put(object, Version.ABSENT, "", timeout).isPresent()) {
            throw ignored("If-None-Match");
        }
        if (put(object, new Version("\"another\""), "", timeout).isPresent()) {
            throw ignored("If-Match");
        }
    }

    private UnsafeBackendException ignored(String condition) {
        return new UnsafeBackendException(
                "the condition " + condition + " of writes to bucket '" + bucket + "'",
                "a server that ignores it, so two clients could hold one lease",
                "a server that keeps it");
    }

    @Override
    public Optional<Stored> read(String key, Duration timeout) throws Exception {
        return onThread(timeout, () -> get(key, timeout));
    }

    private Optional<Stored> get(String key, Duration timeout) {
        try {
            ResponseBytes<GetObjectResponse> found = s3.getObjectAsBytes(get -> get.bucket(bucket)
                    .key(names.of(key))
                    .overrideConfiguration(limit -> limit.apiCallTimeout(timeout)));
            byte[] json = found.asUtf8String().replaceFirst(UNIQUE, "{").getBytes(UTF_8);
            return Optional.of(new Stored(
                    RecordCodec.decode(key, json, redDbTtl),
                    new Version(found.response().eTag())));
        } catch (NoSuchKeyException e) {
            return Optional.empty();
        }
    }

    @Override
    public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout) throws Exception {
        return onThread(timeout, () -> write(key, expected, record, timeout));
    }

    @Override
    public void readAll(List<String> keys, Duration timeout, Answers<Optional<Stored>> answers) {
        keys.forEach(key -> batches.send(key, timeout, answers, left -> get(key, left)));
    }

    private Written write(String key, Version expected, LeaseRecord record, Duration timeout) {
        String json = new String(RecordCodec.encode(record), UTF_8);
        String unique = "{\"write\":\"" + UUID.randomUUID() + "\"," + json.substring(1);
        return put(names.of(key), expected, unique, timeout).map(Written::as).orElse(Written.REFUSED);
    }

    /** Returns the new version, or empty if the object has another one than expected. */
    private Optional<Version> put(String object, Version expected, String content, Duration timeout) {
        PutObjectRequest.Builder put = PutObjectRequest.builder()
                .bucket(bucket)
                .key(object)
                .overrideConfiguration(limit -> limit.apiCallTimeout(timeout).addPlugin(ONCE));
        PutObjectRequest request = expected.equals(Version.ABSENT)
                ? put.ifNoneMatch("*").build()
                : put.ifMatch(expected.text()).build();
        try {
            return Optional.of(new Version(
                    s3.putObject(request, RequestBody.fromString(content)).eTag()));
        } catch (S3Exception e) {
            if (REFUSALS.contains(e.statusCode()) || e instanceof NoSuchKeyException) {
                return Optional.empty();
            }
            if (e.statusCode() < SERVER_ERROR) {
                throw new LeaseUnavailableException(
                        "S3 refuses to write " + bucket + "/" + object + ": " + e.getMessage(), e);
            }
            throw e;
        }
    }

    @Override
    public Iterable<String> keys(String prefix, Duration timeout) {
        return () -> {
            Iterator<ListObjectsV2Response> pages = s3.listObjectsV2Paginator(list -> list.bucket(bucket)
                            .prefix(names.folder())
                            .overrideConfiguration(limit -> limit.apiCallTimeout(timeout)))
                    .iterator();
            return new Pages<>(() -> onThread(
                    timeout,
                    () -> pages.hasNext()
                            ? Optional.of(names.keys(
                                    pages.next().contents().stream()
                                            .map(S3Object::key)
                                            .toList(),
                                    prefix))
                            : Optional.empty()));
        };
    }

    /** Waits for a request. An interrupt of the caller cannot end a read from a socket, so the request runs on a thread of its own. */
    private <T> T onThread(Duration timeout, Callable<T> request) throws Exception {
        Future<T> answer = threads.submit(request);
        try {
            return answer.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof Exception cause ? cause : e;
        } finally {
            answer.cancel(true);
        }
    }

    @Override
    public void close() {
        batches.close();
        threads.shutdownNow();
        s3.close();
    }
}
