/**
 * Serves the web page of {@code leasehold ui}, and polls the store for it.
 * Of the command's packages, it may use {@code admin}, {@code show} and {@code base}.
 */
@NullMarked
package io.leasehold.cli.web;

import org.jspecify.annotations.NullMarked;
