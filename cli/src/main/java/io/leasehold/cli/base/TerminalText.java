package io.leasehold.cli.base;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Writes the characters that would steer a terminal as escapes, in the form that Java and JSON share. Other processes choose the text that we show. */
final class TerminalText {

    /** Control characters, separators of lines, and what changes the direction of writing. */
    private static final String STEERING = "\\p{Cc}\\p{Cs}\\u2028-\\u202E\\u2066-\\u2069";

    private static final Pattern IN_A_LINE = Pattern.compile("[" + STEERING + "]");
    private static final Pattern IN_LINES = Pattern.compile("[" + STEERING + "&&[^\\n\\t]]");

    private TerminalText() {}

    /** The result is one line. */
    static String escape(String text) {
        return escape(text, IN_A_LINE);
    }

    /** Keeps line feeds and tabs. */
    static String escapeLines(String text) {
        return escape(text.replace(System.lineSeparator(), "\n"), IN_LINES);
    }

    private static String escape(String text, Pattern steering) {
        return steering.matcher(text)
                .replaceAll(
                        found -> Matcher.quoteReplacement(escape(found.group().charAt(0))));
    }

    private static String escape(char character) {
        return switch (character) {
            case '\n' -> "\\n";
            case '\r' -> "\\r";
            case '\t' -> "\\t";
            default -> "\\u%04X".formatted((int) character);
        };
    }
}
