package io.leasehold.recordstore.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import io.leasehold.internal.Internal;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Reads and builds JSON for our modules, which must not bring {@code jackson-databind}. Not thread-safe.
 *
 * @param value a map, a list, a string, a boolean or a number. An integer that was parsed is a {@code Long} if it fits
 * @hidden
 */
@Internal
@NullMarked
public record Json(Object value) {

    /** What {@link #path} returns for a field that is absent or null. */
    public static final Json MISSING = new Json(JsonTrees.Absent.NO_INPUT);

    private static final JsonFactory FACTORY = new JsonFactory();

    /** {@return the only value of the text} */
    public static Json parse(String text) throws IOException {
        return parse(text, FACTORY);
    }

    /** {@return the only value of the text, within the limits of that factory} */
    public static Json parse(String text, JsonFactory factory) throws IOException {
        try (JsonParser parser = factory.createParser(text)) {
            return new Json(JsonTrees.read(parser));
        }
    }

    /** {@return an empty object, which keeps the order of its fields} */
    public static Json object() {
        return new Json(new LinkedHashMap<String, Object>());
    }

    /** Sets a field of this object to a value or to another {@code Json}, and returns this object. */
    @SuppressWarnings("unchecked") // why: the names in an object are strings
    public Json put(String name, Object field) {
        ((Map<String, Object>) value).put(name, field instanceof Json json ? json.value : field);
        return this;
    }

    /** Sets a field of this object to an empty object, and returns the latter. */
    public Json putObject(String name) {
        return put(name, object()).path(name);
    }

    /** {@return the field of the first name, within that the field of the second, and so on} */
    public Json path(String... names) {
        Object found = value;
        for (String name : names) {
            found = found instanceof Map<?, ?> object ? object.get(name) : null;
        }
        return found == null || found instanceof JsonTrees.Absent ? MISSING : new Json(found);
    }

    public boolean has(String name) {
        return !path(name).equals(MISSING);
    }

    /** {@return the elements, or none if this is no array} */
    public List<Json> elements() {
        return value instanceof List<?> array ? array.stream().map(Json::new).toList() : List.of();
    }

    public boolean isTextual() {
        return value instanceof String;
    }

    /** {@return the string, or an empty one if this is something else} */
    public String asText() {
        return value instanceof String text ? text : "";
    }

    public long asLong(long unlessNumber) {
        return value instanceof Number number ? number.longValue() : unlessNumber;
    }

    public boolean asBoolean() {
        return value.equals(true);
    }

    /** {@return the JSON with a line for each field} */
    public String toPrettyString() {
        StringWriter text = new StringWriter();
        try (JsonParser parser = FACTORY.createParser(toString());
                JsonGenerator generator = FACTORY.createGenerator(text).useDefaultPrettyPrinter()) {
            parser.nextToken();
            generator.copyCurrentStructure(parser);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    /** {@return the JSON in one line} */
    @Override
    public String toString() {
        return JsonTrees.toJson(value);
    }
}
