package io.leasehold.spring.internal.base;

import java.util.Set;
import java.util.stream.Stream;

/** Recognises types by their names, because the application may lack their libraries. */
public final class TypeNames {

    private TypeNames() {}

    public static boolean isA(Object value, String... names) {
        return extendsAny(value.getClass(), Set.of(names));
    }

    public static boolean extendsAny(Class<?> type, Set<String> names) {
        return names.contains(type.getName())
                || Stream.<Class<?>>concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                        .anyMatch(parent -> extendsAny(parent, names));
    }
}
