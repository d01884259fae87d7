package io.leasehold.kubernetes;

import io.leasehold.Durations;
import io.leasehold.HolderId;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.ProviderTraits;
import io.leasehold.recordstore.json.Json;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The {@code spec} of a Lease, which is all that kubectl and the electors of client-go and fabric8 see. It repeats our record. If another elector has
 * written it, it counts instead of the record: that elector holds an ordinary lease, whose heartbeat is {@code renewTime}.
 */
record ElectorSpec(String holder, Duration duration, Instant acquired, Instant renewed) {

    private static final String OURS = "leasehold:";

    /** The first half of each lease id that stands for another elector: "k8s_leas". */
    private static final long OTHER_ELECTOR = 0x6b38735f6c656173L;

    private static final long USUAL_SECONDS = 15;

    /** So many characters fit into a holder id, whatever their size. */
    private static final int SHOWN_CHARACTERS = HolderId.MAX_BYTES / 4;

    private static final DateTimeFormatter MICROSECONDS =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSS'Z'").withZone(ZoneOffset.UTC);

    static ElectorSpec read(Json spec) {
        return new ElectorSpec(
                spec.path("holderIdentity").asText(),
                Duration.ofSeconds(Math.max(1, spec.path("leaseDurationSeconds").asLong(USUAL_SECONDS))),
                time(spec.path("acquireTime")),
                time(spec.path("renewTime")));
    }

    private static Instant time(Json text) {
        return text.isTextual() ? Instant.parse(text.asText()) : Instant.EPOCH;
    }

    /** The duration has a second more than the ttl, because client-go sees only whole seconds of {@code renewTime}. */
    static Json write(LeaseRecord record, Json spec) {
        return spec.put("holderIdentity", holderOf(record))
                .put("leaseDurationSeconds", record.ttl().plusMillis(1_999).toSeconds())
                .put("acquireTime", MICROSECONDS.format(millis(record.acquiredAt())))
                .put("renewTime", MICROSECONDS.format(record.expiresAt().minus(record.lasts())));
    }

    private static Instant millis(Instant time) {
        return time.truncatedTo(ChronoUnit.MILLIS);
    }

    /** A key that is reserved for a successor is closed to other electors, too. */
    private static String holderOf(LeaseRecord record) {
        return (record.namesLease() ? record.holder() : record.reservedFor())
                .map(holder -> OURS + holder.text())
                .orElse("");
    }

    /** The holder of the record's last lease, as {@code holderIdentity} has named it. */
    static Optional<String> identityOf(LeaseRecord record) {
        return record.holder().map(holder -> OURS + holder.text());
    }

    static boolean namesOtherElector(LeaseRecord record) {
        return record.leaseId().filter(id -> id.high() == OTHER_ELECTOR).isPresent();
    }

    boolean isHeld() {
        return !holder.isEmpty();
    }

    /** Whether no other elector has held the Lease since the record was written. To clear the holder by hand frees nothing: the holder would not know. */
    boolean repeats(LeaseRecord record) {
        return !namesOtherElector(record)
                && acquired.equals(record.acquiredAt())
                && (holder.isEmpty() || holder.equals(holderOf(record)));
    }

    /** The record while another elector holds the Lease. Our waiters keep their places. */
    LeaseRecord held(LeaseRecord before) {
        LeaseId id = new LeaseId(OTHER_ELECTOR, ((long) holder.hashCode() << 32) ^ acquired.toEpochMilli());
        LeaseRecord.Builder granted = before.leaseId().filter(id::equals).isPresent()
                ? before.toBuilder()
                : ended(before)
                        .generation(next(before))
                        .grantedTerm(before.term())
                        .leaseId(id);
        Duration ttl = Durations.min(duration, ProviderTraits.LARGEST_TTL);
        return granted.holder(shownHolder())
                .ttl(ttl)
                .beat(ChronoUnit.MILLIS.between(Instant.EPOCH, renewed) & Long.MAX_VALUE)
                .acquiredAt(millis(acquired))
                .expiresAt(millis(renewed).plus(ttl))
                .build();
    }

    private HolderId shownHolder() {
        StringBuilder shown = new StringBuilder();
        holder.codePoints()
                .limit(holder.chars().allMatch(letter -> letter < 0x80) ? HolderId.MAX_BYTES : SHOWN_CHARACTERS)
                .forEach(letter -> shown.appendCodePoint(Character.isISOControl(letter) ? '?' : letter));
        return HolderId.of(shown.toString());
    }

    /** The record after another elector has released the Lease. It has granted the key to no waiter, so they begin again. */
    static LeaseRecord released(LeaseRecord before) {
        if (before.generation() == 0) {
            return before;
        }
        return ended(before)
                .generation(namesOtherElector(before) ? before.generation() : next(before))
                .queue(List.of())
                .build();
    }

    private static long next(LeaseRecord before) {
        return Math.min(before.generation(), Long.MAX_VALUE - 1) + 1;
    }

    private static LeaseRecord.Builder ended(LeaseRecord before) {
        return before.toBuilder()
                .free()
                .unreserved()
                .unrevoked()
                .withoutProcess()
                .attributes(Map.of())
                .claim(Duration.ZERO)
                .session("");
    }
}
