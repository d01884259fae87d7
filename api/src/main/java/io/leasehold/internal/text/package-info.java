/** Internal: the parts of messages that one of our modules writes and another one reads. It uses no other package. */
@NullMarked
package io.leasehold.internal.text;

import org.jspecify.annotations.NullMarked;
