package io.leasehold.spi;

import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;

/** Finds what a driver has wrapped in errors of its own. */
public final class Causes {

    /** Causes may form a circle. */
    private static final int DEEPEST = 32;

    private Causes() {}

    /** {@return the error, then its cause, and so on} */
    public static Stream<Throwable> of(Throwable error) {
        return Stream.iterate(error, Objects::nonNull, Throwable::getCause).limit(DEEPEST);
    }

    /** {@return the error without the {@link CompletionException}s and {@link ExecutionException}s that futures have wrapped around it} */
    public static Throwable unwrapped(Throwable error) {
        return of(error)
                .filter(cause -> !(cause instanceof CompletionException || cause instanceof ExecutionException))
                .findFirst()
                .orElse(error);
    }

    /** {@return whether the error or one of its causes has that type} */
    public static boolean include(Throwable error, Class<? extends Throwable> type) {
        return of(error).anyMatch(type::isInstance);
    }

    /** {@return whether nobody takes connections, as while a server restarts} */
    public static boolean isServerDown(Throwable error) {
        return include(error, ConnectException.class) || include(error, NoRouteToHostException.class);
    }

    /** {@return whether no connection could be made, for whatever reason but a timeout} */
    public static boolean isUnreachable(Throwable error) {
        return isServerDown(error)
                || include(error, UnknownHostException.class)
                || include(error, SSLHandshakeException.class);
    }
}
