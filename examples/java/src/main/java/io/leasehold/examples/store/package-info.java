/** A key-value store in a directory, with one writer that compacts files and many readers that pin them. */
@NullMarked
package io.leasehold.examples.store;

import org.jspecify.annotations.NullMarked;
