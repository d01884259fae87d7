package io.leasehold.cli.base;

import io.leasehold.Capability;
import io.leasehold.LeaseClient;
import java.util.Map;

/** Warns of a store that can lose a raised lowest term. */
public final class TermLoss {

    private TermLoss() {}

    /** Prints nothing if the store keeps its records through a restart. */
    public static void warn(Console console, String name, LeaseClient store) {
        if (!store.traits().capabilities().contains(Capability.SURVIVES_RESTART)) {
            console.tell(
                    "warning: " + name
                            + " can lose its lowest term in a restart. Tokens are then too low until a running client writes it back."
                            + " If none does, run 'leasehold export', and 'leasehold import' with a higher --term. To prevent that, let the store persist its data",
                    Map.of("warning", "LowestTermCanBeLost"));
        }
    }
}
