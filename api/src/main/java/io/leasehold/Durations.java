package io.leasehold;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads and compares lengths of time, and writes them for people: {@code 10 ms}, {@code 8 s}, {@code 1 h 30 min}. */
public final class Durations {

    private static final Pattern WITH_ONE_UNIT = Pattern.compile("(-?\\d{1,100}(?:\\.\\d{1,9})?)(ms|s|m|h|d)");

    private Durations() {}

    /**
     * Reads {@code 0}, {@code 250ms}, {@code 1.5s}, {@code 2m}, {@code 1h30m}, {@code 7d} or ISO 8601, such as {@code PT0.25S}. The result may be negative.
     *
     * @throws IllegalArgumentException if the text has another form, or is too long for a {@link Duration}
     */
    public static Duration parse(String text) {
        if (text.equals("0")) {
            return Duration.ZERO;
        }
        Matcher parts = WITH_ONE_UNIT.matcher(text);
        if (!parts.matches()) {
            return parseIso(text);
        }
        try {
            Duration number = Duration.parse("PT" + parts.group(1) + "S");
            return switch (parts.group(2)) {
                case "ms" -> number.dividedBy(1_000);
                case "m" -> number.multipliedBy(60);
                case "h" -> number.multipliedBy(3_600);
                case "d" -> number.multipliedBy(86_400);
                default -> number;
            };
        } catch (ArithmeticException | DateTimeParseException e) {
            throw new IllegalArgumentException(
                    "'" + text + "' is too long; the maximum is " + Long.MAX_VALUE + " s", e);
        }
    }

    private static Duration parseIso(String text) {
        try {
            return Duration.parse(text.startsWith("P") ? text : "PT" + text);
        } catch (DateTimeParseException e) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not a duration; write it as 250ms, 15s, 2m, 1h or 7d", e);
        }
    }

    /** {@return the shorter one} */
    public static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }

    /** {@return the longer one} */
    public static Duration max(Duration one, Duration other) {
        return one.compareTo(other) > 0 ? one : other;
    }

    /** Writes a length of time exactly, for example {@code 1.5 s}. It may be negative. */
    public static String text(Duration duration) {
        if (duration.toSeconds() == Long.MIN_VALUE) {
            return duration.toString(); // it has no counterpart above zero
        }
        if (duration.isNegative()) {
            return "-" + text(duration.abs());
        }
        List<String> parts = new ArrayList<>();
        add(parts, duration.toDaysPart(), "d");
        add(parts, duration.toHoursPart(), "h");
        add(parts, duration.toMinutesPart(), "min");
        if (duration.toSecondsPart() > 0) {
            parts.add(decimal(BigDecimal.valueOf(duration.toSecondsPart() * 1_000_000_000L + duration.toNanosPart(), 9))
                    + " s");
        } else if (duration.toNanosPart() > 0 || parts.isEmpty()) {
            parts.add(decimal(BigDecimal.valueOf(duration.toNanosPart(), 6)) + " ms");
        }
        return String.join(" ", parts);
    }

    private static void add(List<String> parts, long count, String unit) {
        if (count > 0) {
            parts.add(count + " " + unit);
        }
    }

    private static String decimal(BigDecimal value) {
        return value.signum() == 0 ? "0" : value.stripTrailingZeros().toPlainString();
    }
}
