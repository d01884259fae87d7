/**
 * Internal: the implementation of {@link io.leasehold.LeaseClient}. Applications do not use this package, and the
 * module does not export it. Its one public class is there for {@link java.util.ServiceLoader}.
 */
@NullMarked
package io.leasehold.client;

import org.jspecify.annotations.NullMarked;
