/** Leases in the Lease objects of a Kubernetes cluster. */
@NullMarked
package io.leasehold.kubernetes;

import org.jspecify.annotations.NullMarked;
