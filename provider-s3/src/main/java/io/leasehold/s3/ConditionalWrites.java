package io.leasehold.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.Durations;
import io.leasehold.UnsafeBackendException;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.spi.BlockingRequests;
import io.leasehold.recordstore.spi.Retries;
import io.leasehold.spi.Causes;
import io.leasehold.spi.Deadline;
import java.io.InputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.SdkPlugin;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.Abortable;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ServiceClientConfiguration;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.utils.Md5Utils;

/** Writes objects of one bucket under a condition, with the retries of the SDK switched off. Leases and manifests share it. */
final class ConditionalWrites {

    static final int PRECONDITION_FAILED = 412;

    /** The SDK counts in milliseconds, and refuses zero. */
    private static final Duration SHORTEST = Duration.ofMillis(1);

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

    /** They have no Object Lock, and refuse {@code Content-MD5}. */
    private static final Pattern DIRECTORY_BUCKET = Pattern.compile(".*--xa?-s3");

    /** Also for the application's client: no retries, and no checksum but MD5, because many servers know no other or take only one. */
    private static final SdkPlugin ONCE = client -> ((S3ServiceClientConfiguration.Builder) client)
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .overrideConfiguration(override ->
                    override.retryStrategy(AwsRetryStrategy.doNotRetry()).addExecutionInterceptor(CLOSE_IF_REFUSED));

    private final S3Client s3;
    private final String bucket;

    ConditionalWrites(S3Client s3, String bucket) {
        this.s3 = s3;
        this.bucket = bucket;
    }

    /**
     * Refuses a server that ignores a condition.
     *
     * @param object is written, and used for nothing else
     * @param harm what such a server would cause, for the message
     */
    void requireConditions(String object, String harm, BlockingRequests requests, Deadline deadline) throws Exception {
        // from now on the object is there
        boolean unused = isProbeApplied(object, "If-None-Match", Version.ABSENT, requests, deadline);
        if (isProbeApplied(object, "If-None-Match", Version.ABSENT, requests, deadline)) {
            throw ignored("If-None-Match", harm);
        }
        if (isProbeApplied(object, "If-Match", new Version("\"another\""), requests, deadline)) {
            throw ignored("If-Match", harm);
        }
    }

    /** The object is always empty, so it does no harm if a write of it arrives twice. */
    private boolean isProbeApplied(
            String object, String condition, Version expected, BlockingRequests requests, Deadline deadline)
            throws Exception {
        Predicate<RuntimeException> mayRepeat = error -> S3Errors.isPassing(error) || Causes.isServerDown(error);
        try {
            return requests.send(deadline.left(), () -> put(object, expected, "", mayRepeat, deadline.left()))
                    .isPresent();
        } catch (S3Exception e) {
            if (S3Errors.isNotImplemented(e)) {
                throw new UnsafeBackendException(
                        "the condition " + condition + " of writes to bucket '" + bucket + "'",
                        "a server that does not implement it: " + e.getMessage(),
                        "a server that keeps it");
            }
            throw e;
        }
    }

    private UnsafeBackendException ignored(String condition, String harm) {
        return new UnsafeBackendException(
                "the condition " + condition + " of writes to bucket '" + bucket + "'",
                "a server that ignores it, so " + harm,
                "a server that keeps it");
    }

    /** Writes a text. Returns the new version, or empty if the object has another one than expected. */
    Optional<Version> put(
            String object, Version expected, String content, Predicate<RuntimeException> mayRepeat, Duration timeout)
            throws InterruptedException {
        return put(object, expected, content.getBytes(UTF_8), RequestBody.fromString(content), mayRepeat, timeout);
    }

    /** Writes bytes, with the same result. */
    Optional<Version> put(
            String object, Version expected, byte[] content, Predicate<RuntimeException> mayRepeat, Duration timeout)
            throws InterruptedException {
        return put(object, expected, content, RequestBody.fromBytes(content), mayRepeat, timeout);
    }

    private Optional<Version> put(
            String object,
            Version expected,
            byte[] content,
            RequestBody body,
            Predicate<RuntimeException> mayRepeat,
            Duration timeout)
            throws InterruptedException {
        PutObjectRequest.Builder put = PutObjectRequest.builder().bucket(bucket).key(object);
        if (!DIRECTORY_BUCKET.matcher(bucket).matches()) {
            put.contentMD5(Md5Utils.md5AsBase64(content)); // Object Lock needs a checksum
        }
        if (expected.equals(Version.ABSENT)) {
            put.ifNoneMatch("*");
        } else {
            put.ifMatch(expected.text());
        }
        try {
            PutObjectResponse written = Retries.within(
                    timeout,
                    mayRepeat,
                    left -> s3.putObject(put.overrideConfiguration(once(left)).build(), body));
            return Optional.of(new Version(written.eTag()));
        } catch (S3Exception e) {
            if (e.statusCode() == PRECONDITION_FAILED || e instanceof NoSuchKeyException) {
                return Optional.empty();
            }
            throw S3Errors.ofWrite(bucket + "/" + object, e);
        }
    }

    /** Lets the SDK send a request of any kind once, and end it at the timeout. */
    static AwsRequestOverrideConfiguration once(Duration timeout) {
        return AwsRequestOverrideConfiguration.builder()
                .apiCallTimeout(Durations.max(timeout, SHORTEST))
                .addPlugin(ONCE)
                .build();
    }
}
