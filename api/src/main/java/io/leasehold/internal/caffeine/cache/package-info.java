/** The build relocates Caffeine to here. The package must exist before that, or the descriptor of the module would not list it. */
@NullMarked
package io.leasehold.internal.caffeine.cache;

import org.jspecify.annotations.NullMarked;
