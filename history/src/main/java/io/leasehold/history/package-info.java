/**
 * Records what all clients of a key saw, and checks afterwards that no two of them held the key at the same time and
 * that tokens only grew. {@link io.leasehold.history.FlightRecorder}
 * writes a history, and the command {@code leasehold check} checks it. The manual's page on the history format describes the files.
 */
@NullMarked
package io.leasehold.history;

import org.jspecify.annotations.NullMarked;
