/** One writer for an embedded database, SQLite or RocksDB, that a paused process can neither block nor damage. */
@NullMarked
package io.leasehold.examples.embedded;

import org.jspecify.annotations.NullMarked;
