package io.leasehold.simulation;

import java.util.Set;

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
    REVOCATION;

    /** What also holds beside clients of 1a1d4582. They free a lost lease while its work may still run. */
    static final Set<Check> SAFETY = Set.of(TWO_HOLDERS, TOKENS, LOST_WRITE, RECORD, THROWN);
}
