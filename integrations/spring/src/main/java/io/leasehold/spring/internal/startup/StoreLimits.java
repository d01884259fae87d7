package io.leasehold.spring.internal.startup;

import io.leasehold.Durations;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderTraits;
import io.leasehold.internal.StoreTraits;
import io.leasehold.internal.lockservice.NotOffered;
import io.leasehold.spring.LeaseSetupException;
import io.leasehold.spring.internal.method.LeasedMethod;
import java.time.Duration;

/** Compares a spec with what the store accepts, before the first call would. Sends nothing. */
public final class StoreLimits {

    /** The lowest minimum of the bundled stores. It stands in while the client is not connected. */
    private static final Duration FALLBACK_MIN_TTL = Duration.ofMillis(50);

    private StoreLimits() {}

    /** Throws if the annotations of the method ask for more than a lock service offers. */
    static void requireOffered(LeaseClient client, LeasedMethod method, String user) {
        if (ApplicationTests.isMock(client) || !client.isLockService()) {
            return;
        } else if (method.hasCron()) {
            throw notOffered("cron jobs", user);
        } else if (method.hasPermits()) {
            throw notOffered("permits", user);
        }
        requirePlainLock(method.spec(LeaseSpec.of("any")), user);
    }

    private static void requirePlainLock(LeaseSpec spec, String user) {
        NotOffered.optionOf(spec).ifPresent(option -> {
            throw notOffered(option, user);
        });
    }

    private static LeaseSetupException notOffered(String feature, String user) {
        return new LeaseSetupException(
                user + " cannot run: " + NotOffered.error(feature).getMessage(),
                "Do without it, or choose a store that keeps records, as all bundled ones do.");
    }

    /** Throws if the store would refuse each acquire of this user of a lease. */
    public static void require(LeaseClient client, LeaseSpec spec, String user) {
        ProviderTraits traits = ApplicationTests.isMock(client) ? null : client.traits();
        if (traits == null) { // also the answer of a stub
            return;
        }
        if (client.isLockService()) {
            requirePlainLock(spec, user);
        }
        boolean isConnected = StoreTraits.areKnown(traits);
        Duration minimum = isConnected ? traits.smallestTtl() : FALLBACK_MIN_TTL;
        if (spec.ttl().compareTo(minimum) < 0) {
            throw new LeaseSetupException(
                    "the ttl of " + user + " is " + Durations.text(spec.ttl()) + "; the store's minimum is "
                            + (isConnected ? "" : "at least ") + Durations.text(minimum),
                    "Raise it where it is set: in the annotation, in leasehold.leases.KEY.ttl or in leasehold.ttl."
                            + " A bare number means milliseconds, so write the unit, as in 30s.");
        }
        Duration longest = Durations.max(spec.ttl(), spec.minimumHold());
        if (isConnected && longest.compareTo(traits.largestTtl()) > 0) {
            throw new LeaseSetupException(
                    "the ttl or the minimum hold of " + user + " is " + Durations.text(longest)
                            + "; the store's maximum is " + Durations.text(traits.largestTtl()),
                    "Lower it. For a job that runs more rarely, use a cron expression.");
        }
    }
}
