/** Leases and fenced manifests in a container of Azure Blob Storage. */
@NullMarked
package io.leasehold.azure.blob;

import org.jspecify.annotations.NullMarked;
