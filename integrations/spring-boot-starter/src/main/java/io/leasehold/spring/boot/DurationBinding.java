package io.leasehold.spring.boot;

import io.leasehold.Durations;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.env.Environment;

/** Lets the properties below {@code leasehold} take every duration that URIs and the command take, such as {@code 1h30m}, besides Spring's forms. */
final class DurationBinding extends AbstractBindHandler {

    private static final ConfigurationPropertyName OURS = ConfigurationPropertyName.of("leasehold");

    DurationBinding(BindHandler parent) {
        super(parent);
    }

    /** Reads a property before any bean exists. */
    static Optional<Duration> read(Environment environment, String name) {
        return Optional.ofNullable(Binder.get(environment)
                .bind(name, Bindable.of(Duration.class), new DurationBinding(BindHandler.DEFAULT))
                .orElse(null));
    }

    @Override
    public @Nullable Object onFailure(
            ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error) throws Exception {
        if (OURS.isAncestorOf(name)
                && target.getType().toClass() == Duration.class
                && error instanceof ConversionFailedException failed
                && failed.getValue() instanceof CharSequence text) {
            try {
                return Durations.parse(text.toString());
            } catch (IllegalArgumentException e) {
                return super.onFailure(name, target, context, e);
            }
        }
        return super.onFailure(name, target, context, error);
    }
}
