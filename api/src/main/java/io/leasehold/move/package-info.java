/** Moves running applications from one store to another. */
@NullMarked
package io.leasehold.move;

import org.jspecify.annotations.NullMarked;
