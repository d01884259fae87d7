package io.leasehold.cli.check;

import io.leasehold.Capability;
import java.util.List;
import java.util.Map;

/**
 * Knows why a healthy server lacks a capability: by a default of Leasehold, by its kind, or because it stands alone. {@code doctor} lists these reasons, but
 * asks for a change only if the user requires the capability.
 */
final class NormalLimits {

    private static final String OF_H2 = "H2 writes a commit";

    /** Parts of the providers' reasons. HealthyServersTest checks them on real servers. */
    private static final Map<Capability, List<String>> REASONS = Map.of(
            Capability.CLOCK_FREE_EXPIRY, List.of("unless server-clock=ignored"),
            Capability.FORGETS_KEYS, List.of("set forget-keys=on"),
            Capability.PUSH_WATCH,
                    List.of("only PostgreSQL notifies", "a pooler such as PgBouncer", "only a replica set notifies"),
            Capability.SURVIVES_RESTART, List.of(OF_H2),
            Capability.SURVIVES_POWER_LOSS, List.of(OF_H2),
            Capability.SURVIVES_FAILOVER,
                    List.of("has no replica", "has 1 voting member;", "stands alone", "does not tell when it started"));

    private NormalLimits() {}

    static boolean include(Capability capability, String reason) {
        return REASONS.getOrDefault(capability, List.of()).stream().anyMatch(reason::contains);
    }
}
