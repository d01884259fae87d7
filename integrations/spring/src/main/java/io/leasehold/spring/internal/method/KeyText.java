package io.leasehold.spring.internal.method;

import io.leasehold.spring.Leased;
import java.lang.reflect.Modifier;
import java.sql.Timestamp;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.convert.ConversionException;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.convert.support.DefaultConversionService;
import org.springframework.util.ReflectionUtils;

/** Turns the values in a key into text. Instances that write the same value in two ways would not keep each other out. */
final class KeyText {

    private static final Logger LOG = LoggerFactory.getLogger(Leased.class);
    private static final int MAX_DEPTH = 4;

    private final String owner;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    /** Messages begin with {@code owner}. */
    KeyText(String owner) {
        this.owner = owner;
    }

    /** Empty for null and for an empty {@code Optional}. Throws {@link IllegalArgumentException} if the value has no usable text. */
    Optional<String> of(@Nullable Object value) {
        if (value instanceof Optional<?> optional) {
            return converted(optional).or(() -> of(optional.orElse(null)));
        }
        return value == null ? Optional.empty() : converted(value).or(() -> Optional.of(ownText(value)));
    }

    /** Spring's conversion comes first, even if its text is poor, because running instances hold those keys, and another text would be another key. */
    private Optional<String> converted(Object value) {
        ConversionService spring = DefaultConversionService.getSharedInstance();
        try {
            String text =
                    spring.canConvert(value.getClass(), String.class) ? spring.convert(value, String.class) : null;
            if (text != null && !hasWarned.get()) {
                warnOfFlaw(value, text);
            }
            return Optional.ofNullable(text);
        } catch (ConversionException e) { // of an element, as in a list of dates
            return Optional.empty();
        }
    }

    private void warnOfFlaw(Object value, String text) {
        try {
            Optional<String> flaw = isUnordered(value) ? Optional.of(noOrder(value)) : flaw(value, text, 0);
            if (flaw.isPresent() && !hasWarned.getAndSet(true)) {
                LOG.warn(message(flaw.get()));
            }
        } catch (RuntimeException e) { // the call holds no lease yet, so another one may be changing the value
            LOG.debug("{} was not checked", owner, e);
        }
    }

    private String ownText(Object value) {
        if (value instanceof Object[] array) {
            return ownText(Arrays.asList(array));
        } else if (value instanceof Map<?, ?> map) {
            return ownText(map.entrySet());
        } else if (value instanceof Collection<?> elements) {
            Stream<String> texts = elements.stream().map(element -> of(element).orElse("null"));
            return (value instanceof Set ? texts.sorted() : texts).collect(Collectors.joining(","));
        }
        String text = value.toString();
        flaw(value, text, 0).ifPresent(flaw -> {
            throw new IllegalArgumentException(message(flaw));
        });
        return text;
    }

    private String message(String flaw) {
        return owner + " can differ between instances for the same value, because " + flaw
                + ". Use an id, a value of java.time or a sorted list, as in #{#order.id}";
    }

    /** Finds a part of the value that shows in the text, and that another JVM may write differently. */
    private static Optional<String> flaw(Object value, String text, int depth) {
        Class<?> type = value.getClass();
        boolean isZoned = type == Date.class || value instanceof Timestamp || value instanceof Calendar;
        if (value instanceof CharSequence || value instanceof Number || value instanceof Enum || depth > MAX_DEPTH) {
            return Optional.empty();
        } else if (showsAddress(type, text)) {
            return Optional.of(type.getTypeName() + " has no toString() that shows only its value");
        } else if (isZoned && text.contains(value.toString())) {
            return Optional.of("the text of " + type.getName() + " depends on the JVM's time zone");
        } else if (isUnordered(value) && isShown(value, text)) {
            return Optional.of(noOrder(value));
        }
        return partsOf(value).stream()
                .filter(Objects::nonNull)
                .flatMap(part -> flaw(part, text, depth + 1).stream())
                .findFirst();
    }

    /** A proxy, such as a lazy entity, shows the address of its target, which is of a superclass. */
    private static boolean showsAddress(@Nullable Class<?> type, String text) {
        return type != null && (text.contains(type.getName() + "@") || showsAddress(type.getSuperclass(), text));
    }

    private static boolean isShown(Object container, String text) {
        try {
            return text.contains(container instanceof Map ? "{" : "[") && text.contains(container.toString());
        } catch (RuntimeException e) { // so the text that worked cannot have it
            return false;
        }
    }

    private static String noOrder(Object container) {
        return container.getClass().getName() + " has no fixed order";
    }

    private static boolean isUnordered(Object value) {
        return (value instanceof Set || value instanceof Map)
                && isOfJdk(value)
                && Stream.of(
                                SortedSet.class,
                                SortedMap.class,
                                LinkedHashSet.class,
                                LinkedHashMap.class,
                                EnumSet.class,
                                EnumMap.class)
                        .noneMatch(ordered -> ordered.isInstance(value));
    }

    private static boolean isOfJdk(Object value) {
        return value.getClass().getName().startsWith("java.");
    }

    /** Calls no getter and reads only the JDK's collections, so that an entity loads nothing. */
    private static Collection<?> partsOf(Object value) {
        if (value instanceof Object[] array) {
            return Arrays.asList(array);
        } else if (value instanceof Optional<?> optional) {
            return optional.stream().toList();
        } else if (value instanceof Map.Entry<?, ?> entry) {
            return Arrays.asList(entry.getKey(), entry.getValue());
        } else if (value instanceof Map<?, ?> map) {
            return isOfJdk(map) ? partsOf(map.entrySet()) : List.of();
        } else if (value instanceof Collection<?> elements) {
            return isOfJdk(elements) ? Arrays.asList(elements.toArray()) : List.of();
        }
        List<@Nullable Object> fields = new ArrayList<>();
        ReflectionUtils.doWithFields(
                value.getClass(),
                field -> fields.add(field.get(value)),
                field -> !Modifier.isStatic(field.getModifiers())
                        && !field.getName().contains("$")
                        && field.trySetAccessible());
        return Collections.unmodifiableList(fields);
    }
}
