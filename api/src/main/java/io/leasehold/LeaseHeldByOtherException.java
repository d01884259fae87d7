package io.leasehold;

import io.leasehold.internal.Internal;
import java.time.Duration;
import java.util.Optional;

/**
 * The caller's timeout ended while somebody else held the key. Nothing was granted, and nothing is left behind. Skip
 * the work, or try again later: {@link #retryAfter()} says when the lease ends if its holder neither extends nor
 * releases it.
 */
public final class LeaseHeldByOtherException extends LeaseException {

    private static final long serialVersionUID = 1L;

    private final transient LeaseRecord record;
    private final Duration retryAfter;

    /**
     * Names the holder, the token and the remaining time.
     *
     * @param retryAfter how long the refusal holds at least while the holder sends no further heartbeat
     */
    public LeaseHeldByOtherException(LeaseRecord record, Duration retryAfter) {
        this(describe(record, retryAfter), record, retryAfter);
    }

    private LeaseHeldByOtherException(String message, LeaseRecord record, Duration retryAfter) {
        super(message);
        this.record = record;
        this.retryAfter = retryAfter;
    }

    /**
     * Returns the same refusal, with a further sentence in its message. Not for applications.
     *
     * @hidden
     */
    @Internal
    public LeaseHeldByOtherException withAdvice(String advice) {
        return new LeaseHeldByOtherException(getMessage() + ". " + advice, record, retryAfter);
    }

    private static String describe(LeaseRecord record, Duration retryAfter) {
        if (!record.namesLease() && record.reservedFor().isEmpty()) {
            return "'%s' was not granted, although nobody held it when it was last looked at".formatted(record.key());
        }
        if (!record.namesLease()) {
            return "'%s' is reserved for %s for another %s"
                    .formatted(record.key(), name(record.reservedFor()), Durations.rounded(retryAfter));
        }
        if (record.generation() == 0 && record.holder().isEmpty()) {
            return "'%s' is held by somebody else; this provider does not tell by whom".formatted(record.key());
        }
        if (record.beat() == 0 && record.attributes().containsKey(LeaseSpec.MINIMUM_HOLD)) {
            return "'%s' is held by the minimum hold of %s for another %s; that work has finished"
                    .formatted(record.key(), name(record.holder()), Durations.rounded(retryAfter));
        }
        return "'%s' is held by %s with token %s since %s, for another %s unless it is extended"
                .formatted(
                        record.key(),
                        name(record.holder()),
                        record.token().map(FencingToken::toString).orElse("none"),
                        record.acquiredAt(),
                        Durations.rounded(retryAfter));
    }

    private static String name(Optional<HolderId> holder) {
        return holder.map(HolderId::text).orElse("nobody");
    }

    /**
     * The record as it was when the last try was refused: who holds the key, with which token. A {@linkplain LeaseClient#isLockService lock service} tells
     * neither, so its record has only the key.
     */
    public LeaseRecord record() {
        return record;
    }

    /** The time until the current grant ends if no further heartbeat comes. On a lock service, it is only a suggestion. */
    public Duration retryAfter() {
        return retryAfter;
    }
}
