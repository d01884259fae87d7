package io.leasehold.spring.boot;

import io.leasehold.LeaseClient;
import io.leasehold.micrometer.KeyTags;
import io.leasehold.micrometer.LeaseholdMetrics;
import io.leasehold.recipe.LeaderElection;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Spring Boot binds the meters to every registry. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(MeterBinder.class)
class MetricsConfiguration {

    @Bean
    @ConditionalOnMissingBean
    LeaseholdMetrics leaseholdMetrics(LeaseClient client, LeaseholdProperties properties) {
        return properties.groupShortLivedKeys()
                ? new LeaseholdMetrics(client)
                : new LeaseholdMetrics(client, KeyTags.firstKeys());
    }

    @Bean
    Telemetry leaseholdTelemetry(LeaseholdMetrics metrics) {
        return new Telemetry() {
            @Override
            public void refused(String key) {
                metrics.refused(key);
            }

            @Override
            public void started(LeaderElection election) {
                metrics.add(election);
            }
        };
    }
}
