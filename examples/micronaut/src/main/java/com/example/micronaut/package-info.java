/** A shop on Micronaut with a lock for each order, a leader and a scheduled job, however many instances there are. */
@NullMarked
package com.example.micronaut;

import org.jspecify.annotations.NullMarked;
