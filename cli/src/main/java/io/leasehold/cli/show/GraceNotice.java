package io.leasehold.cli.show;

import io.leasehold.Durations;
import io.leasehold.LeaseSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Tells people why new locks wait, and for how long. A grace period lasts for the caller's ttl, so it has an end for each ttl.
 *
 * @param began when the server may last have lost grants, by the clock of this host
 * @param longestTtl of the leases that were seen in this store, and at least the default ttl
 */
@NullMarked
public record GraceNotice(Instant began, Duration longestTtl) {

    public static final String CAUSE =
            "The server has restarted or taken over, and may have lost leases. Held leases go on.";

    /** When a caller with that ttl gets its key. */
    public record End(long ttlMillis, Instant at) {}

    boolean holdsUp(Duration ttl, Instant now) {
        return began.plus(ttl).isAfter(now);
    }

    /** The ends that are still to come, for the default ttl and for the longest one. */
    public List<End> endsAfter(Instant now) {
        return Stream.of(LeaseSpec.DEFAULT_TTL, longestTtl)
                .distinct()
                .filter(ttl -> holdsUp(ttl, now))
                .map(ttl -> new End(ttl.toMillis(), began.plus(ttl)))
                .toList();
    }

    String text(Instant now) {
        return endsAfter(now).stream()
                .map(end -> Durations.rounded(Duration.between(now, end.at())) + " more with a ttl of "
                        + Durations.text(Duration.ofMillis(end.ttlMillis())))
                .collect(Collectors.joining(", or ", "Grace period: " + CAUSE + " New locks wait ", "."));
    }
}
