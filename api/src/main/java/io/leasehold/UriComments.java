package io.leasehold;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/** Finds the {@code # comment} that people type behind a URI. Properties files and environment files pass it on. */
final class UriComments {

    private static final Pattern BEHIND_QUOTE_OR_HOST =
            Pattern.compile("(\"[^\"]*\"|'[^']*'|[a-z][a-z0-9+.-]*://(?:[^/?\\s]*@)?[^/?@\\s]+(?!.*@))\\h+#.*");

    /** In the path or in a setting that names the store, and never in a password. */
    private static final Pattern IN_NAME = Pattern.compile(
            "(?:^[^?;]*?|[?&](?:namespace|prefix|collection|table)=[^&]*?)(?:\\h|(?=#\\h))(#[^?&;@]*)(?![^?]*@)");

    private UriComments() {}

    /** Removes a comment that cannot be a part of the URI. */
    static String withoutPlainComment(String uri) {
        Matcher parts = BEHIND_QUOTE_OR_HOST.matcher(uri);
        return parts.matches() ? parts.group(1) : uri;
    }

    static Optional<String> inName(String uri) {
        return IN_NAME.matcher(uri).results().map(found -> found.group(1)).findFirst();
    }

    static void check(String comment, boolean isInUse) {
        if (!isInUse) {
            throw new IllegalArgumentException(
                    "the URI has '" + Secrets.excerpt(comment)
                            + "', which would become a part of the name of a new store. Put a comment on a line of its own, or write # as %23 if it belongs to the name");
        }
        LoggerFactory.getLogger(LeaseClient.class)
                .warn(
                        "'{}' in the URI is no comment, but a part of the name of this store; write # as %23 to confirm that",
                        comment);
    }
}
