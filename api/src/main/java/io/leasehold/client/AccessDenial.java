package io.leasehold.client;

import io.leasehold.spi.Causes;
import java.util.regex.Pattern;

/** Tells a missing permission or a refused login from an outage, by the words of the servers. It only chooses the text of a log line. */
final class AccessDenial {

    private static final Pattern WORDS =
            Pattern.compile("(?i:(permission|access|command) denied|not authorized|is forbidden|authentication failed)"
                    + "|\\b(NOPERM|WRONGPASS|NOAUTH|NoAuth|AccessDenied|PERMISSION_DENIED|UNAUTHENTICATED|Unauthorized"
                    + "|AuthenticationFailed|AuthorizationFailure|AuthorizationPermissionMismatch"
                    + "|AccessDeniedException|ExpiredToken|ExpiredTokenException|InvalidAccessKeyId|InvalidSignatureException"
                    + "|MissingAuthenticationTokenException|SignatureDoesNotMatch|UnrecognizedClientException)\\b");

    private AccessDenial() {}

    static boolean isCauseOf(Throwable error) {
        return Causes.of(error)
                .anyMatch(cause ->
                        WORDS.matcher(String.valueOf(cause.getMessage())).find());
    }
}
