/** What the JDBC gate and the JDBC provider both know about SQL servers. It is no API, and can change in any release. */
@NullMarked
package io.leasehold.internal.sql;

import org.jspecify.annotations.NullMarked;
