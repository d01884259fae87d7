/** The client that holds each key in two stores during a move. It uses only the public API of its two clients. */
@NullMarked
package io.leasehold.internal.move;

import org.jspecify.annotations.NullMarked;
