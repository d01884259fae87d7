package io.leasehold.spring.boot;

import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Reads the properties that switch a health indicator off. Spring Boot's own condition has another package in each version. */
final class HealthSwitch implements Condition {

    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
        Environment properties = context.getEnvironment();
        boolean byDefault = properties.getProperty("management.health.defaults.enabled", Boolean.class, true);
        return properties.getProperty("management.health.leasehold.enabled", Boolean.class, byDefault);
    }
}
