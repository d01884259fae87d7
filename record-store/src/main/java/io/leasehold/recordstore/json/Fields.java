package io.leasehold.recordstore.json;

import io.leasehold.HolderId;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseId;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The fields of a stored JSON object, each read as one type or refused by name. */
final class Fields {

    /** The integers that every JSON reader keeps exact. */
    static final long MAX_EXACT = (1L << 53) - 1;

    private static final int SHOWN = 80;

    private final String key;
    private final String prefix;
    private final Map<?, ?> json;

    Fields(String key, String prefix, Map<?, ?> json) {
        this.key = key;
        this.prefix = prefix;
        this.json = json;
    }

    boolean has(String name) {
        return json.containsKey(name);
    }

    String text(String name) {
        if (!(json.get(name) instanceof String text)) {
            throw wrongType(name, "a text");
        }
        // a lone surrogate can be escaped in JSON, but no other language would take it back
        if (hasSurrogate(text) && !StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
            throw invalid(name, "a lone surrogate", "text that UTF-8 can carry");
        }
        return text;
    }

    /** A text that may be left out, which means that it is empty. */
    String textOr(String name) {
        return has(name) ? text(name) : "";
    }

    Optional<String> process() {
        return has("process") ? Optional.of(text("process")) : Optional.empty();
    }

    void requireText(String name) {
        String unused = text(name);
    }

    private static boolean hasSurrogate(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i))) {
                return true;
            }
        }
        return false;
    }

    /** A number from 0 to 2^63-1 as a decimal text without leading zeros. */
    long count(String name, long least) {
        String text = text(name);
        long value = decimal(text);
        if (value < 0) {
            throw invalid(name, '"' + text + '"', "a decimal text from " + least + " to " + Long.MAX_VALUE);
        }
        return inRange(name, value, least, Long.MAX_VALUE);
    }

    /** Negative unless the text is a number as Java writes it: without a plus, leading zeros or the digits of other scripts. */
    private static long decimal(String text) {
        try {
            long value = Long.parseLong(text);
            return Long.toString(value).equals(text) ? value : -1;
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    /** A JSON number without a fraction. */
    long integer(String name, long least, long most) {
        Object value = json.get(name);
        if (value instanceof Long whole) {
            return inRange(name, whole, least, most);
        } else if (value instanceof Double real && real == Math.rint(real) && Math.abs(real) <= MAX_EXACT) {
            return inRange(name, real.longValue(), least, most);
        }
        throw wrongType(name, "an integer from " + least + " to " + most);
    }

    private long inRange(String name, long value, long least, long most) {
        if (value < least || value > most) {
            throw invalid(name, Long.toString(value), "a number from " + least + " to " + most);
        }
        return value;
    }

    Instant instant(String name) {
        return Instant.ofEpochMilli(integer(name, -MAX_EXACT, MAX_EXACT));
    }

    /** Zero if it is left out. */
    Duration duration(String name) {
        return has(name) ? Duration.ofMillis(integer(name, 0, Integer.MAX_VALUE)) : Duration.ZERO;
    }

    Optional<LeaseId> leaseId(String name) {
        return unlessEmpty(name, LeaseId::parse, "32 hexadecimal digits, or \"\" for none");
    }

    Optional<HolderId> holder(String name) {
        return unlessEmpty(
                name, HolderId::new, "a holder id of at most " + HolderId.MAX_BYTES + " bytes, or \"\" for none");
    }

    private <T> Optional<T> unlessEmpty(String name, Function<String, T> parser, String expected) {
        String text = textOr(name);
        try {
            return text.isEmpty() ? Optional.empty() : Optional.of(parser.apply(text));
        } catch (IllegalArgumentException e) {
            throw invalid(name, '"' + text + '"', expected);
        }
    }

    /** An object of texts; empty if it is missing. */
    Map<String, String> texts(String name) {
        Map<String, String> texts = new HashMap<>();
        if (has(name)) {
            Fields children = object(name);
            for (Object child : children.json.keySet()) {
                texts.put((String) child, children.text((String) child));
            }
        }
        return texts;
    }

    /** An array of objects; empty if it is missing. */
    List<Fields> objects(String name) {
        List<Fields> all = new ArrayList<>();
        if (!has(name)) {
            return all;
        }
        if (!(json.get(name) instanceof List<?> array)) {
            throw wrongType(name, "an array of objects");
        }
        for (Object each : array) {
            if (!(each instanceof Map<?, ?> object)) {
                throw wrongType(name, "an array of objects");
            }
            all.add(new Fields(key, prefix + name + "[" + all.size() + "].", object));
        }
        return all;
    }

    Fields object(String name) {
        if (!(json.get(name) instanceof Map<?, ?> object)) {
            throw wrongType(name, "an object");
        }
        return new Fields(key, name + ".", object);
    }

    void requireSame(String name, String expected, String found) {
        if (!expected.equals(found)) {
            throw invalid(name, found, expected);
        }
    }

    private InvalidLeaseRecordException wrongType(String name, String expected) {
        Object value = json.get(name);
        return invalid(name, value == null ? "nothing" : JsonTrees.toJson(value), expected);
    }

    InvalidLeaseRecordException invalid(String name, String found, String expected) {
        return new InvalidLeaseRecordException(key, prefix + name, shortened(found), expected);
    }

    /** Printable and short enough for a log line. */
    static String shortened(String text) {
        String printable = text.replaceAll("\\p{Cntrl}", "?");
        return printable.length() <= SHOWN ? printable : printable.substring(0, SHOWN) + "…";
    }
}
