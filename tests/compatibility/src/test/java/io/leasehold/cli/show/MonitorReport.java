package io.leasehold.cli.show;

import io.leasehold.LeaseRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Gives the compatibility tests the monitor behind {@code leasehold top} and {@code leasehold ui}, which is partly private to this package. */
@NullMarked
public final class MonitorReport {

    private MonitorReport() {}

    /** The losses that the monitor reports if it finds a key held just before that time, and released a second after it. */
    public static List<String> lossesIfReleasedAt(LeaseRecord held, Instant time) {
        LeaseMonitor monitor = new LeaseMonitor();
        // on the host that wrote the sample, the monitor would see that the holder's process has ended
        LeaseRecord renewed = held.toBuilder()
                .process("elsewhere")
                .expiresAt(time.plus(held.ttl()))
                .build();
        LeaseRecord released = renewed.toBuilder().free().build();
        monitor.saw(List.of(renewed), List.of(), time.minusMillis(200), 0);
        monitor.saw(
                List.of(released),
                List.of(),
                time.plusSeconds(1),
                Duration.ofSeconds(2).toNanos());
        return monitor.result().losses().stream()
                .map(LeaseMonitor.Change::detail)
                .toList();
    }
}
