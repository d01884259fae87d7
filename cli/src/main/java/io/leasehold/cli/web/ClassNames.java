package io.leasehold.cli.web;

import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Takes the names of Java classes out of a driver's message, for people who read it on the page. */
@NullMarked
final class ClassNames {

    /** A class with its package, and the colon if a message follows. */
    private static final Pattern NAME =
            Pattern.compile("\\b(?:java|javax|io|org|com|software)(?:\\.[a-z]\\w*)+\\.([A-Z][\\w$]*)(: )?");

    private ClassNames() {}

    /** A name that stands in place of a message becomes words, such as "closed channel". */
    static String removeFrom(String message) {
        return NAME.matcher(message).replaceAll(name -> name.group(2) == null ? words(name.group(1)) : "");
    }

    private static String words(String simpleName) {
        return simpleName
                .replaceFirst("(?<=.)Exception$", "")
                .replaceAll("\\$|(?<=[a-z])(?=[A-Z])", " ")
                .toLowerCase(Locale.ROOT);
    }
}
