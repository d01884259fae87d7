package io.leasehold.recordstore.json;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads JSON into maps, lists, strings, booleans and numbers. An integer is a {@code Long} if it fits, and a fraction is a {@code Double}.
 *
 * <p>It needs no {@code jackson-databind}, because frameworks change their behaviour when they find that jar.
 */
final class JsonTrees {

    /** What has no Java value, as JSON spells it. */
    enum Absent {
        NULL("null"),
        NO_INPUT("");

        private final String json;

        Absent(String json) {
            this.json = json;
        }
    }

    private JsonTrees() {}

    /** Reads the only value of the input. The parser limits the depth. */
    static Object read(JsonParser parser) throws IOException {
        if (parser.nextToken() == null) {
            return Absent.NO_INPUT;
        }
        Object value = value(parser);
        if (parser.nextToken() != null) {
            throw new JsonParseException(parser, "Trailing token " + parser.currentToken() + " after the value");
        }
        return value;
    }

    private static Object value(JsonParser parser) throws IOException {
        return switch (parser.currentToken()) {
            case START_OBJECT -> object(parser);
            case START_ARRAY -> array(parser);
            case VALUE_STRING -> parser.getText();
            case VALUE_NUMBER_INT ->
                parser.getNumberType() == JsonParser.NumberType.BIG_INTEGER
                        ? parser.getBigIntegerValue()
                        : Long.valueOf(parser.getLongValue());
            case VALUE_NUMBER_FLOAT -> parser.getDoubleValue();
            case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
            case VALUE_NULL -> Absent.NULL;
            default -> throw new JsonParseException(parser, "Unexpected token " + parser.currentToken());
        };
    }

    private static Map<String, Object> object(JsonParser parser) throws IOException {
        Map<String, Object> object = new LinkedHashMap<>();
        for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
            parser.nextToken();
            object.put(name, value(parser));
        }
        return object;
    }

    private static List<Object> array(JsonParser parser) throws IOException {
        List<Object> array = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            array.add(value(parser));
        }
        return array;
    }

    /** Writes what {@link #read} has returned, or a part of it. An enum is written as its name. */
    static String toJson(Object value) {
        return switch (value) {
            case Map<?, ?> object ->
                object.entrySet().stream()
                        .map(field -> toJson(field.getKey()) + ":" + toJson(field.getValue()))
                        .collect(joining(",", "{", "}"));
            case List<?> array -> array.stream().map(JsonTrees::toJson).collect(joining(",", "[", "]"));
            case String text ->
                '"' + String.valueOf(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
            case Double real when real.isInfinite() -> toJson(real.toString());
            case Absent absent -> absent.json;
            case Enum<?> constant -> toJson(constant.name());
            default -> value.toString();
        };
    }
}
