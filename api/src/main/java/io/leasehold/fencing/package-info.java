/**
 * Gates that protect a resource from late writes. Start with {@link io.leasehold.fencing.FencingGate}.
 *
 * <p>A gate remembers the highest fencing token that it has seen for each key, and refuses each write with a lower one.
 * Without a gate, a holder that was paused can still write after it has lost its lease.
 */
@NullMarked
package io.leasehold.fencing;

import org.jspecify.annotations.NullMarked;
