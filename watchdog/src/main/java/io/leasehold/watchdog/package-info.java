/** Lets Linux kill a process before its lease can pass to somebody else. Start with {@link io.leasehold.watchdog.Watchdog}. */
@NullMarked
package io.leasehold.watchdog;

import org.jspecify.annotations.NullMarked;
