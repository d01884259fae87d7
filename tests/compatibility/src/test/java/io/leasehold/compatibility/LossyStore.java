package io.leasehold.compatibility;

import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** A server that can lose writes in a restart. Its clients then leave the note of an epoch, and keep a grace period. */
@NullMarked
interface LossyStore extends Store {

    Set<String> STORES = Set.of("postgresql", "mariadb", "redis");

    /** Starts it empty and with settings that can lose writes, and gives its URI. */
    String startLossy();

    /** Starts it again at the same URI, with the settings of {@link #start}. */
    void restart();
}
