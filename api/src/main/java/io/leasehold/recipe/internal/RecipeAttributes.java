package io.leasehold.recipe.internal;

import io.leasehold.LeaseRecord;
import io.leasehold.internal.AttributeSize;
import java.util.OptionalInt;

/** The attributes that several recipes store in their records. */
public final class RecipeAttributes {

    /** The attribute with the number of permits or partitions that a holder counts on. */
    public static final String COUNT = "leasehold.count";

    /** The attribute with the number that a holder has changed to. {@link #COUNT} then has the former one. */
    public static final String NEW_COUNT = "leasehold.newCount";

    /** See {@link AttributeSize#PASSING}. */
    public static final String PASSING = AttributeSize.PASSING;

    private RecipeAttributes() {}

    /** Empty if the attribute is missing or no number. */
    public static OptionalInt numberIn(LeaseRecord record, String attribute) {
        String number = record.attributes().getOrDefault(attribute, "");
        return number.matches("[0-9]{1,9}") ? OptionalInt.of(Integer.parseInt(number)) : OptionalInt.empty();
    }
}
