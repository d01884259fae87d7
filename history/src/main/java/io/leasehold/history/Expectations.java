package io.leasehold.history;

import io.leasehold.Durations;
import io.leasehold.internal.Internal;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/**
 * What a run was to be. Start from {@link #none()} and add what the run must show.
 *
 * @param slack how far the clocks of two sources may differ. Without it, sources on one clock are compared exactly, and sources on
 *     different clocks not at all where times matter (H2, H3, H4, H6, H7)
 * @param ttl the longest ttl of the run. Without it, H8 demands no grant after a fault
 * @param minContended the minimum number of contended acquires
 * @param minTakeovers the minimum number of grants whose predecessor had not been released
 * @param minStaleRefused the minimum number of refusals by gates
 * @param maxUnknownPercent the maximum share of operations without a known outcome, from 0 to 100
 * @param counted violations of these checks are only counted and published: H3 where a provider does not promise exclusion
 * @hidden
 */
@Internal
public record Expectations(
        Optional<Duration> slack,
        Optional<Duration> ttl,
        int minContended,
        int minTakeovers,
        int minStaleRefused,
        int maxUnknownPercent,
        Set<Check> counted) {

    /** Demands nothing of the load, as for a history from production. */
    public static Expectations none() {
        return new Expectations(Optional.empty(), Optional.empty(), 0, 0, 0, 100, Set.of());
    }

    /** Sets {@link #slack()}, at least 0. */
    public Expectations slack(Duration bound) {
        if (bound.isNegative()) {
            throw new IllegalArgumentException("slack is " + Durations.text(bound) + "; the minimum is 0");
        }
        return new Expectations(
                Optional.of(bound), ttl, minContended, minTakeovers, minStaleRefused, maxUnknownPercent, counted);
    }

    /** Sets {@link #ttl()}, above 0. */
    public Expectations ttl(Duration longest) {
        if (longest.isNegative() || longest.isZero()) {
            throw new IllegalArgumentException("ttl is " + Durations.text(longest) + "; it must be above 0");
        }
        return new Expectations(
                slack, Optional.of(longest), minContended, minTakeovers, minStaleRefused, maxUnknownPercent, counted);
    }

    /** Demands a load: so many contended acquires, takeovers and refusals by gates. */
    public Expectations atLeast(int contended, int takeovers, int staleRefused) {
        return new Expectations(slack, ttl, contended, takeovers, staleRefused, maxUnknownPercent, counted);
    }

    /** Sets {@link #maxUnknownPercent()}. */
    public Expectations atMostUnknown(int percent) {
        return new Expectations(slack, ttl, minContended, minTakeovers, minStaleRefused, percent, counted);
    }

    /** Only counts the violations of a check. */
    public Expectations counting(Check check) {
        EnumSet<Check> more = EnumSet.of(check);
        more.addAll(counted);
        return new Expectations(slack, ttl, minContended, minTakeovers, minStaleRefused, maxUnknownPercent, more);
    }
}
