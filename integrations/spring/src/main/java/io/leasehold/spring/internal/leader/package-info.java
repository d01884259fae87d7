/**
 * Starts and stops the {@link io.leasehold.spring.LeaderOnly} beans of one leadership.
 *
 * <p>It may use {@code scope}, {@code base} and the module's public types.
 */
@NullMarked
package io.leasehold.spring.internal.leader;

import org.jspecify.annotations.NullMarked;
