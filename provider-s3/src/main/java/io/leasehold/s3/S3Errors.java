package io.leasehold.s3;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.spi.ApacheErrors;
import io.leasehold.spi.Causes;
import java.io.IOException;
import java.util.Set;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Says whether a request may be repeated after an error, and what the caller is told. */
final class S3Errors {

    private static final int FORBIDDEN = 403;

    /** S3 says so while it applies another write to the object. */
    private static final int CONFLICT = 409;

    private static final int SERVER_ERROR = 500;
    private static final int NOT_IMPLEMENTED = 501;
    private static final Set<Integer> TRANSIENT_STATUSES = Set.of(408, 500, 502, 503, 504);

    /** These refuse every request, until the credentials are renewed. */
    private static final Set<String> BAD_CREDENTIALS = Set.of(
            "ExpiredToken", "InvalidToken", "TokenRefreshRequired", "InvalidAccessKeyId", "SignatureDoesNotMatch");

    private S3Errors() {}

    /** Tells whether the server has turned a request away for now. Only then is a record written again. */
    static boolean isTurnedAway(Exception error) {
        return ApacheErrors.isConnectTimeout(error)
                || (ofSdk(error) instanceof S3Exception answer
                        && (answer.statusCode() == CONFLICT
                                || answer.isThrottlingException()
                                || answer.isClockSkewException())); // the SDK has corrected its time
    }

    /** Tells whether a request that does no harm if it arrives twice is worth another try. */
    static boolean isTransient(Exception error) {
        if (ofSdk(error) instanceof S3Exception answer) {
            return isTurnedAway(answer)
                    || TRANSIENT_STATUSES.contains(answer.statusCode())
                    || code(answer).equals("RequestTimeout");
        }
        return isTurnedAway(error) || (Causes.include(error, IOException.class) && !Causes.isUnreachable(error));
    }

    /** Tells whether a refusal shows what the server can do, or what the client may do. */
    static boolean isLasting(S3Exception answer) {
        return !isTransient(answer) && !BAD_CREDENTIALS.contains(code(answer));
    }

    /** The opening also waits for a server that restarts. */
    static boolean isTransientAtOpening(Exception error) {
        return isTransient(error) || Causes.isServerDown(error);
    }

    /** The error of the SDK that a refusal was made of, or else the error itself. */
    private static Exception ofSdk(Exception error) {
        return error instanceof LeaseUnavailableException && error.getCause() instanceof S3Exception answer
                ? answer
                : error;
    }

    static boolean isNotImplemented(S3Exception answer) {
        return answer.statusCode() == NOT_IMPLEMENTED;
    }

    /** Tells whether the object is missing, or has only a delete marker. */
    static boolean isMissing(S3Exception answer) {
        return code(answer).equals("NoSuchKey");
    }

    /** Returns what a failed write throws. After a status 5xx its outcome is unknown, so the error stays as it is. */
    static RuntimeException ofWrite(String object, S3Exception answer) {
        return answer.statusCode() < SERVER_ERROR
                ? refusal("write " + object, answer, "s3:PutObject and s3:GetObject")
                : answer;
    }

    /** As {@link #ofWrite}. */
    static RuntimeException ofDelete(String object, S3Exception answer) {
        return answer.statusCode() < SERVER_ERROR
                ? refusal("delete " + object, answer, "s3:DeleteObject and s3:GetObject")
                : answer;
    }

    static LeaseUnavailableException ofRead(String object, S3Exception answer) {
        return refusal(
                "read " + object,
                answer,
                "s3:GetObject, and s3:ListBucket for the bucket, without which S3 denies the read of a new key");
    }

    static LeaseUnavailableException ofList(String folder, S3Exception answer) {
        return refusal("list " + folder, answer, "s3:ListBucket for the bucket");
    }

    private static LeaseUnavailableException refusal(String request, S3Exception answer, String rights) {
        boolean isDenied = answer.statusCode() == FORBIDDEN && code(answer).equals("AccessDenied");
        return new LeaseUnavailableException(
                "S3 refuses to " + request + ": " + code(answer) + ": " + answer.getMessage()
                        + (isDenied ? "; needed: " + rights : ""),
                answer);
    }

    private static String code(S3Exception answer) {
        return answer.awsErrorDetails() == null || answer.awsErrorDetails().errorCode() == null
                ? "status " + answer.statusCode()
                : answer.awsErrorDetails().errorCode();
    }
}
