package io.leasehold.spring.boot;

import io.leasehold.Durations;
import io.leasehold.LeaseClient;
import io.leasehold.internal.GracePeriods;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Tells Spring Boot whether the server of the leases answers. */
@NullMarked
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = "org.springframework.boot.health.contributor.HealthIndicator")
class HealthConfiguration {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** Is down in an outage. A grace period is none: it ends by itself, and a restart of the application would not shorten it. */
    @Bean
    @ConditionalOnEnabledHealthIndicator("leasehold")
    HealthIndicator leaseholdHealthIndicator(LeaseClient client) {
        return new AbstractHealthIndicator("the server of the leases does not answer") {
            @Override
            protected void doHealthCheck(Health.Builder health) throws InterruptedException {
                client.ping();
                int held = client.held().size();
                Duration left = GracePeriods.of(client, TIMEOUT).left();
                health.up().withDetail("held", held);
                if (!left.isZero()) {
                    health.withDetail("gracePeriodLeft", Durations.rounded(left));
                }
            }
        };
    }
}
