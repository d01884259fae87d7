package io.leasehold.internal;

import java.util.Optional;

/** A provider reads the store's lowest term for each first grant. Its admin tells it here, so that the client notices a loss without a request. */
public interface CachedLowestTerm {

    /** {@return the term that the provider has read last; empty if it remembers none} Does not block. */
    Optional<Long> cachedLowestTerm();
}
