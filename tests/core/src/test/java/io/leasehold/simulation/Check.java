package io.leasehold.simulation;

/** What a world can find. docs/testing.md explains each. */
enum Check {
    TWO_HOLDERS,
    FREED_EARLY,
    TOKENS,
    LOST_WRITE,
    RECORD,
    THROWN,

    LOSS,
    SHORT_WINDOW,
    MINIMUM_HOLD,
    IDLE,
    RECOVERY,
    OVERTAKEN,
    TIMEOUT,
    UNNOTICED,
    LEFTOVERS,
    ERROR,
    REVOCATION
}
