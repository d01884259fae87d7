package io.leasehold.internal;

import io.leasehold.Durations;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The cause of a {@link LeaseUnavailableException} that is no outage: the server answers, but may not know the key's holder yet. */
@NullMarked
public final class InGracePeriod extends Exception {

    private static final long serialVersionUID = 1;

    /** Causes may form a circle. */
    private static final int MAX_DEPTH = 10;

    private final String key;
    private final long generation;
    private final Duration left;

    private InGracePeriod(String key, long generation, Duration left) {
        super("a grace period with " + Durations.rounded(left) + " left", null, false, false);
        this.key = key;
        this.generation = generation;
        this.left = left;
    }

    /** {@return what an acquire throws that has found this record} */
    public static LeaseUnavailableException refusal(LeaseRecord found, Duration left) {
        return new InGracePeriod(found.key(), found.generation(), left).refusal();
    }

    private LeaseUnavailableException refusal() {
        return new LeaseUnavailableException(
                "the server has restarted or taken over, and may have lost the lease of '" + key
                        + "'. It grants the key after a grace period, which ends in " + Durations.rounded(left),
                this);
    }

    /** {@return the same refusal, so much later} */
    public LeaseUnavailableException refusalAfter(Duration time) {
        return new InGracePeriod(key, generation, Durations.max(Duration.ZERO, left.minus(time))).refusal();
    }

    /** {@return the grace period that has caused this error; empty for any other error} */
    public static Optional<InGracePeriod> causeOf(@Nullable Throwable error) {
        return Stream.iterate(error, Objects::nonNull, Throwable::getCause)
                .limit(MAX_DEPTH)
                .filter(InGracePeriod.class::isInstance)
                .map(InGracePeriod.class::cast)
                .findFirst();
    }

    public Duration left() {
        return left;
    }

    /** {@return a record with the generation that the key had at the refusal} */
    LeaseRecord found() {
        return new LeaseRecord.Builder(key).generation(generation).build();
    }
}
