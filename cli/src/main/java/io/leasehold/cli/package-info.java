/**
 * Starts the leasehold command: {@code Main} finds the command that the user named, and runs it. It may use all subpackages, and none of them uses it.
 *
 * <p>From top to bottom, they are {@code web}, {@code exec}, {@code raft}, {@code check}, {@code admin}, {@code show} and {@code base}. They are no API.
 */
@NullMarked
package io.leasehold.cli;

import org.jspecify.annotations.NullMarked;
