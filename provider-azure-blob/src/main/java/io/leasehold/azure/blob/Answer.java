package io.leasehold.azure.blob;

import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpHeaders;
import java.util.Objects;
import java.util.Set;

/**
 * What Azure has answered, and what that means.
 *
 * @param what the request does, as in "read URL"
 */
@SuppressWarnings("ArrayRecordComponent") // it only carries the bytes, and is never compared
record Answer(String what, int status, HttpHeaders headers, byte[] body) {

    static final int UNAUTHORIZED = 401;
    static final int FORBIDDEN = 403;
    static final int RANGE_NOT_SATISFIABLE = 416;

    private static final int TOO_MANY_REQUESTS = 429;
    private static final Set<Integer> PASSING = Set.of(408, 500, 502, 503, 504);

    String header(String name) {
        return Objects.requireNonNullElse(headers.getValue(HttpHeaderName.fromString(name)), "");
    }

    /** Only the code tells a missing blob from a missing container, or from the 404 of a gateway. */
    String code() {
        return header("x-ms-error-code");
    }

    boolean isBlobMissing() {
        return code().equals("BlobNotFound");
    }

    boolean isOtherVersion() {
        return isBlobMissing() || code().equals("ConditionNotMet") || code().equals("BlobAlreadyExists");
    }

    /** Returns the ETag without its quotes, which some pipelines remove. */
    String version() {
        String version = requireSuccess().header("ETag").replace("\"", "");
        if (version.isEmpty() || version.startsWith("W/")) {
            throw new RequestException(
                    RequestException.Kind.LASTING,
                    "cannot " + what + ": the answer has no strong ETag; needed: an endpoint of Blob Storage",
                    null);
        }
        return version;
    }

    /** Never quotes the body, which may repeat the signature of the request. */
    Answer requireSuccess() {
        if (status / 100 == 2) {
            return this;
        }
        String id = header("x-ms-request-id");
        String message = "cannot " + what + ": Azure answers " + (status + " " + code()).strip()
                + (id.isEmpty() ? "" : " (request " + id + ")") + remedy();
        RequestException failure = new RequestException(kind(), message, null);
        throw status / 100 == 4 && !RequestException.isPassing(failure) ? failure.asUnavailable() : failure;
    }

    private RequestException.Kind kind() {
        if (status == TOO_MANY_REQUESTS || code().equals("ServerBusy") || code().equals("BlobModifiedWhileReading")) {
            return RequestException.Kind.THROTTLED;
        } else if (code().equals("ContainerNotFound")) {
            return RequestException.Kind.NO_CONTAINER;
        }
        return PASSING.contains(status) ? RequestException.Kind.PASSING : RequestException.Kind.LASTING;
    }

    private String remedy() {
        return switch (code()) {
            case "ContainerNotFound", "ContainerBeingDeleted" ->
                "; create the container. If it had leases before, also raise the term";
            case "LeaseIdMissing" ->
                "; another program holds a blob lease of Azure on it, which has to be released or broken";
            case "BlobArchived" -> "; rehydrate the blob, and exclude it from lifecycle rules";
            case "BlobImmutableDueToPolicy", "BlobImmutableDueToLegalHold" ->
                "; needed: a container without immutability";
            case "InvalidBlobType" -> "; another program keeps an append blob or a page blob under this name";
            case "SnapshotsPresent" -> "; delete the snapshots of the blob";
            case "KeyBasedAuthenticationNotPermitted" -> "; the account allows no keys, so use an identity";
            case "AuthorizationPermissionMismatch" ->
                "; needed: the role Storage Blob Data Contributor, or a SAS with the permissions rwdl";
            default ->
                status == UNAUTHORIZED || status == FORBIDDEN
                        ? "; check the credentials and their expiry, the clock of this host, and the firewall of the account"
                        : "";
        };
    }
}
