/** How the recipes and the integration with Spring end at a shutdown, also beside application code that never returns. Applications have no use for it. */
@NullMarked
package io.leasehold.internal.shutdown;

import org.jspecify.annotations.NullMarked;
