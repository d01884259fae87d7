package io.leasehold.cli.check;

import io.leasehold.Capability;
import io.leasehold.internal.text.SharedPhrases;
import java.util.List;
import java.util.Map;

/**
 * Knows why a healthy server lacks a capability: by a default or a setting of Leasehold, by its kind, or because it stands alone. {@code doctor} lists these reasons, but
 * asks for a change only if the user requires the capability.
 */
final class NormalLimits {

    /** Parts of the providers' reasons. HealthyServersTest checks them on real servers. */
    private static final Map<Capability, List<String>> REASONS = Map.of(
            Capability.CLOCK_FREE_EXPIRY, List.of(SharedPhrases.USES_SERVER_CLOCK),
            Capability.FORGETS_KEYS, List.of(SharedPhrases.CLEANUP_IS_OFF, SharedPhrases.NO_CONDITIONAL_DELETES),
            Capability.PUSH_WATCH,
                    List.of(
                            SharedPhrases.NO_SQL_NOTIFICATIONS,
                            SharedPhrases.BEHIND_POOLER,
                            SharedPhrases.NO_CHANGE_STREAMS),
            Capability.SURVIVES_RESTART, List.of(SharedPhrases.H2_COMMITS_LATE),
            Capability.SURVIVES_POWER_LOSS, List.of(SharedPhrases.H2_COMMITS_LATE),
            Capability.SURVIVES_FAILOVER,
                    List.of(
                            SharedPhrases.NO_REPLICA,
                            SharedPhrases.SINGLE_VOTER,
                            SharedPhrases.NO_ENSEMBLE,
                            SharedPhrases.NO_START_TIME));

    private NormalLimits() {}

    static boolean include(Capability capability, String reason) {
        return REASONS.getOrDefault(capability, List.of()).stream().anyMatch(reason::contains);
    }
}
