/**
 * Test doubles for code that uses leases. Start with {@link io.leasehold.testing.TestLeases}: it needs no server, time
 * passes only when the test advances it, and a lease ends where the test says so.
 */
@NullMarked
package io.leasehold.testing;

import org.jspecify.annotations.NullMarked;
