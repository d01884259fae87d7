/**
 * A gate for data in an object store. Start with {@link io.leasehold.manifest.FencedManifest}.
 *
 * <p>The writer puts its data into objects that never change. One small object, the manifest, says which of them are
 * current, and holds the highest fence. It is only replaced conditionally, so a late writer cannot change it.
 */
@NullMarked
package io.leasehold.manifest;

import org.jspecify.annotations.NullMarked;
