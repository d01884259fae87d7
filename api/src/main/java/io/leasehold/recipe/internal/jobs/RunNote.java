package io.leasehold.recipe.internal.jobs;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.recipe.ScheduledJob;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;

/**
 * What the record of a {@link ScheduledJob} said about the last run.
 *
 * @param generation 0 if the key had no record
 * @param readAt by the monotonic clock, before the read was sent
 */
public record RunNote(Map<String, String> attributes, long generation, long readAt) {

    /** The attribute that names the call which wrote the note: its time in milliseconds, a space, and a random number. */
    public static final String CALL = "leasehold.call";

    /** A failover makes the generation jump. A larger gap than this therefore does not prove that another instance ran the job. */
    private static final int MOST_GRANTS = 64;

    public static RunNote read(LeaseClient client, String key) throws InterruptedException {
        long now = client.clock().nanoTime();
        LeaseRecord record = client.inspect(key).orElseGet(() -> LeaseRecord.neverUsed(key));
        return new RunNote(record.attributes(), record.generation(), now);
    }

    /**
     * Whether another instance may have done the run between this read and a grant. The grant has replaced the note, but its token counts those
     * before it. A key without a record tells nothing, because it can begin at any generation.
     */
    public boolean wasOvertakenBefore(Lease grant, long now) {

        boolean outlastedHold = Duration.ofNanos(now - readAt).compareTo(ScheduledRun.SHORTEST_HOLD) >= 0;
        return outlastedHold && hasGrantBetween(generation, grant.token().generation());
    }

    static boolean hasGrantBetween(long read, long granted) {
        return read > 0 && granted - read > 1 && granted - read <= MOST_GRANTS;
    }

    /** A value for {@link #CALL}. */
    public static String newCall(Instant now) {
        return now.toEpochMilli() + " "
                + HexFormat.of().toHexDigits(LeaseId.random().low());
    }

    public Optional<String> call() {
        return Optional.ofNullable(attributes.get(CALL));
    }

    /** When the noted run began, by the clock of its scheduler. */
    public static Optional<Instant> beginIn(Map<String, String> attributes) {
        return Optional.ofNullable(attributes.get(CALL))
                .filter(call -> call.matches("[0-9]{1,15} .*"))
                .map(call -> Instant.ofEpochMilli(Long.parseLong(call.substring(0, call.indexOf(' ')))));
    }
}
