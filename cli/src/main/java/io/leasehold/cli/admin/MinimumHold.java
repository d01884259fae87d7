package io.leasehold.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.internal.jobs.ScheduledRun;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Carries the rest of a minimum hold from the file of {@code leasehold import} into the store. A scheduled run stays noted in the attributes after that end. */
@NullMarked
record MinimumHold(String key, Instant end, Map<String, String> attributes) {

    /** Reads a line of {@code export} or of {@code list --json}. Empty unless it shows a hold that has not ended, or a scheduled run. */
    static Optional<MinimumHold> in(String key, JsonNode line, Instant now) {
        Map<String, String> attributes = new HashMap<>();
        line.path("attributes")
                .properties()
                .forEach(each -> attributes.put(each.getKey(), each.getValue().asText()));
        if (attributes.remove(LeaseSpec.MINIMUM_HOLD) == null
                || line.path("leaseId").asText().isEmpty()) {
            return runIn(attributes).map(run -> new MinimumHold(key, now, attributes));
        }
        boolean isExport = line.has("expiresAtMs");
        Instant end = isExport
                ? Instant.ofEpochMilli(line.path("expiresAtMs").asLong())
                : Instant.parse(line.path("expiresAt").asText());
        // limits the hold to its length, in case the holder's clock was ahead
        Instant latest =
                now.plusMillis(line.path(isExport ? "ttlMs" : "ttlMillis").asLong());
        return Optional.of(new MinimumHold(key, end.isBefore(latest) ? end : latest, attributes))
                .filter(hold -> hold.end().isAfter(now) || runIn(attributes).isPresent());
    }

    private static Optional<ScheduledRun> runIn(Map<String, String> attributes) {
        try {
            return Optional.ofNullable(attributes.get(ScheduledRun.TIME))
                    .map(time -> new ScheduledRun(Instant.parse(time), Optional.empty()));
        } catch (DateTimeParseException e) {
            return Optional.empty(); // the application has an attribute of that name
        }
    }

    /** Leaves alone what the store has already, as after a restore or when an import is repeated. False if somebody holds the key. */
    boolean restore(LeaseClient client, Duration maxWait) throws InterruptedException {
        Instant now = Instant.ofEpochMilli(client.clock().wallMillis());
        LeaseRecord found = client.inspect(key).orElseGet(() -> LeaseRecord.neverUsed(key));
        boolean isHeld = LeaseRules.isMinimumHold(found) && found.expiresAt().isAfter(now);
        boolean lacksRun = runIn(attributes)
                .filter(run -> !run.isNotedIn(found.attributes(), now))
                .isPresent();
        if (isHeld || !(end.isAfter(now) || lacksRun)) {
            return true;
        }
        LeaseSpec spec = LeaseSpec.of(key)
                .attributes(attributes)
                .latestTerm()
                .minimumHold(end.isAfter(now) ? Duration.between(now, end) : Duration.ZERO)
                .waitOutDeadHolder();
        Optional<Lease> lease = client.tryAcquire(spec, maxWait);
        if (lease.isPresent()) {
            lease.get().release();
        }
        return lease.isPresent();
    }
}
