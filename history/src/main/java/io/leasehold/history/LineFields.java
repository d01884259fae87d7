package io.leasehold.history;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LeaseId;
import io.leasehold.LeaseSpec;
import io.leasehold.recordstore.json.Json;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Maps the components of a record to the fields of a line, and back. A component is one field of its name. Only a fence is three: its key, its token and
 * its lease id.
 */
@NullMarked
final class LineFields {

    /** These fields are readings of the source's clock. */
    private static final Set<String> READINGS = Set.of("at", "called", "validUntil");

    /** The second fence of a line, which has the key of the first. */
    private static final String HIGHEST = "highest";

    private final Map<?, ?> fields;
    private final long offset;
    private final BiFunction<String, String, RuntimeException> invalid;
    private final Set<String> used = new HashSet<>();

    /**
     * Reads these fields.
     *
     * @param offset is added to each reading of the source's clock
     * @param invalid makes the error of a field's name and its problem
     */
    LineFields(Map<?, ?> fields, long offset, BiFunction<String, String, RuntimeException> invalid) {
        this.fields = fields;
        this.offset = offset;
        this.invalid = invalid;
    }

    /** Adds the components to the line, the fences first. A field that the line has already keeps its place. */
    static Json write(Record record, Json line) {
        RecordComponent[] components = record.getClass().getRecordComponents();
        for (RecordComponent component : components) {
            if (component.getType() == Fence.class && valueOf(component, record) instanceof Fence fence) {
                boolean isHighest = component.getName().equals(HIGHEST);
                if (!isHighest) {
                    line.put("key", fence.key());
                }
                line.put(isHighest ? "highestToken" : "token", fence.token().toString())
                        .put(
                                isHighest ? "highestLeaseId" : "leaseId",
                                fence.leaseId().toString());
            }
        }
        for (RecordComponent component : components) {
            switch (valueOf(component, record)) {
                case Fence _ -> {}
                case LeaseId id -> line.put(component.getName(), id.toString());
                case Enum<?> constant -> line.put(component.getName(), word(constant));
                case Object plain -> line.put(component.getName(), plain);
            }
        }
        return line;
    }

    private static Object valueOf(RecordComponent component, Record record) {
        try {
            return component.getAccessor().invoke(record);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot read " + component, e);
        }
    }

    /** Writes {@code TAKEN_OVER} as {@code taken-over}. */
    static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Reads the rest of the line as a record, and refuses a field that is left over. */
    <T> T rest(Class<T> type) {
        RecordComponent[] components = type.getRecordComponents();
        Object[] values = Arrays.stream(components).map(this::value).toArray();
        for (Object name : fields.keySet()) {
            if (!used.contains(name)) {
                throw invalid.apply(name.toString(), "found a field that this line cannot have");
            }
        }
        Class<?>[] types =
                Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
        try {
            return type.getDeclaredConstructor(types).newInstance(values);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot make " + type, e);
        }
    }

    private Object value(RecordComponent component) {
        String name = component.getName();
        Class<?> type = component.getType();
        if (type == long.class) {
            return integer(name);
        } else if (type == String.class) {
            return name.equals("key") ? key() : text(name);
        } else if (type == LeaseId.class) {
            return parsed(name, LeaseId::parse);
        } else if (type == Fence.class) {
            return name.equals(HIGHEST) ? fence("highestToken", "highestLeaseId") : fence("token", "leaseId");
        } else if (type == List.class) {
            return texts(name);
        }
        return constant(name, (Enum<?>[]) type.getEnumConstants());
    }

    long integer(String name) {
        long value = field(name, Long.class, "an integer of 64 bits");
        return READINGS.contains(name) ? value + offset : value;
    }

    String text(String name) {
        return field(name, String.class, "a text");
    }

    <E extends Enum<?>> E constant(String name, E[] constants) {
        String text = text(name);
        return Arrays.stream(constants)
                .filter(constant -> word(constant).equals(text))
                .findFirst()
                .orElseThrow(() -> wrong(
                        name,
                        "one of "
                                + Arrays.stream(constants).map(LineFields::word).toList()));
    }

    private String key() {
        return parsed("key", LeaseSpec::requireKey);
    }

    private Fence fence(String token, String leaseId) {
        return new Fence(key(), parsed(token, FencingToken::parse), parsed(leaseId, LeaseId::parse));
    }

    private List<String> texts(String name) {
        List<?> array = field(name, List.class, "an array of texts");
        if (!array.stream().allMatch(String.class::isInstance)) {
            throw wrong(name, "an array of texts");
        }
        return array.stream().map(String.class::cast).toList();
    }

    private <T> T parsed(String name, Function<String, T> parser) {
        String text = text(name);
        try {
            return parser.apply(text);
        } catch (IllegalArgumentException e) {
            throw invalid.apply(name, String.valueOf(e.getMessage()));
        }
    }

    private <T> T field(String name, Class<T> type, String expected) {
        used.add(name);
        Object value = fields.get(name);
        if (value == null || !type.isInstance(value)) {
            throw wrong(name, expected);
        }
        return type.cast(value);
    }

    private RuntimeException wrong(String name, String expected) {
        Object value = fields.get(name);
        return invalid.apply(name, "found " + (value == null ? "nothing" : new Json(value)) + ", expected " + expected);
    }
}
