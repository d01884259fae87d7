package io.leasehold.kubernetes;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.json.Json;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Locale;

/**
 * Tells what an answer of the API server means.
 *
 * @param json a string if the body is no JSON
 * @param retryAfter how long the server wants a throttled client to wait
 */
record Answer(int status, Json json, Duration retryAfter) {

    private static final int TOO_MANY_REQUESTS = 429;
    private static final int QUOTED_CHARACTERS = 200;

    static Answer of(HttpResponse.ResponseInfo response, String body) {
        long seconds = response.headers()
                .firstValue("Retry-After")
                .filter(text -> text.matches("[0-9]{1,6}"))
                .map(Long::parseLong)
                .orElse(1L);
        return new Answer(response.statusCode(), parse(body), Duration.ofSeconds(Math.max(1, seconds)));
    }

    private static Json parse(String body) {
        try {
            return Json.parse(body);
        } catch (IOException e) {
            return new Json(body.strip());
        }
    }

    boolean isThrottled() {
        return status == TOO_MANY_REQUESTS;
    }

    boolean isForbidden() {
        return status == HttpURLConnection.HTTP_FORBIDDEN;
    }

    /** Whether the server may accept the request later, although nobody changes credentials or rights. */
    boolean mayPass() {
        return isThrottled() || status >= HttpURLConnection.HTTP_INTERNAL_ERROR;
    }

    /** Whether the Lease is missing, exists already or has another version. The same codes can also mean a missing namespace, or a busy quota. */
    boolean isRefusalOfLease() {
        return (status == HttpURLConnection.HTTP_NOT_FOUND || status == HttpURLConnection.HTTP_CONFLICT)
                && json.path("details", "kind")
                        .asText()
                        .toLowerCase(Locale.ROOT)
                        .matches("leases?");
    }

    /**
     * Gives the object of a success.
     *
     * @param what the request was to do, as in "patch the Lease 'job'"
     * @throws LeaseUnavailableException if the server has refused the request, and so changed nothing
     * @throws IOException if the request may have been applied
     */
    Json require(String what) throws IOException {
        if (status / 100 == 2 && json.has("kind")) {
            return json;
        }
        String failure = "the API server did not " + what + ": HTTP " + status + ", " + reason();
        if (status / 100 == 4 && status != HttpURLConnection.HTTP_CLIENT_TIMEOUT) {
            throw new LeaseUnavailableException(failure);
        }
        throw new IOException(failure);
    }

    private String reason() {
        if (status == HttpURLConnection.HTTP_UNAUTHORIZED) {
            return "Unauthorized; the token or the client certificate is missing, wrong or expired";
        }
        if (json.path("kind").asText().equals("Status")) {
            return json.path("message").asText();
        }
        String body = (json.isTextual() ? json.asText() : json.toString()).replaceAll("\\s+", " ");
        return "'" + body.substring(0, Math.min(body.length(), QUOTED_CHARACTERS)) + "'";
    }
}
