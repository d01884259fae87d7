/**
 * Starts servers for tests and benchmarks, with one {@link io.leasehold.servers.Launcher} for each kind. A module that has this
 * one on the class path of its tests also gets {@link io.leasehold.servers.FailureLogs}.
 */
@NullMarked
package io.leasehold.servers;

import org.jspecify.annotations.NullMarked;
