/** What Leasehold's own modules share. Applications and providers of third parties must not use it: it may change in any release. */
@NullMarked
package io.leasehold.internal;

import org.jspecify.annotations.NullMarked;
