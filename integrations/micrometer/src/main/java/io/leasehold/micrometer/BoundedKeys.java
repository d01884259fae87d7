package io.leasehold.micrometer;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Gives keys a bounded number of names: their own at first, then that of their folder, such as {@code order/*}, and in the end {@code *}.
 * A short-lived key begins with its group.
 */
final class BoundedKeys implements UnaryOperator<String> {

    private static final int MOST_KEYS = 50;
    private static final int MOST_FOLDERS = 50;
    private static final int MOST_SHORT_LIVED = 10_000;

    /** Where an id begins: behind a slash or a colon, or with a word that is a number, a UUID or a hash. */
    private static final Pattern ID = Pattern.compile("(?<=[/:])|(?<![\\p{L}\\d])(\\d|\\p{XDigit}{8})");

    /** For a key that has none of these, such as {@code user-alice} or {@code order4711}. */
    private static final Pattern REST = Pattern.compile("(?<=[^\\p{L}\\d])|\\d");

    private final Set<String> keys = new HashSet<>();
    private final Set<String> folders = new HashSet<>();

    /** The latest last. Only the attempt tells that a key is short-lived, and its grant or a gate's refusal comes later. */
    private final Set<String> shortLived = new LinkedHashSet<>();

    private final boolean groupsShortLived;

    BoundedKeys(boolean groupsShortLived) {
        this.groupsShortLived = groupsShortLived;
    }

    synchronized void markShortLived(String key) {
        if (groupsShortLived) {
            shortLived.remove(key);
            shortLived.add(key);
            if (shortLived.size() > MOST_SHORT_LIVED) {
                shortLived.remove(shortLived.iterator().next());
            }
        }
    }

    @Override
    public synchronized String apply(String key) {
        if (shortLived.contains(key)) {
            String group = withoutId(key);
            return admits(folders, group, MOST_FOLDERS) ? group : "*";
        } else if (admits(keys, key, MOST_KEYS)) {
            return key;
        }
        // a job with a plain name keeps it, however many orders came before its first run
        int slash = key.indexOf('/');
        String folder = slash >= 0 ? key.substring(0, slash + 1) + "*" : key.replaceFirst("(?s)[0-9].*", "*");
        return admits(folders, folder, MOST_FOLDERS) ? folder : "*";
    }

    private static String withoutId(String key) {
        int recipe = key.indexOf("/~");
        String name = recipe < 0 ? key : key.substring(0, recipe);
        return Stream.of(ID, REST)
                .flatMap(start -> start.matcher(name).results())
                .findFirst()
                .map(id -> name.substring(0, id.start()) + "*")
                .orElse(key);
    }

    private static boolean admits(Set<String> names, String name, int most) {
        return names.contains(name) || (names.size() < most && names.add(name));
    }
}
