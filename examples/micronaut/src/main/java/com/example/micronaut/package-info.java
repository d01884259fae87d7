/** A Micronaut application whose job runs once, however many instances there are. */
@NullMarked
package com.example.micronaut;

import org.jspecify.annotations.NullMarked;
