package io.leasehold.spring;

import java.util.Set;
import java.util.stream.Stream;

/** Recognises types by their names, because the application may lack their libraries. */
final class TypeNames {

    private TypeNames() {}

    static boolean isA(Object value, String... names) {
        return extendsAny(value.getClass(), Set.of(names));
    }

    static boolean extendsAny(Class<?> type, Set<String> names) {
        return names.contains(type.getName())
                || Stream.<Class<?>>concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                        .anyMatch(parent -> extendsAny(parent, names));
    }
}
