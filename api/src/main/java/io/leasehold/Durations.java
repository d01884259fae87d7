package io.leasehold;

import io.leasehold.internal.Internal;
import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Reads and compares lengths of time, and writes them for people: {@code 10 ms}, {@code 8 s}, {@code 1 h 30 min}.
 *
 * @hidden
 */
@Internal
public final class Durations {

    private static final Pattern PART = Pattern.compile("(\\d{1,100}(?:\\.\\d{1,9})?)(ns|us|ms|min|s|m|h|d)");

    /** Each unit at most once, and the larger ones first. */
    private static final Pattern WITH_UNITS = Pattern.compile(
            "-?(?=\\d)(Nd)?(Nh)?(N(min|m))?(Ns)?(Nms)?(Nus)?(Nns)?".replace("N", "\\d{1,100}(\\.\\d{1,9})?"));

    private Durations() {}

    /**
     * Reads {@code 0}, {@code 250ms}, {@code 1.5s}, {@code 2m}, {@code 1h30m}, {@code 7d} or ISO 8601, such as {@code PT0.25S}. Case and spaces around
     * the text do not count. The result may be negative.
     *
     * @throws IllegalArgumentException if the text has another form, or is too long for a {@link Duration}
     */
    public static Duration parse(String text) {
        String plain = Whitespace.strip(text).toLowerCase(Locale.ROOT);
        if (plain.equals("0")) {
            return Duration.ZERO;
        }
        if (!WITH_UNITS.matcher(plain).matches()) {
            return parseIso(plain, text);
        }
        try {
            String sign = plain.startsWith("-") ? "-" : "";
            return PART.matcher(plain)
                    .results()
                    .map(part -> inUnit(Duration.parse("PT" + sign + part.group(1) + "S"), part.group(2)))
                    .reduce(Duration.ZERO, Duration::plus);
        } catch (ArithmeticException | DateTimeParseException e) {
            throw new IllegalArgumentException(
                    "'" + Secrets.excerpt(text) + "' is too long; the maximum is " + Long.MAX_VALUE + " s", e);
        }
    }

    private static Duration inUnit(Duration seconds, String unit) {
        return switch (unit) {
            case "ns" -> seconds.dividedBy(1_000_000_000);
            case "us" -> seconds.dividedBy(1_000_000);
            case "ms" -> seconds.dividedBy(1_000);
            case "m", "min" -> seconds.multipliedBy(60);
            case "h" -> seconds.multipliedBy(3_600);
            case "d" -> seconds.multipliedBy(86_400);
            default -> seconds;
        };
    }

    private static Duration parseIso(String plain, String text) {
        try {
            return Duration.parse(plain.startsWith("p") ? plain : "PT" + plain);
        } catch (DateTimeParseException e) {
            throw new IllegalArgumentException(
                    "'" + Secrets.excerpt(text) + "' is not a duration; write it as 250ms, 15s, 2m, 1h or 7d");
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

    /** Writes a measured time for people: with three digits below a minute, then in seconds, and from an hour on in minutes. */
    public static String rounded(Duration duration) {
        if (duration.isNegative() || duration.toDays() > 36_500) {
            return text(duration);
        }
        if (duration.toMinutes() == 0) {
            return text(Duration.ofNanos(new BigDecimal(duration.toNanos(), new MathContext(3)).longValue()));
        }
        ChronoUnit unit = duration.toHours() == 0 ? ChronoUnit.SECONDS : ChronoUnit.MINUTES;
        return text(duration.plus(unit.getDuration().dividedBy(2)).truncatedTo(unit));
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
