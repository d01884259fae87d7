/**
 * Tests a provider against the rules of the contract. Begin with {@link io.leasehold.tck.LeaseProviderTck}.
 *
 * <p>This package has the public types, the rules and the report. It may use all packages below {@code io.leasehold.tck.internal}, which
 * are not API.
 */
// The *Rules interfaces must stay here: they are supertypes of LeaseProviderTck, and would have to be public elsewhere.
// So must Kit and KitClient: JUnit's ids and method selectors contain the full names of a test's parameter types.
@NullMarked
package io.leasehold.tck;

import org.jspecify.annotations.NullMarked;
