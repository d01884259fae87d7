package io.leasehold.internal;

import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Recognises the keys that recipes derive from their names, such as {@code exports/~permits/permit-2}. */
@NullMarked
public final class DerivedKeyForm {

    private static final Pattern FORM = Pattern.compile(
            "(.+)/~(group|partitions|permits|readwrite)/(seat|size|permit|queue|writer|partition|view)-(0|[1-9][0-9]{0,3})",
            Pattern.DOTALL);

    private DerivedKeyForm() {}

    /** {@return the name, the kind, the part and the number as groups; empty for any other key} */
    public static Optional<MatchResult> match(String key) {
        if (!key.contains("/~")) {
            return Optional.empty();
        }
        Matcher parts = FORM.matcher(key);
        return parts.matches() ? Optional.of(parts) : Optional.empty();
    }
}
