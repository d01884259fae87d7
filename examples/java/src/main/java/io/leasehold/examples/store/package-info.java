/** A key-value store in a directory or a bucket, with one writer that compacts segments and many readers that pin them. */
@NullMarked
package io.leasehold.examples.store;

import org.jspecify.annotations.NullMarked;
