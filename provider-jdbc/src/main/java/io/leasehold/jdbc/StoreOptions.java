package io.leasehold.jdbc;

/**
 * Holds what the user has chosen for a store, and what its opening has found.
 *
 * @param believesClock whether the server's clock tells how old a record is
 * @param hasGracePeriod whether new locks wait after the server may have lost grants
 * @param scope see {@link Table#scope}; empty unless the database notifies
 * @param sharesSessions see {@link Pooler}
 * @param canCreate false for a driver of PostgreSQL that may not take several statements in one request
 * @param holdsUnicode see {@link Table#holdsUnicode}
 * @param readsUncommitted see {@link Database#readsUncommitted}
 * @param mostAlone how many requests may be under way before further ones join {@link RequestGroups}
 */
record StoreOptions(
        boolean believesClock,
        boolean hasGracePeriod,
        String scope,
        boolean sharesSessions,
        boolean canCreate,
        boolean holdsUnicode,
        boolean readsUncommitted,
        int mostAlone) {}
