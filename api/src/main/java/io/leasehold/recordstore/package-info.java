/**
 * For the authors of providers: turns any store that can compare and set one small record per key into a complete
 * provider. Start with {@link io.leasehold.recordstore.RecordStore}. Applications do not use this package.
 */
@NullMarked
package io.leasehold.recordstore;

import org.jspecify.annotations.NullMarked;
