package io.leasehold.cli.base;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.Secrets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/** Turns the texts of the command line into values. An error names the text, and what is allowed instead. */
public final class Arguments {

    /** What {@code forever} stands for. */
    public static final Duration FOREVER = Duration.ofSeconds(Long.MAX_VALUE);

    private Arguments() {}

    /**
     * Refuses arguments that the JVM could not decode. Otherwise two different keys could become one, and COMMAND could get other
     * arguments than the user typed.
     */
    public static void requireReadable(String[] args) {
        for (int i = 0; i < args.length; i++) {
            if (args[i].contains("\uFFFD")) {
                throw new IllegalArgumentException(
                        "argument %d ('%s') is not text in the encoding of this locale, %s; LC_ALL=C.UTF-8 allows every valid UTF-8 text"
                                .formatted(i + 1, Secrets.maskValue(args[i]), System.getProperty("sun.jnu.encoding")));
            }
        }
    }

    /** Reads {@code 250ms}, {@code 15s}, {@code 0} or {@code forever}. May be negative: the command checks its own limits. */
    public static Duration duration(String text) {
        return text.strip().equalsIgnoreCase("forever") ? FOREVER : Durations.parse(text);
    }

    /** Refuses a duration below the minimum of its option. */
    public static void requireAtLeast(Duration minimum, String option, Duration value) {
        if (value.compareTo(minimum) < 0) {
            throw new IllegalArgumentException(
                    option + " is " + Durations.text(value) + "; the minimum is " + Durations.text(minimum));
        }
    }

    /** Reads the term of {@code --term}. */
    public static long term(String text) {
        try {
            long term = Long.parseLong(text.strip());
            if (term >= 1) {
                return term;
            }
        } catch (NumberFormatException e) {
            // the error below says more
        }
        throw new IllegalArgumentException(
                "--term is '" + text + "'; it must be a whole number from 1 to " + Long.MAX_VALUE);
    }

    /** Reads {@code survives-restart}. */
    public static Capability capability(String text) {
        return Arrays.stream(Capability.values())
                .filter(capability -> nameOf(capability).equals(text))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("'" + text + "' is not a capability; choose from "
                        + Arrays.stream(Capability.values())
                                .map(Arguments::nameOf)
                                .collect(Collectors.joining(", "))));
    }

    /** Writes a constant as users type it: {@code survives-restart}. */
    public static String nameOf(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
