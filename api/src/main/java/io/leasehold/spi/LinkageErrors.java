package io.leasehold.spi;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.Internal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Turns a {@link LinkageError} into an error that nobody takes for an outage. A class that is missing, or that does not fit another one, stays so
 * until the application is built again. Drivers often hide such an error in one of their own, such as "unable to connect".
 *
 * <p>The result is an {@link IllegalArgumentException}, as for a provider that is missing from the class path. Its message names the libraries, their
 * versions and the remedy. No method uses the network.
 *
 * @hidden
 */
@Internal
public final class LinkageErrors {

    private static final String BEGINNING = "the libraries of this application do not work together: ";

    private LinkageErrors() {}

    /**
     * Opens a provider, and explains a failure that comes from the class path.
     *
     * @throws IllegalArgumentException if opening fails with a {@link LinkageError}, or with an error that has one among its causes
     */
    public static <T> T whileOpening(Supplier<T> opening) {
        try {
            return opening.get();
        } catch (LeaseUnavailableException e) {
            throwIfCauseOf(e);
            throw withMixedNetty(e);
        } catch (RuntimeException | Error e) {
            throwIfCauseOf(e);
            throw e;
        }
    }

    /** Netty only logs an error of its own threads, and closes the connection. That looks like a server that is down, which it may also be. */
    private static LeaseUnavailableException withMixedNetty(LeaseUnavailableException failure) {
        String message = String.valueOf(failure.getMessage());
        return Libraries.ofApplication()
                .mixedNetty(chain(failure))
                .filter(hint ->
                        !message.contains(hint) && chain(failure).stream().noneMatch(Causes::isUnreachable))
                .map(hint -> new LeaseUnavailableException(message + "; if the server is up: " + hint, failure))
                .orElse(failure);
    }

    /** {@return whether the failure is a LinkageError, or has one among its causes and suppressed errors} Such a request is not worth repeating. */
    public static boolean isCauseOf(Throwable failure) {
        return find(failure).isPresent();
    }

    /**
     * Explains a failure that comes from the class path, and returns if it does not.
     *
     * @throws IllegalArgumentException if {@link #isCauseOf} is true
     */
    public static void throwIfCauseOf(Throwable failure) {
        Optional<LinkageError> found = find(failure);
        if (found.isEmpty()) {
            return;
        }
        for (Throwable link : chain(failure)) {
            if (link instanceof IllegalArgumentException explained
                    && String.valueOf(explained.getMessage()).startsWith(BEGINNING)) {
                throw explained;
            }
        }
        LinkageError error = found.get();
        String what = error.getCause() == null || error.getCause() instanceof ClassNotFoundException
                ? error.toString()
                : error + " (" + error.getCause() + ")";
        throw new IllegalArgumentException(
                BEGINNING + what + ". " + Libraries.ofApplication().adviceOn(chain(error)), error);
    }

    private static Optional<LinkageError> find(Throwable failure) {
        return chain(failure).stream()
                .filter(LinkageError.class::isInstance)
                .map(LinkageError.class::cast)
                .findFirst();
    }

    /** A driver that has tried several servers suppresses their errors. Causes may form a circle. */
    private static List<Throwable> chain(Throwable failure) {
        Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        seen.add(failure);
        List<Throwable> all = new ArrayList<>(List.of(failure));
        for (int i = 0; i < all.size(); i++) {
            List<Throwable> next = new ArrayList<>(List.of(all.get(i).getSuppressed()));
            Optional.ofNullable(all.get(i).getCause()).ifPresent(cause -> next.add(0, cause));
            next.stream().filter(seen::add).forEach(all::add);
        }
        return all;
    }
}
