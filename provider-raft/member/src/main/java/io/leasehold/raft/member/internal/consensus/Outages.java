package io.leasehold.raft.member.internal.consensus;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.ratis.util.Timestamp;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs once that a follower takes no entries, and once that it is back. It reports a follower that comes and goes at most once a minute. */
final class Outages {

    private static final Logger LOG = LoggerFactory.getLogger(Outages.class);
    private static final long QUIET_MILLIS = 60_000;

    private final Set<String> away = new HashSet<>();
    private final Map<String, Timestamp> lastLogged = new HashMap<>();

    synchronized void failed(String member, String reason) {
        Timestamp last = lastLogged.get(member);
        if ((last == null || last.elapsedTimeMs() > QUIET_MILLIS) && away.add(member)) {
            lastLogged.put(member, Timestamp.currentTime());
            LOG.warn("member {} takes no entries, and is asked again until it does: {}", member, reason);
        }
    }

    synchronized void answers(String member) {
        if (away.remove(member)) {
            LOG.warn("member {} takes entries again", member);
        }
    }
}
