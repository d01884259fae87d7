/** A wallet service that runs on several instances. The manual's page "Build a service" walks through it. */
@NullMarked
package io.leasehold.examples.wallet;

import org.jspecify.annotations.NullMarked;
