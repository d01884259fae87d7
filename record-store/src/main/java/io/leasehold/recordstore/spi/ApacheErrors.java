package io.leasehold.recordstore.spi;

import io.leasehold.internal.Internal;
import io.leasehold.spi.Causes;
import org.jspecify.annotations.NullMarked;

/**
 * Recognises the errors of Apache HttpClient 5 by the ends of their names. An application's client of the AWS SDK may use the original library, or the
 * relocated copy of any of our providers.
 *
 * @hidden
 */
@Internal
@NullMarked
public final class ApacheErrors {

    private ApacheErrors() {}

    /** {@return whether the connect has timed out, so that nothing was sent} */
    public static boolean isConnectTimeout(Throwable error) {
        return include(error, ".client5.http.ConnectTimeoutException");
    }

    /** {@return whether the server has closed the connection without an answer} */
    public static boolean isNoResponse(Throwable error) {
        return include(error, ".core5.http.NoHttpResponseException");
    }

    private static boolean include(Throwable error, String endOfName) {
        return Causes.of(error).anyMatch(cause -> cause.getClass().getName().endsWith(endOfName));
    }
}
