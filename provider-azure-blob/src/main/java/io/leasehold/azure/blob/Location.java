package io.leasehold.azure.blob;

import io.leasehold.ProviderSettings;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * What a URI says before its settings. No error quotes a malformed part, which may be a pasted secret.
 *
 * @param host the name of an account, the host of its endpoint, or empty
 * @param path within the container, without a slash at its beginning
 */
record Location(String host, String container, String path) {

    static final String SCHEME = "azure-blob";

    /** Of the name of a blob, in characters. */
    static final int MAX_NAME_LENGTH = 1024;

    static Location of(ProviderSettings settings) {
        String host = String.join(",", settings.hosts()).toLowerCase(Locale.ROOT);
        if (!settings.scheme().equals(SCHEME)
                || settings.userInfo().isPresent()
                || !host.matches("|[a-z0-9-]{3,34}(\\.[a-z][a-z0-9.-]*)?")) {
            throw new IllegalArgumentException(
                    "the URI is not of the form azure-blob://account/container/path."
                            + " Credentials belong into a file or the environment, and an emulator's address into the setting 'endpoint'");
        }
        String[] parts = settings.path().replaceFirst("^/", "").split("/", 2);
        if (!parts[0].matches("(?=.{3,63}$)[a-z0-9]+(-[a-z0-9]+)*")) {
            throw new IllegalArgumentException("the URI names no container; needed: azure-blob://account/container,"
                    + " where the container has 3 to 63 lower-case letters, digits and single hyphens");
        }
        return new Location(host, parts[0], parts.length == 1 ? "" : parts[1]);
    }

    /** Refuses a path that Azure or an HTTP client would read as another one. */
    static String requirePath(String what, String path, int maxLength) {
        if (path.length() > maxLength) {
            throw new IllegalArgumentException(
                    what + " has " + path.length() + " characters; the maximum is " + maxLength);
        }
        if (!Stream.of(path.split("/", -1)).allMatch(part -> part.matches("[^\\\\\\p{Cc}]+(?<!\\.)"))) {
            throw new IllegalArgumentException(what + " is no path of a blob; needed: names between single slashes,"
                    + " without backslashes and control characters, and without a dot at their end");
        }
        return path;
    }

    /** Empty if the URI leaves it to a connection string or a client. */
    String account() {
        return host.replaceFirst("\\..*", "");
    }

    /** Refuses credentials for another account: clients with one URI would keep their leases in two places. */
    void requireAccount(String other, String source) {
        if (!host.isEmpty() && !other.isEmpty() && !account().equals(other)) {
            throw new IllegalArgumentException(
                    "the URI names the account '" + account() + "', but " + source + " is for '" + other + "'");
        }
    }
}
