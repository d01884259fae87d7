/** A shop on Quarkus with a lock for each order, a leader and a scheduled job, however many instances there are. */
@NullMarked
package com.example.quarkus;

import org.jspecify.annotations.NullMarked;
