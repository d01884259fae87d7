package io.leasehold.recordstore.spi;

import io.leasehold.LeaseAdmin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps the heartbeats that wait for a connection or an answer, and decides whether a new one is a second try. The monitor of its {@link RequestRunner}
 * guards it.
 */
final class UnansweredHeartbeats<C> {

    /** A heartbeat that has waited for less than this is not late yet. */
    private static final Duration MIN_HEARTBEAT_LATENESS = Duration.ofMillis(50);

    private final int maxSecondTries;

    /** The newest heartbeat of a key is the last. */
    private final Map<String, List<RequestRunner<C>.Call<?>>> byKey = new HashMap<>();

    UnansweredHeartbeats(int maxSecondTries) {
        this.maxSecondTries = maxSecondTries;
    }

    void add(String key, RequestRunner<C>.Call<?> heartbeat) {
        byKey.computeIfAbsent(key, any -> new ArrayList<>(2)).add(heartbeat);
    }

    /** An answer shows that the server is only slow, so the tries that began later make no second try of the key's next heartbeat. */
    void remove(String key, RequestRunner<C>.Call<?> heartbeat, boolean isAnswered) {
        List<RequestRunner<C>.Call<?>> all = byKey.getOrDefault(key, List.of());
        int index = all.indexOf(heartbeat);
        if (index >= 0) {
            all.subList(index, isAnswered ? all.size() : index + 1).clear();
            if (all.isEmpty()) {
                byKey.remove(key);
            }
        }
    }

    /** Returns the late heartbeat that makes the key's next one a second try. */
    Optional<RequestRunner<C>.Call<?>> firstTryOf(String key) {
        Optional<RequestRunner<C>.Call<?>> own = byKey.getOrDefault(key, List.of()).stream()
                .filter(heartbeat -> heartbeat.hasWaited(MIN_HEARTBEAT_LATENESS))
                .reduce((older, newer) -> newer);
        return own.isPresent() || key.startsWith(LeaseAdmin.SESSIONS) ? own : silentSharedHeartbeat();
    }

    /** When a shared heartbeat is overdue, one lease tries again under its own key. If all of them do, the share of second tries is too small. */
    private Optional<RequestRunner<C>.Call<?>> silentSharedHeartbeat() {
        RequestRunner<C>.Call<?> shared = null;
        int secondTries = 0;
        for (Map.Entry<String, List<RequestRunner<C>.Call<?>>> ofKey : byKey.entrySet()) {
            for (RequestRunner<C>.Call<?> heartbeat : ofKey.getValue()) {
                secondTries += heartbeat.isSecondTry() ? 1 : 0;
                if (ofKey.getKey().startsWith(LeaseAdmin.SESSIONS) && heartbeat.isSilent()) {
                    shared = heartbeat;
                }
            }
        }
        return secondTries < maxSecondTries ? Optional.ofNullable(shared) : Optional.empty();
    }
}
