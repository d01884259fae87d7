package io.leasehold.recipe.internal.slots;

import io.leasehold.Lease;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.internal.Stay;
import io.leasehold.recipe.RecipeKey;
import io.leasehold.recipe.RecipeKey.Kind;
import io.leasehold.recipe.RecipeKey.Part;
import io.leasehold.recipe.internal.RecipeAttributes;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Derives the keys and specs of one recipe from the application's spec.
 *
 * @param lasting the parts whose records stay although the spec is short-lived
 */
public record DerivedKeys(LeaseSpec spec, Kind kind, Set<Part> lasting) {

    public DerivedKeys(LeaseSpec spec, Kind kind) {
        // after the lowest term was raised, a release would delete a size that older holders still need
        this(spec, kind, Set.of(Part.SIZE));
    }

    public DerivedKeys {
        RecipeKey.requireName(spec.key());
    }

    public String key(Part part, int number) {
        return new RecipeKey(spec.key(), kind, part, number).key();
    }

    /**
     * For a lease that the application gets. The recipe may still give it back unused, so the limits of its time wait for {@link #begin}.
     *
     * @param more attributes beside those of the spec
     */
    public LeaseSpec forWork(Part part, int number, Map<String, String> more) {
        Map<String, String> attributes = new HashMap<>(spec.attributes());
        attributes.putAll(more);
        return partOfSpec(part, number).attributes(attributes);
    }

    /** For a lease that the recipe holds for a moment. No resource sees its token, so any term will do. */
    public LeaseSpec forPassing(Part part, int number, Map<String, String> attributes) {
        Map<String, String> marked = new HashMap<>(attributes);
        marked.put(RecipeAttributes.PASSING, "");
        LeaseSpec passing =
                partOfSpec(part, number).latestTerm().lockDelay(Duration.ZERO).attributes(marked);
        return spec.holder().map(passing::holder).orElse(passing); // keeps the name, but never reclaims
    }

    private LeaseSpec partOfSpec(Part part, int number) {
        return LeaseSpec.Copies.partOf(
                lasting.contains(part) ? LeaseSpec.Copies.lasting(spec) : spec, key(part, number));
    }

    /** Whether the record names a lease of the name that the spec takes back after a restart. */
    public boolean reclaims(LeaseRecord record) {
        return spec.reclaims() && record.namesLease() && record.holder().equals(spec.holder());
    }

    /** Adds what the application has said about waiting. */
    public LeaseSpec waiting(LeaseSpec derived) {
        return LeaseSpec.Copies.withStay(derived.onHeldByOther(spec.onHeldByOther()), Stay.of(spec));
    }

    /** The application gets the lease now: its minimum hold and its limit begin. Releases it if that fails. */
    public Lease begin(Lease lease) {
        try {
            lease.requireHeld(Duration.ZERO);
            beginLimits(spec, lease);
            return lease;
        } catch (RuntimeException e) {
            lease.close();
            throw e;
        }
    }

    public static void beginLimits(LeaseSpec spec, Lease lease) {
        spec.atMostFor().ifPresent(lease::holdAtMostFor);
        if (!spec.minimumHold().isZero()) {
            lease.holdAtLeastFor(spec.minimumHold());
        }
    }
}
