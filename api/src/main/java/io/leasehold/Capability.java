package io.leasehold;

/**
 * A guarantee that not every store can give. A provider declares its capabilities, and withdraws one while the version
 * or the settings of the connected server break it. {@link LeaseClient#traits()} shows the result. With
 * {@link LeaseClient.Builder#require}, a client refuses to open without a capability.
 */
public enum Capability {
    /** Records, and with them the order of tokens, survive the end of any process: a holder, a client, the server. */
    SURVIVES_RESTART,
    /** An acknowledged grant survives the loss of power. */
    SURVIVES_POWER_LOSS,
    /** Tokens go on growing when one node of the store is lost. That does not mean that each lease survives. */
    SURVIVES_FAILOVER,
    /** The store notifies waiters of a release. Without this, they poll. */
    PUSH_WATCH,
    /** Waiters of all clients are granted in the order in which they came. */
    FAIR_QUEUE,
    /** No step of any wall clock, the server's included, can let two clients hold one key. */
    CLOCK_FREE_EXPIRY,
    /** A key whose holder's process is provably gone is granted at once, without waiting for the ttl to pass. */
    INSTANT_TAKEOVER,
    /**
     * The records of unused keys can be deleted. If such a key is used again, its tokens are still higher than before.
     */
    FORGETS_KEYS,
    /** Many heartbeats cost the back end about as much as one, see {@link io.leasehold.spi.WriteLeaseProvider.SharedHeartbeat}. */
    BATCHED_HEARTBEATS
}
