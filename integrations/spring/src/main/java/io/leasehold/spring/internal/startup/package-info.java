/**
 * Finds the mistakes in annotations while the application starts, and compares them with the limits of the store.
 *
 * <p>It may use {@code method} and the module's public types.
 */
@NullMarked
package io.leasehold.spring.internal.startup;

import org.jspecify.annotations.NullMarked;
