package io.leasehold;

/** A subscription to notifications or events. Close it to end it. */
@FunctionalInterface
public interface Watch extends AutoCloseable {

    /** A watch that never fires. */
    Watch NONE = () -> {};

    /** Ends the subscription; no notification starts after it returns. Repeatable, does not block. */
    @Override
    void close();
}
