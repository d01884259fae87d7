package io.leasehold;

import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.Collections;
import java.util.Set;

/** Marks the events of attempts for short-lived keys. A further component of that record would break the record patterns of applications. */
final class ShortLivedAttempts {

    /** Compares events by identity. */
    static final Set<LeaseEvent.AttemptSent> EVENTS = Collections.newSetFromMap(Caffeine.newBuilder()
            .weakKeys()
            .executor(Runnable::run)
            .<LeaseEvent.AttemptSent, Boolean>build()
            .asMap());

    private ShortLivedAttempts() {}
}
