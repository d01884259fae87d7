/**
 * Records what all clients of a key saw, and checks afterwards that no two of them held the key at the same time and
 * that tokens only grew. {@link io.leasehold.history.FlightRecorder} and {@link io.leasehold.history.HistoryRecorder}
 * write a history, {@link io.leasehold.history.LeaseHistory} reads it, and {@link io.leasehold.history.HistoryChecker}
 * checks it. The manual's page on the history format describes the files.
 */
@NullMarked
package io.leasehold.history;

import org.jspecify.annotations.NullMarked;
