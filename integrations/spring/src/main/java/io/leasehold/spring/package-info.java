/**
 * Leases for Spring applications. {@link io.leasehold.spring.Leased} makes a method run on one instance only.
 * With fenced transactions, a transaction is rolled back if its lease is over.
 *
 * <p>The Spring Boot starter sets all of this up. Without it, declare the beans of {@code LeasedPostProcessor}, which is internal, and a
 * {@link io.leasehold.LeaseClient} yourself.
 */
@NullMarked
package io.leasehold.spring;

import org.jspecify.annotations.NullMarked;
