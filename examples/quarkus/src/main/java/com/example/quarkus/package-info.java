/** A Quarkus application whose job runs once, however many instances there are. */
@NullMarked
package com.example.quarkus;

import org.jspecify.annotations.NullMarked;
