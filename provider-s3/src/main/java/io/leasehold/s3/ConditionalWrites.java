package io.leasehold.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.spi.RequestRunner;
import io.leasehold.spi.Deadline;
import java.io.InputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.SdkPlugin;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.exception.SdkClientException;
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

    private static final int BAD_REQUEST = 400;

    /** They have no Object Lock, refuse {@code Content-MD5}, and list only whole folders. */
    static final Pattern DIRECTORY_BUCKET = Pattern.compile(".*--xa?-s3");

    /** The ETag of an empty object, unless the bucket encrypts with a KMS key. */
    private static final String MD5_OF_NOTHING = "d41d8cd98f00b204e9800998ecf8427e";

    /** Also for the application's client: no retries, and no checksum but MD5, because many servers know no other or take only one. */
    private static final SdkPlugin ONCE = client -> ((S3ServiceClientConfiguration.Builder) client)
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .overrideConfiguration(override ->
                    override.retryStrategy(AwsRetryStrategy.doNotRetry()).addExecutionInterceptor(CLOSE_IF_REFUSED));

    private final String bucket;

    ConditionalWrites(String bucket) {
        this.bucket = bucket;
    }

    /**
     * Refuses a server that ignores a condition, or that takes no ETag in the form in which it gives it.
     *
     * @param object is written, and used for nothing else
     * @param harm what such a server would cause, for the message
     */
    void requireConditions(String object, String harm, RequestRunner<S3Client> requests, Deadline deadline)
            throws Exception {
        boolean wasCreated = isProbeApplied(object, "If-None-Match", Version.ABSENT, requests, deadline);
        if (wasCreated && isProbeApplied(object, "If-None-Match", Version.ABSENT, requests, deadline)) {
            throw ignored("If-None-Match", harm);
        }
        if (isProbeApplied(object, "If-Match", new Version("\"another\""), requests, deadline)) {
            throw ignored("If-Match", harm);
        }
        if (!isProbeApplied(object, "If-Match", new Version('"' + MD5_OF_NOTHING + '"'), requests, deadline)
                && isAppliedWithoutQuotes(object, requests, deadline)) {
            throw new UnsafeBackendException(
                    "the condition If-Match of writes to bucket '" + bucket + "'",
                    "a server that takes an ETag only without its quotes, as Ceph 16 does. Nobody has tested concurrent writers there",
                    "a server that takes the ETag that it gives");
        }
    }

    /** A server may well call that form malformed. */
    private boolean isAppliedWithoutQuotes(String object, RequestRunner<S3Client> requests, Deadline deadline)
            throws Exception {
        try {
            return isProbeApplied(object, "If-Match", new Version(MD5_OF_NOTHING), requests, deadline);
        } catch (LeaseUnavailableException e) {
            if (e.getCause() instanceof S3Exception answer && answer.statusCode() == BAD_REQUEST) {
                return false;
            }
            throw e;
        }
    }

    /** The object is always empty, so it does no harm if a write of it arrives twice. */
    private boolean isProbeApplied(
            String object, String condition, Version expected, RequestRunner<S3Client> requests, Deadline deadline)
            throws Exception {
        try {
            return requests.send(
                            deadline.left(),
                            S3Errors::isTransientAtOpening,
                            (s3, left) -> put(s3, object, expected, "", left))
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
    Optional<Version> put(S3Client s3, String object, Version expected, String content, Duration timeout) {
        return put(s3, object, expected, content.getBytes(UTF_8), RequestBody.fromString(content), timeout);
    }

    /** Writes bytes, with the same result. */
    Optional<Version> put(S3Client s3, String object, Version expected, byte[] content, Duration timeout) {
        return put(s3, object, expected, content, RequestBody.fromBytes(content), timeout);
    }

    private Optional<Version> put(
            S3Client s3, String object, Version expected, byte[] content, RequestBody body, Duration timeout) {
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
            PutObjectResponse written =
                    s3.putObject(put.overrideConfiguration(once(timeout)).build(), body);
            if (written.eTag() == null || written.eTag().isEmpty()) { // the SDK takes any status 200 for a success
                throw SdkClientException.create("the answer to the write of " + bucket + "/" + object
                        + " has no ETag, so it may be an error or come from a proxy");
            }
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
                .apiCallTimeout(timeout)
                .addPlugin(ONCE)
                .build();
    }
}
