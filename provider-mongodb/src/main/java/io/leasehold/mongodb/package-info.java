/** Leases in a collection of MongoDB. */
@NullMarked
package io.leasehold.mongodb;

import org.jspecify.annotations.NullMarked;
