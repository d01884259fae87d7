package io.leasehold.tck.internal.plan;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.Optional;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.MethodOrdererContext;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Groups the tests that may run at the same time. The lanes follow each other in this order. */
public enum Lane {
    /** Rules for stores, on keys of their own. */
    STORE(6),
    /** The other rules for stores. */
    STORE_ALONE(1),
    /** Tests that keep the processors busy, and would delay those that watch a clock. */
    BUSY(3),
    /** Tests that mostly wait for leases, on keys and clients of their own. */
    WAITING(Integer.MAX_VALUE),
    /** All other tests. */
    ALONE(1);

    private final int width;

    Lane(int width) {
        this.width = width;
    }

    /** Marks a test that sends many requests without a pause, or starts JVMs. */
    @Target(ElementType.METHOD)
    @Retention(RetentionPolicy.RUNTIME)
    public @interface Busy {}

    /** Marks a test that counts the threads, files or CPU time of the JVM, or that stops all threads to collect garbage. */
    @Target(ElementType.METHOD)
    @Retention(RetentionPolicy.RUNTIME)
    public @interface WholeJvm {}

    /** Marks a test that causes a fault of the server, counts its connections, or writes the cleanup's record, which all keys share. */
    @Target(ElementType.METHOD)
    @Retention(RetentionPolicy.RUNTIME)
    public @interface WholeServer {}

    /** Marks a test that takes so long that its lane begins with it. */
    @Target(ElementType.METHOD)
    @Retention(RetentionPolicy.RUNTIME)
    public @interface Early {}

    /** How many of its tests may run at once. */
    public int width() {
        return width;
    }

    /**
     * Lets JUnit start the tests of one class in parallel. An {@code @Execution} on the class would also let other classes run beside it.
     */
    public static final class Order implements MethodOrderer {
        @Override
        public void orderMethods(MethodOrdererContext context) {
            new StoreFirst().orderMethods(context);
        }

        @Override
        public Optional<ExecutionMode> getDefaultExecutionMode() {
            return Optional.of(ExecutionMode.CONCURRENT);
        }
    }
}
