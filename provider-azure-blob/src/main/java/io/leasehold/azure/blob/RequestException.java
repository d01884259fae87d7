package io.leasehold.azure.blob;

import io.leasehold.LeaseUnavailableException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/** A request has failed. If it is a write, it may have been applied. Neither the message nor a cause has a shared access signature. */
final class RequestException extends RuntimeException {

    private static final Pattern SIGNATURE = Pattern.compile("(?i)(sig(?:=|%3D))[^&\\s]+");

    /** Causes may form a circle. */
    private static final int DEEPEST_CAUSE = 32;

    private final Kind kind;

    /** Decides whether the request is sent again. */
    enum Kind {
        THROTTLED,
        PASSING,
        SERVER_DOWN,
        NO_CONTAINER,
        LASTING
    }

    RequestException(Kind kind, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    static RequestException unanswered(String what, RuntimeException error) {
        StringWriter trace = new StringWriter();
        error.printStackTrace(new PrintWriter(trace));
        boolean quotesSignature = SIGNATURE.matcher(trace.toString()).find();
        // the SDK's own words on a failed login do not say why it failed
        Throwable root = causes(error).reduce(error, (outer, inner) -> inner);
        String shown = error instanceof UncheckedIOException ? String.valueOf(error.getCause()) : root.toString();
        String reason = SIGNATURE.matcher(shown).replaceAll("$1***");
        return new RequestException(kindOf(error), "cannot " + what + ": " + reason, quotesSignature ? null : error);
    }

    private static Kind kindOf(Throwable error) {
        if (causes(error)
                .anyMatch(cause -> cause instanceof ConnectException || cause instanceof NoRouteToHostException)) {
            return Kind.SERVER_DOWN;
        } else if (causes(error)
                .anyMatch(cause -> cause instanceof UnknownHostException || cause instanceof SSLHandshakeException)) {
            return Kind.LASTING;
        }
        return causes(error).anyMatch(cause -> cause instanceof IOException || cause instanceof TimeoutException)
                ? Kind.PASSING
                : Kind.LASTING;
    }

    /** Tells whether a request that does no harm if it arrives twice is worth another try. */
    static boolean isPassing(Exception error) {
        return is(Kind.PASSING, error) || is(Kind.THROTTLED, error);
    }

    static boolean is(Kind kind, Exception error) {
        return causes(error).anyMatch(cause -> cause instanceof RequestException failed && failed.kind == kind);
    }

    private static Stream<Throwable> causes(Throwable error) {
        return Stream.iterate(error, Objects::nonNull, Throwable::getCause).limit(DEEPEST_CAUSE);
    }

    /** For a request that surely changed nothing. */
    LeaseUnavailableException asUnavailable() {
        return new LeaseUnavailableException(String.valueOf(getMessage()), this);
    }
}
