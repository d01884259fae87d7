package io.leasehold.tck.internal.harness;

/** Explains a failed test: names what a store or a provider has to do, and the mistake that most often breaks it. */
public enum Duty {
    ATOMIC_WRITE(
            "The server must compare and write in one step, also for a key without a record",
            "the store checks with one request, and writes with another one that has no condition"),
    ATOMIC_DELETE(
            "The server must compare and delete in one step, or a key can get two holders",
            "the store compares the version itself, and then deletes or writes without a condition"),
    OWN_VERSION(
            "A write must return the version that it has made",
            "the store reads the version back after the write, when another client may have written"),
    ATOMIC_READ("A record and its version must come from the same write", "the store gets them with two requests"),
    FRESH_READ(
            "A read must show every write that was answered before it began",
            "concurrent reads of a key share one request, or a cache or a replica answers"),
    FAILED_READ(
            "A read that gets no answer must throw",
            "an error is caught and taken for 'no record', or for the end of a list"),
    TRUE_REFUSAL(
            "A write may be reported as refused only if it was not applied",
            "the driver repeats writes, and the repetition meets the first one; or an error or a later read is taken for a refusal"),
    TRUE_UNAVAILABLE(
            "LeaseUnavailableException must mean that nothing changed",
            "it is also thrown for a reset, a timeout or an interrupt after the request was sent"),
    TRUE_SUCCESS(
            "A change that is reported as made must have been made",
            "an error is ignored, or the call does not wait for the server's answer"),
    NAMED_FAILURE(
            "A provider without an answer must throw LeaseUnavailableException or LeaseOutcomeUnknownException",
            "an exception of the driver is passed on as it is, or is taken for an answer"),
    TIMEOUT("Every call must end at its timeout", "the method does not pass the timeout to each of its requests"),
    INTERRUPT(
            "An interrupted call must throw InterruptedException, or leave its thread interrupted",
            "InterruptedException is caught or wrapped without Thread.currentThread().interrupt()"),
    RECONNECT(
            "Calls must work again after a connection has failed",
            "dead connections stay in the pool, or nothing connects again"),
    LASTING_WATCH(
            "A watch must go on until it is closed",
            "it ends with its connection, at the first failure to connect again, or with another watch of the key"),
    MISSED_WRITES(
            "A watch must fire after it has connected again, because it may have missed a write",
            "it ends with its connection, or subscribes again without firing"),
    ATOMIC_DECISION(
            "The server must check the holder and change the key in one step",
            "the provider checks with one request, and writes with another one that has no condition"),
    RECLAIM(
            "With Reclaim.OWN_HOLDER, a holder's own live lease, and no other, must be replaced by a new grant. Minimum holds rest on this",
            "acquire ignores AcquireRequest.reclaim, does not compare the holder, or keeps parts of the old lease"),
    SUCCESSOR(
            "A holder's release with a successor must reserve the key for that successor alone, for one ttl",
            "release ignores ReleaseRequest.successor, or acquire does not check whose the reservation is and when it ends"),
    TELLING_REFUSAL(
            "A refusal must carry the present record, from which waiters learn who holds the key, whether it lives, and when to ask again",
            "the provider fills in only a part of the record, or does not count heartbeats in it"),
    SHORTCUT(
            "A method that saves requests must decide as the requests that it replaces",
            "its own code lacks one of their conditions, or a part of their write"),
    REVOCATION(
            "A revoked lease must be lost, and must keep its key until its ttl has passed unless the order is urgent",
            "revoke only frees the key, or heartbeat and acquire ignore the revocation"),
    SHARED_HEARTBEAT(
            "A shared heartbeat must extend exactly the leases that still share it, and return those that somebody has changed",
            "it extends a session of the server, whatever has become of each lease");

    private final String demand;
    private final String likelyCause;

    Duty(String demand, String likelyCause) {
        this.demand = demand;
        this.likelyCause = likelyCause;
    }

    /** Fails the test unless the duty is kept. The text says what was seen. */
    public void require(boolean isKept, String seen) {
        if (!isKept) {
            throw new AssertionError(explain(seen));
        }
    }

    public String explain(String seen) {
        return seen + ". " + demand + ". Likely cause: " + likelyCause;
    }
}
