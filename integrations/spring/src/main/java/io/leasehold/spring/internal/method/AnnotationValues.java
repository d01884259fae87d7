package io.leasehold.spring.internal.method;

import io.leasehold.Durations;
import io.leasehold.spring.internal.base.BareTtl;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.springframework.beans.factory.config.BeanExpressionContext;
import org.springframework.beans.factory.config.BeanExpressionResolver;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.format.datetime.standard.DurationFormatterUtils;

/** Reads the texts of annotations as {@code @Scheduled} does. */
public record AnnotationValues(ConfigurableBeanFactory beans) {

    /** Replaces each {@code ${...}}. */
    String withProperties(String text) {
        String resolved = Objects.requireNonNullElse(beans.resolveEmbeddedValue(text), "");
        if (resolved.contains("${")) {
            throw new IllegalArgumentException("'" + resolved + "' names a property that is not set");
        }
        return resolved;
    }

    /** Also replaces each {@code #{...}}. */
    public String text(String text) {
        BeanExpressionResolver expressions = beans.getBeanExpressionResolver();
        String resolved = withProperties(text);
        Object value =
                expressions == null ? resolved : expressions.evaluate(resolved, new BeanExpressionContext(beans, null));
        if (value == null) {
            throw new IllegalArgumentException("'" + text + "' gives null");
        }
        return value.toString();
    }

    Optional<Duration> duration(String name, String text) {
        Optional<Duration> duration =
                Optional.of(text(text)).filter(value -> !value.isBlank()).map(AnnotationValues::parse);
        if (duration.filter(Duration::isNegative).isPresent()) {
            throw new IllegalArgumentException(name + " is '" + text + "'; the minimum is 0");
        }
        return duration;
    }

    /** Refuses a small number without a unit, whose author has probably meant seconds. */
    Optional<Duration> ttl(String text) {
        String value = text(text).strip();
        BareTtl.mistakeIn(value).ifPresent(mistake -> {
            throw new IllegalArgumentException("ttl" + mistake + ". Write the unit");
        });
        return duration("ttl", value);
    }

    /** Spring's own forms count too, such as a bare number of milliseconds. */
    private static Duration parse(String text) {
        try {
            return Durations.parse(text);
        } catch (IllegalArgumentException ours) {
            try {
                return DurationFormatterUtils.detectAndParse(text.strip());
            } catch (IllegalArgumentException springs) {
                ours.addSuppressed(springs);
                throw ours;
            }
        }
    }
}
