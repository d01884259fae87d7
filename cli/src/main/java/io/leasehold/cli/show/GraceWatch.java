package io.leasehold.cli.show;

import io.leasehold.Durations;
import io.leasehold.LeaseException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.internal.GracePeriods;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Follows the grace periods of a store from poll to poll, for {@code top} and {@code ui}. Used by one thread. */
@NullMarked
public final class GraceWatch {

    private final Supplier<Instant> now;
    private Duration longestTtl = LeaseSpec.DEFAULT_TTL;
    private Optional<Instant> began = Optional.empty();

    public GraceWatch(Supplier<Instant> now) {
        this.now = now;
    }

    /** Remembers the longest ttl, because a server that has restarted may show no record. */
    public void saw(List<LeaseRecord> records) {
        longestTtl = records.stream()
                .filter(record -> !record.attributes().containsKey(LeaseSpec.MINIMUM_HOLD))
                .map(LeaseRecord::ttl)
                .reduce(longestTtl, Durations::max);
    }

    /** Asks the server, and blocks. Empty if no caller with one of the known ttls has to wait. */
    public Optional<GraceNotice> ask(GracePeriods store) throws InterruptedException {
        try {
            began = store.sinceLoss().map(age -> now.get().minus(age));
        } catch (LeaseException e) {
            // the last answer stands: the keys are still worth showing, and the next poll reports an outage
        }
        return began.map(time -> new GraceNotice(time, longestTtl))
                .filter(notice -> notice.holdsUp(longestTtl, now.get()));
    }
}
