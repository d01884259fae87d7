/** What the JDBC gate and the JDBC provider both know about SQL servers. Applications have no use for it. */
@NullMarked
package io.leasehold.internal.sql;

import org.jspecify.annotations.NullMarked;
