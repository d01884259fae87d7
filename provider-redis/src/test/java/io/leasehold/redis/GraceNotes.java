package io.leasehold.redis;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import java.time.Duration;
import java.util.List;

/** Ends the grace period of servers that the next test uses too, perhaps with a ttl of minutes. */
final class GraceNotes {

    /** Enough to reach each master of a cluster. */
    private static final int KEYS = 60;

    private GraceNotes() {}

    static void clear(String uri, List<RedisServer> masters) {
        try (LeaseClient client = LeaseClient.open(uri)) {
            for (int i = 0; i < KEYS; i++) {
                leaveNote(client);
            }
        }
        masters.forEach(master -> master.run(0, redis -> {
            for (String note : redis.keys("*leasehold/session/life-*")) {
                redis.set(note, redis.get(note).replaceFirst("(\"lostUntilMicros\":\")\\d+", "$1" + "0"));
            }
            return null;
        }));
    }

    private static void leaveNote(LeaseClient client) {
        try {
            client.tryAcquire(LeaseSpec.of("grace-" + LeaseId.random()).ttl(Duration.ofHours(1)))
                    .ifPresent(Lease::close);
        } catch (LeaseUnavailableException expected) {
            // the client has left the note before it refused
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
