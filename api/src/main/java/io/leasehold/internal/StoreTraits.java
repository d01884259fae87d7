package io.leasehold.internal;

import io.leasehold.Capability;
import io.leasehold.ProviderTraits;
import org.jspecify.annotations.NullMarked;

/** What follows from the traits of a client. */
@NullMarked
public final class StoreTraits {

    private StoreTraits() {}

    /** False until the client is connected. It withdraws every capability until then. */
    public static boolean areKnown(ProviderTraits traits) {
        return traits.withdrawn().size() < Capability.values().length;
    }

    /** Whether the server's clock tells a new client how old a lease is, as on Redis and SQL by default. A store withdraws this capability for that. */
    public static boolean usesServerClock(ProviderTraits traits) {
        return areKnown(traits) && traits.withdrawn().containsKey(Capability.CLOCK_FREE_EXPIRY);
    }
}
