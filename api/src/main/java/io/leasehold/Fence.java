package io.leasehold;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/**
 * What a holder passes to the resource with each write, also across a network: the key, the fencing token and the lease
 * id. A gate accepts a fence whose token is above the highest one that it has seen, or equal to it with the same lease
 * id.
 *
 * @param token the grant's token
 * @param leaseId the grant's lease id; distinguishes two grants if a store has lost data and repeats a token
 */
public record Fence(String key, FencingToken token, LeaseId leaseId) {

    private static final int PARTS = 3;

    /**
     * Checks the key.
     *
     * @throws IllegalArgumentException as {@link LeaseSpec#requireKey} says
     */
    public Fence {
        key = LeaseSpec.requireKey(key);
    }

    /**
     * The text form for headers and environment variables: {@code TOKEN:LEASE-ID:KEY} in printable ASCII without
     * spaces.
     */
    public String text() {
        return token.text() + ":" + leaseId + ":" + encoded(key);
    }

    /**
     * Reads {@link #text()}. In the token, the zeros in front may be left out.
     *
     * @throws IllegalArgumentException if the text is anything else
     */
    public static Fence parse(String text) {
        String[] parts = text.split(":", PARTS);
        if (parts.length != PARTS) {
            throw new IllegalArgumentException(
                    "fence '" + Secrets.excerpt(text) + "' is not of the form TOKEN:LEASE-ID:KEY");
        }
        return new Fence(decoded(parts[2]), FencingToken.parse(parts[0]), LeaseId.parse(parts[1]));
    }

    private static String decoded(String encoded) {
        String key = URLDecoder.decode(encoded, StandardCharsets.UTF_8);
        if (!encoded(key).equals(encoded)) {
            throw new IllegalArgumentException(
                    "the key '" + Secrets.excerpt(encoded) + "' of a fence is not percent-encoded UTF-8");
        }
        return key;
    }

    private static String encoded(String key) {
        return URLEncoder.encode(key, StandardCharsets.UTF_8).replace("+", "%20");
    }

    @Override
    public String toString() {
        return key + "@" + token + "/" + leaseId;
    }
}
