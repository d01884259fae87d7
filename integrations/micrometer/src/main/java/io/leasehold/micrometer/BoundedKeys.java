package io.leasehold.micrometer;

import java.util.HashSet;
import java.util.Set;
import java.util.function.UnaryOperator;

/** Gives keys a bounded number of names: their own at first, then that of their folder, such as {@code order/*}, and in the end {@code *}. */
final class BoundedKeys implements UnaryOperator<String> {

    private static final int MOST_KEYS = 50;
    private static final int MOST_FOLDERS = 50;

    private final Set<String> keys = new HashSet<>();
    private final Set<String> folders = new HashSet<>();

    @Override
    public synchronized String apply(String key) {
        if (admits(keys, key, MOST_KEYS)) {
            return key;
        }
        // a job with a plain name keeps it, however many orders came before its first run
        int slash = key.indexOf('/');
        String folder = slash >= 0 ? key.substring(0, slash + 1) + "*" : key.replaceFirst("(?s)[0-9].*", "*");
        return admits(folders, folder, MOST_FOLDERS) ? folder : "*";
    }

    private static boolean admits(Set<String> names, String name, int most) {
        return names.contains(name) || (names.size() < most && names.add(name));
    }
}
