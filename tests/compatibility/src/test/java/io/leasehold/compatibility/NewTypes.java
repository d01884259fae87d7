package io.leasehold.compatibility;

import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The reviewed list of the public types that no release has. A public type is a promise, so none may appear by accident. */
final class NewTypes {

    static final Path FILE = Surface.BASELINE.resolve("new-types.txt");

    /** What the file has after a release. */
    static final List<String> EMPTY = List.of(
            "# The public types that were added since the last release, one a line, such as io.leasehold.recipe.Permits$Builder.",
            "# Each is a promise: add it only if users need it. build/baseline empties this list.");

    /** The line of a {@link Surface} that declares a type. Java types are generated from messages and enums. */
    private static final Pattern TYPE = Pattern.compile("(\\S+): ((class|interface)(<.*>)? in \\S+|message|enum)");

    private NewTypes() {}

    /**
     * Says what to do about each type that is new and not listed, or listed and not new.
     *
     * @param released the lines of the baseline
     * @param today the lines of today's surface
     * @param list the lines of the file
     */
    static List<String> problems(Collection<String> released, Collection<String> today, List<String> list) {
        Set<String> added = types(today);
        added.removeAll(types(released));
        List<String> listed = list.stream()
                .map(String::strip)
                .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                .toList();
        String file = "tests/compatibility/" + FILE;
        return Stream.concat(
                        added.stream()
                                .filter(type -> !listed.contains(type))
                                .map(type -> type + " is a new public type: hide it, or add this name to " + file
                                        + " if users need it"),
                        listed.stream()
                                .filter(type -> !added.contains(type))
                                .map(type -> type + " is no new public type: remove it from " + file))
                .toList();
    }

    private static Set<String> types(Collection<String> surface) {
        return surface.stream()
                .map(TYPE::matcher)
                .filter(Matcher::matches)
                .map(line -> line.group(1).replaceFirst("^\\.", "io.leasehold."))
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
