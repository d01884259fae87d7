package io.leasehold.spring.boot;

import io.leasehold.Durations;
import io.leasehold.LeaseClient;
import io.leasehold.internal.GracePeriods;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Asks the server for the health indicators of all versions of Spring Boot. */
@NullMarked
final class HealthDetails {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private HealthDetails() {}

    /** Throws in an outage. A grace period is none: it ends by itself, and a restart of the application would not shorten it. */
    static Map<String, Object> of(LeaseClient client) throws InterruptedException {
        client.ping();
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("held", client.held().size());
        Duration left = GracePeriods.of(client, TIMEOUT).left();
        if (!left.isZero()) {
            details.put("gracePeriodLeft", Durations.rounded(left));
        }
        return details;
    }
}
