/**
 * Shows who holds what: {@code inspect}, {@code list}, {@code watch} and {@code top}, and the views of records that other commands share.
 * Of the command's packages, it may use only {@code base}.
 */
@NullMarked
package io.leasehold.cli.show;

import org.jspecify.annotations.NullMarked;
