/** A transactional outbox on PostgreSQL, whose partitions are spread over the living workers. */
@NullMarked
package io.leasehold.examples.outbox;

import org.jspecify.annotations.NullMarked;
