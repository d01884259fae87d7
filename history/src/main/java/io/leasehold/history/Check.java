package io.leasehold.history;

import io.leasehold.internal.Internal;

/**
 * The checks of a history. The ids never change meaning.
 *
 * @hidden
 */
@Internal
public enum Check {
    /** Lease ids and tokens are one to one: no token of a key has two lease ids. */
    H1,
    /** A grant that returned before another acquire of the key was called has the lower token. */
    H2,
    /** No two clients believe at the same time that they hold a key. */
    H3,
    /** The tokens that a gate accepts never decrease, each is of a grant, and each token that it refused was lower. */
    H4,
    /** A register holds acknowledged writes once, unknown ones at most once and refused ones never, in token order. */
    H5,
    /** No heartbeat is confirmed that was called after a newer grant had returned, or after the lease had ended. */
    H6,
    /** No grant has a term below one published before its call. The record's term never falls. */
    H7,
    /** After the last fault every key is granted again within 3 ttl, every wait ends, and nothing is left in the back end. */
    H8,
    /** The run tested the promises: contention, takeovers, proved faults, stale writes refused, few unknown outcomes. */
    H9
}
