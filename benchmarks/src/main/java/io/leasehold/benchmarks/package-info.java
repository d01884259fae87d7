/**
 * The program {@code ./benchmark}. It compares what a lock costs in Leasehold, in other libraries and with a bare driver.
 *
 * <ul>
 *   <li>{@link io.leasehold.benchmarks.Benchmarks} is the command line, and {@link io.leasehold.benchmarks.Suites} lists what it runs.
 *   <li>{@link io.leasehold.benchmarks.Server} starts the servers.
 *   <li>{@link io.leasehold.benchmarks.Rivals}, {@link io.leasehold.benchmarks.BareDrivers} and
 *       {@link io.leasehold.benchmarks.RaftMembers} use the other libraries.
 *   <li>The classes whose names end in {@code Benchmarks} measure, and so does {@link io.leasehold.benchmarks.ManyCallers}.
 *   <li>{@link io.leasehold.benchmarks.Report} writes the page.
 * </ul>
 */
@NullMarked
package io.leasehold.benchmarks;

import org.jspecify.annotations.NullMarked;
