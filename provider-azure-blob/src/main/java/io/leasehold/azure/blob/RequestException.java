package io.leasehold.azure.blob;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.Causes;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A request has failed. If it is a write, it may have been applied. Neither the message nor a cause has a shared access signature. */
final class RequestException extends RuntimeException {

    private static final Pattern SIGNATURE = Pattern.compile("(?i)(sig(?:=|%3D))[^&\\s]+");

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
        Throwable root = Causes.of(error).reduce(error, (outer, inner) -> inner);
        String shown = error instanceof UncheckedIOException ? String.valueOf(error.getCause()) : root.toString();
        String reason = SIGNATURE.matcher(shown).replaceAll("$1***");
        return new RequestException(kindOf(error), "cannot " + what + ": " + reason, quotesSignature ? null : error);
    }

    private static Kind kindOf(Throwable error) {
        if (Causes.isServerDown(error)) {
            return Kind.SERVER_DOWN;
        } else if (Causes.isUnreachable(error)) {
            return Kind.LASTING;
        }
        return Causes.include(error, IOException.class) || Causes.include(error, TimeoutException.class)
                ? Kind.PASSING
                : Kind.LASTING;
    }

    /** Tells whether a request that does no harm if it arrives twice is worth another try. */
    static boolean isPassing(Exception error) {
        return is(Kind.PASSING, error) || is(Kind.THROTTLED, error);
    }

    static boolean is(Kind kind, Exception error) {
        return Causes.of(error).anyMatch(cause -> cause instanceof RequestException failed && failed.kind == kind);
    }

    /** For a request that surely changed nothing. */
    LeaseUnavailableException asUnavailable() {
        return new LeaseUnavailableException(String.valueOf(getMessage()), this);
    }
}
