package io.leasehold;

import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What a provider declares of itself: the promises it keeps, those it withdrew and why, and the bounds that the TCK
 * tests.
 *
 * @param capabilities the promises kept by the live back end
 * @param withdrawn the promises that this provider could keep, but not on this back end, each with the reason
 * @param smallestTtl the shortest ttl accepted
 * @param largestTtl the longest ttl accepted
 * @param wakeUpBound the longest time from a release to the grant of a waiter while nothing fails
 * @param takeoverBound the longest time beyond the ttl until a waiter is granted after a holder's death
 * @param requestsPerTtlWaiting the most requests one waiter sends per ttl while nothing changes
 * @param pollInterval the shortest time between two requests of a waiter, while turns are short and the back end does not notify
 * @param callsPerRequest how many calls for different keys can share one request. The client admits so many for each of the provider's
 *     {@linkplain io.leasehold.spi.WriteLeaseProvider#maxConcurrentRequests requests}. The calls for one key get no more room from that
 */
public record ProviderTraits(
        Set<Capability> capabilities,
        Map<Capability, String> withdrawn,
        Duration smallestTtl,
        Duration largestTtl,
        WaitBound wakeUpBound,
        WaitBound takeoverBound,
        int requestsPerTtlWaiting,
        Duration pollInterval,
        int callsPerRequest) {

    /** The largest ttl any provider accepts: 24 days fit a signed 32-bit count of milliseconds. */
    public static final Duration LARGEST_TTL = Duration.ofDays(24);

    private static final Duration SECOND = Duration.ofSeconds(1);

    /**
     * Copies the collections.
     *
     * @throws IllegalArgumentException if {@code callsPerRequest} is below 1
     */
    public ProviderTraits {
        if (callsPerRequest < 1) {
            throw new IllegalArgumentException("callsPerRequest is " + callsPerRequest + "; the minimum is 1");
        }
        capabilities = Collections.unmodifiableSet(new TreeSet<>(capabilities));
        withdrawn = Collections.unmodifiableMap(new TreeMap<>(withdrawn));
    }

    /** Traits of a provider that sends each call's requests by themselves. */
    public ProviderTraits(
            Set<Capability> capabilities,
            Map<Capability, String> withdrawn,
            Duration smallestTtl,
            Duration largestTtl,
            WaitBound wakeUpBound,
            WaitBound takeoverBound,
            int requestsPerTtlWaiting,
            Duration pollInterval) {
        this(
                capabilities,
                withdrawn,
                smallestTtl,
                largestTtl,
                wakeUpBound,
                takeoverBound,
                requestsPerTtlWaiting,
                pollInterval,
                1);
    }

    /**
     * Traits with these promises, ttl from {@code smallestTtl} to {@link #LARGEST_TTL}, bounds of one second, two requests
     * per ttl and one poll per second. Change them with the {@code with…} methods.
     */
    public static ProviderTraits of(Duration smallestTtl, Capability... capabilities) {
        WaitBound second = WaitBound.of(SECOND);
        return new ProviderTraits(Set.of(capabilities), Map.of(), smallestTtl, LARGEST_TTL, second, second, 2, SECOND);
    }

    /** These traits with other bounds for waiters. */
    public ProviderTraits withWaiting(Duration wakeUp, Duration takeover, int requestsPerTtl) {
        return withWaiting(WaitBound.of(wakeUp), WaitBound.of(takeover), requestsPerTtl);
    }

    /** These traits with other bounds for waiters, which may grow with the ttl. */
    public ProviderTraits withWaiting(WaitBound wakeUp, WaitBound takeover, int requestsPerTtl) {
        return new ProviderTraits(
                capabilities,
                withdrawn,
                smallestTtl,
                largestTtl,
                wakeUp,
                takeover,
                requestsPerTtl,
                pollInterval,
                callsPerRequest);
    }

    /** These traits with another pause between the requests of a waiter. Choose a short one if a read costs little. */
    public ProviderTraits withPollInterval(Duration shortest) {
        return new ProviderTraits(
                capabilities,
                withdrawn,
                smallestTtl,
                largestTtl,
                wakeUpBound,
                takeoverBound,
                requestsPerTtlWaiting,
                shortest,
                callsPerRequest);
    }

    /** These traits for a provider that lets so many calls share a request, as with group commit. */
    public ProviderTraits withCallsPerRequest(int calls) {
        return new ProviderTraits(
                capabilities,
                withdrawn,
                smallestTtl,
                largestTtl,
                wakeUpBound,
                takeoverBound,
                requestsPerTtlWaiting,
                pollInterval,
                calls);
    }

    /**
     * These traits without one promise.
     *
     * @param reason the setting or version of the live back end that prevents it
     */
    public ProviderTraits withdraw(Capability capability, String reason) {
        Set<Capability> kept = new TreeSet<>(capabilities);
        kept.remove(capability);
        Map<Capability, String> lost = new TreeMap<>(withdrawn);
        lost.put(capability, reason);
        return new ProviderTraits(
                kept,
                lost,
                smallestTtl,
                largestTtl,
                wakeUpBound,
                takeoverBound,
                requestsPerTtlWaiting,
                pollInterval,
                callsPerRequest);
    }

    /** These traits with a promise that was withdrawn. */
    public ProviderTraits restore(Capability capability) {
        Set<Capability> kept = new TreeSet<>(capabilities);
        kept.add(capability);
        Map<Capability, String> lost = new TreeMap<>(withdrawn);
        lost.remove(capability);
        return new ProviderTraits(
                kept,
                lost,
                smallestTtl,
                largestTtl,
                wakeUpBound,
                takeoverBound,
                requestsPerTtlWaiting,
                pollInterval,
                callsPerRequest);
    }

    /**
     * How long a waiter may be kept waiting at most, while nothing fails. Where the back end notifies, it is a fixed
     * time; where waiters have to poll, they poll less often the longer the ttl is, and the bound grows with it.
     *
     * @param fixed the part that does not depend on the ttl, not negative
     * @param shareOfTtl the part that does, as a share of the holder's ttl, from 0 to 1
     */
    public record WaitBound(Duration fixed, double shareOfTtl) {

        /** Checks both parts. */
        public WaitBound {
            if (fixed.isNegative()) {
                throw new IllegalArgumentException("the fixed part is " + Durations.text(fixed) + "; the minimum is 0");
            }
            if (!(shareOfTtl >= 0 && shareOfTtl <= 1)) {
                throw new IllegalArgumentException("the share of the ttl is " + shareOfTtl + "; allowed is 0 to 1");
            }
        }

        /** A bound that does not depend on the ttl. */
        public static WaitBound of(Duration fixed) {
            return new WaitBound(fixed, 0);
        }

        /** The bound for a key whose holder has this ttl. */
        public Duration at(Duration ttl) {
            return fixed.plusNanos((long) (ttl.toNanos() * shareOfTtl));
        }

        @Override
        public String toString() {
            return shareOfTtl == 0 ? Durations.text(fixed) : Durations.text(fixed) + " + " + shareOfTtl + " x ttl";
        }
    }
}
