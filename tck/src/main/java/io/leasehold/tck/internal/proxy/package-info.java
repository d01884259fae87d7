/** Reads sockets and splits HTTP/2 frames for {@code FaultProxy}. It may use nothing else of the TCK. */
@NullMarked
package io.leasehold.tck.internal.proxy;

import org.jspecify.annotations.NullMarked;
