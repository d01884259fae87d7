package io.leasehold.spi;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.internal.Internal;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * The attributes of the lease {@link io.leasehold.LeaseAdmin#CLEANUP}. They tell whether a cleanup of all keys is under way, and when one was finished.
 * So one client of many cleans up each day. Without them, each does. One more tells whether a record with a raised term was ever deleted.
 *
 * @hidden
 */
@Internal
public final class CleanupProgress {

    private static final Duration LONGEST_PAGE = Duration.ofMinutes(10);
    private static final Duration DAY = Duration.ofDays(1);

    private static final String RUNNING = "runningIdleMs";
    private static final String FINISHED_AT = "finishedAtMs";
    private static final String FINISHED = "finishedIdleMs";
    private static final String FORGOT_TERMS = "forgotTerms";

    private CleanupProgress() {}

    /**
     * Whether this is the record of the cleanup, and keys whose term was above 1 may have been forgotten. Then a client that does not know the
     * store's lowest term must not make a first grant, so the record gets a schema that it refuses.
     */
    public static boolean hasForgottenTerms(LeaseRecord record) {
        return record.key().equals(LeaseAdmin.CLEANUP) && record.attributes().containsKey(FORGOT_TERMS);
    }

    /** The same attributes, and the one for {@link #hasForgottenTerms}. */
    public static Map<String, String> withForgottenTerms(Map<String, String> progress) {
        Map<String, String> attributes = new HashMap<>(progress);
        attributes.put(FORGOT_TERMS, "true");
        return attributes;
    }

    /** The attributes for a cleanup of some keys only. They keep what the last record says of a finished one. */
    public static Map<String, String> kept(LeaseRecord last) {
        Map<String, String> attributes = new HashMap<>();
        for (String name : List.of(FINISHED_AT, FINISHED)) {
            number(last, name).ifPresent(value -> attributes.put(name, Long.toString(value)));
        }
        return attributes;
    }

    /** The attributes while all keys with that idle time are being forgotten. */
    public static Map<String, String> running(LeaseRecord last, Duration idle) {
        Map<String, String> attributes = kept(last);
        attributes.put(RUNNING, Long.toString(idle.toMillis()));
        return attributes;
    }

    /** The attributes when all keys with that idle time have been forgotten. */
    public static Map<String, String> finished(Duration idle, Instant now) {
        return Map.of(FINISHED_AT, Long.toString(now.toEpochMilli()), FINISHED, Long.toString(idle.toMillis()));
    }

    /** Whether no cleanup of all keys, with this idle time or a shorter one, is under way or was finished within the last day. */
    public static boolean isDue(LeaseRecord cleanup, Duration idle, Instant now) {
        Instant finishedAt = Instant.ofEpochMilli(number(cleanup, FINISHED_AT).orElse(0));
        boolean isRunning = covers(cleanup, RUNNING, idle) && isWithin(cleanup.acquiredAt(), LONGEST_PAGE, now);
        return !isRunning && !(covers(cleanup, FINISHED, idle) && isWithin(finishedAt, DAY, now));
    }

    private static boolean covers(LeaseRecord cleanup, String attribute, Duration idle) {
        OptionalLong millis = number(cleanup, attribute);
        return millis.isPresent() && Duration.ofMillis(millis.getAsLong()).compareTo(idle) <= 0;
    }

    /** Also of the future: a clock that is far ahead must not put the cleanup off. */
    private static boolean isWithin(Instant then, Duration span, Instant now) {
        return Duration.between(then, now).abs().compareTo(span) < 0;
    }

    private static OptionalLong number(LeaseRecord cleanup, String attribute) {
        String text = cleanup.attributes().getOrDefault(attribute, "");
        return text.matches("\\d{1,18}") ? OptionalLong.of(Long.parseLong(text)) : OptionalLong.empty();
    }
}
