package io.leasehold.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Carries the rest of a minimum hold from the file of {@code leasehold import} into the store. Its attributes may note a scheduled run. */
@NullMarked
record MinimumHold(String key, Instant end, Map<String, String> attributes) {

    /** Reads a line of {@code export} or of {@code list --json}. Empty unless it shows a hold that has not ended. */
    static Optional<MinimumHold> in(String key, JsonNode line, Instant now) {
        Map<String, String> attributes = new HashMap<>();
        line.path("attributes")
                .properties()
                .forEach(each -> attributes.put(each.getKey(), each.getValue().asText()));
        if (attributes.remove(LeaseSpec.MINIMUM_HOLD) == null
                || line.path("leaseId").asText().isEmpty()) {
            return Optional.empty();
        }
        boolean isExport = line.has("expiresAtMs");
        Instant end = isExport
                ? Instant.ofEpochMilli(line.path("expiresAtMs").asLong())
                : Instant.parse(line.path("expiresAt").asText());
        // limits the hold to its length, in case the holder's clock was ahead
        Instant latest =
                now.plusMillis(line.path(isExport ? "ttlMs" : "ttlMillis").asLong());
        return Optional.of(new MinimumHold(key, end.isBefore(latest) ? end : latest, attributes))
                .filter(hold -> hold.end().isAfter(now));
    }

    /** Leaves a hold alone that the store has already, as after a restore or when an import is repeated. */
    void restore(LeaseClient client, Duration maxWait) throws InterruptedException {
        Instant now = Instant.ofEpochMilli(client.clock().wallMillis());
        if (end.isAfter(now)
                && client.inspect(key)
                        .filter(found -> LeaseRules.isMinimumHold(found)
                                && found.expiresAt().isAfter(now))
                        .isEmpty()) {
            LeaseSpec spec =
                    LeaseSpec.of(key).attributes(attributes).latestTerm().minimumHold(Duration.between(now, end));
            Optional<Lease> lease = client.tryAcquire(spec, maxWait);
            if (lease.isPresent()) {
                lease.get().release();
            }
        }
    }
}
