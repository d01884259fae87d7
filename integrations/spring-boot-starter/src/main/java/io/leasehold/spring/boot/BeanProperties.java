package io.leasehold.spring.boot;

import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;

/** Reads the properties of pools, whose classes the starter cannot name. */
final class BeanProperties {

    private BeanProperties() {}

    /** Gives the first of these properties that the object has and that is not null. A path may have dots. */
    static Optional<Object> read(Object owner, String... paths) {
        return Stream.of(paths).flatMap(path -> readOne(owner, path).stream()).findFirst();
    }

    static Optional<String> text(Object owner, String... paths) {
        return Stream.of(paths)
                .flatMap(path -> readOne(owner, path).stream())
                .map(Object::toString)
                .filter(text -> !text.isEmpty())
                .findFirst();
    }

    private static Optional<Object> readOne(Object owner, String path) {
        try {
            BeanWrapper bean = new BeanWrapperImpl(owner);
            return bean.isReadableProperty(path) ? Optional.ofNullable(bean.getPropertyValue(path)) : Optional.empty();
        } catch (RuntimeException e) {
            return Optional.empty(); // some pools refuse to tell the password
        }
    }
}
