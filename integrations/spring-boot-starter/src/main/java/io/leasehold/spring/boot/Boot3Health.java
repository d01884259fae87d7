package io.leasehold.spring.boot;

import io.leasehold.LeaseClient;
import org.springframework.boot.actuate.health.AbstractHealthIndicator;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;

/** Whether the server of the leases answers, for Spring Boot 3. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = "org.springframework.boot.actuate.health.HealthIndicator")
@Conditional(HealthSwitch.class)
class Boot3Health {

    @Bean
    HealthIndicator leaseholdHealthIndicator(LeaseClient client) {
        return new AbstractHealthIndicator("the server of the leases does not answer") {
            @Override
            protected void doHealthCheck(Health.Builder health) throws Exception {
                health.up().withDetails(HealthDetails.of(client));
            }
        };
    }
}
