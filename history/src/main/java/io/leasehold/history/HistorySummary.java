package io.leasehold.history;

import io.leasehold.history.LeaseHistory.Event;
import io.leasehold.history.LeaseHistory.RecordedLease;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.json.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The figures of a history.
 *
 * @param events all events
 * @param sources recorders
 * @param cutOff recorders whose end is missing: killed, full, or still recording
 * @param keys keys that a client asked for
 * @param attempts attempts to acquire
 * @param contended attempts that met another holder or another attempt
 * @param grants attempts that were granted
 * @param takeovers grants whose predecessor had not been released
 * @param beats heartbeats that were confirmed
 * @param passed fences that gates let pass
 * @param staleRefused fences that gates refused
 * @param unknownPercent the share of operations without a known outcome, rounded up
 * @param overlaps times at which a client held a key that an earlier client still held
 * @param smallestGap between two holders of one key, negative if they overlap; empty if no key was granted twice
 * @param faults faults that took place, by sort
 * @hidden
 */
@Internal
public record HistorySummary(
        int events,
        int sources,
        int cutOff,
        int keys,
        int attempts,
        int contended,
        int grants,
        int takeovers,
        int beats,
        int passed,
        int staleRefused,
        int unknownPercent,
        int overlaps,
        Optional<Duration> smallestGap,
        Map<String, Integer> faults) {

    static HistorySummary of(LeaseHistory history, Expectations expectations) {
        Map<Class<?>, Integer> counts = new HashMap<>();
        history.events().forEach(event -> counts.merge(event.entry().getClass(), 1, Integer::sum));
        int grants = 0;
        int contended = 0;
        int takeovers = 0;
        for (List<RecordedLease> ofOneKey : history.leasesByKey().values()) {
            List<RecordedLease> granted = ofOneKey.stream()
                    .filter(lease -> lease.first(Entry.Granted.class).isPresent())
                    .toList();
            grants += granted.size();
            contended += contended(ofOneKey);
            takeovers += takeovers(granted);
        }
        Map<String, Integer> faults = new TreeMap<>();
        history.faults().values().stream()
                .filter(fault -> fault.has(Entry.FaultBegun.class) && fault.isProved())
                .forEach(fault -> faults.merge(fault.what(), 1, Integer::sum));
        return new HistorySummary(
                history.events().size(),
                history.sources().size(),
                (int) history.sources().stream()
                        .filter(source -> !source.isComplete())
                        .count(),
                history.leasesByKey().size(),
                counts.getOrDefault(Entry.AcquireCalled.class, 0),
                contended,
                grants,
                takeovers,
                counts.getOrDefault(Entry.Extended.class, 0),
                counts.getOrDefault(Entry.GatePassed.class, 0),
                counts.getOrDefault(Entry.GateRefused.class, 0),
                unknownPercent(history),
                history.overlaps(expectations.slack()).size(),
                history.gaps(expectations.slack()).stream()
                        .map(gap -> Duration.ofNanos(gap.nanos()))
                        .min(Comparator.naturalOrder()),
                faults);
    }

    private record Attempt(long called, Event answer) {}

    /** Counts the attempts that were refused for another holder, or that ran at the same time as another attempt. */
    private static int contended(List<RecordedLease> ofOneKey) {
        List<Attempt> attempts = new ArrayList<>();
        for (RecordedLease lease : ofOneKey) {
            lease.first(Entry.AcquireCalled.class)
                    .ifPresent(called ->
                            lease.answer().ifPresent(answer -> attempts.add(new Attempt(called.nanoTime(), answer))));
        }
        attempts.sort(Comparator.comparingLong(Attempt::called));
        Set<Event> contended = new HashSet<>();
        Attempt longest = null;
        for (Attempt attempt : attempts) {
            Event answer = attempt.answer();
            if (answer.entry() instanceof Entry.NotGranted no && no.outcome().equals("held-by-other")) {
                contended.add(answer);
            }
            if (longest != null && attempt.called() < longest.answer().nanoTime()) {
                contended.add(answer);
                contended.add(longest.answer());
            }
            longest = longest == null || answer.nanoTime() > longest.answer().nanoTime() ? attempt : longest;
        }
        return contended.size();
    }

    private static int takeovers(List<RecordedLease> granted) {
        List<RecordedLease> byToken = granted.stream()
                .sorted(Comparator.comparing(lease -> ((Entry.Granted)
                                lease.first(Entry.Granted.class).orElseThrow().entry())
                        .fence()
                        .token()))
                .toList();
        int takeovers = 0;
        for (int i = 1; i < byToken.size(); i++) {
            long next = byToken.get(i).first(Entry.Granted.class).orElseThrow().nanoTime();
            takeovers += byToken.get(i - 1)
                            .first(Entry.ReleaseCalled.class)
                            .filter(release -> release.nanoTime() <= next)
                            .isPresent()
                    ? 0
                    : 1;
        }
        return takeovers;
    }

    /** Of several answers to one operation, the last counts. */
    private static int unknownPercent(LeaseHistory history) {
        Map<Object, Boolean> unknown = new HashMap<>();
        for (Event event : history.events()) {
            Entry entry = event.entry();
            if (entry instanceof Entry.Granted granted) {
                unknown.put(granted.fence().leaseId(), false);
            } else if (entry instanceof Entry.NotGranted no) {
                unknown.put(no.leaseId(), no.kind() == Kind.INFO);
            } else if (entry instanceof Entry.Extended) {
                unknown.put(event, false);
            } else if (entry instanceof Entry.HeartbeatFailed heartbeat) {
                unknown.put(event, heartbeat.kind() == Kind.INFO);
            } else if (entry instanceof Entry.ReleaseAnswered release) {
                unknown.put(List.of("release", release.leaseId()), release.kind() == Kind.INFO);
            } else if (entry instanceof Entry.WriteAnswered write) {
                unknown.put(List.of(write.register(), write.write()), write.kind() == Kind.INFO);
            }
        }
        long count = unknown.values().stream().filter(Boolean::booleanValue).count();
        return unknown.isEmpty() ? 0 : (int) Math.ceil(100.0 * count / unknown.size());
    }

    Json toJson() {
        Json json = Json.object()
                .put("events", events)
                .put("sources", sources)
                .put("cutOff", cutOff)
                .put("keys", keys)
                .put("attempts", attempts)
                .put("contended", contended)
                .put("grants", grants)
                .put("takeovers", takeovers)
                .put("beats", beats)
                .put("passed", passed)
                .put("staleRefused", staleRefused)
                .put("unknownPercent", unknownPercent)
                .put("overlaps", overlaps)
                .put("faults", faults);
        smallestGap.ifPresent(gap -> json.put("smallestGapNanos", gap.toNanos()));
        return json;
    }

    /** {@return the figures in one line} */
    public String text() {
        String sorts = faults.entrySet().stream()
                .map(fault -> fault.getKey() + " " + fault.getValue())
                .collect(Collectors.joining(", "));
        int all = faults.values().stream().mapToInt(Integer::intValue).sum();
        return events + " events of " + sources + " sources (" + cutOff + " cut off), " + all + " faults"
                + (sorts.isEmpty() ? "" : " (" + sorts + ")") + ", " + keys + " keys, " + attempts + " attempts ("
                + contended + " contended, " + unknownPercent + " % unknown), " + grants + " grants, " + takeovers
                + " takeovers, " + beats + " beats, " + passed + " passed and " + staleRefused + " refused by gates, "
                + overlaps + " overlaps (smallest gap "
                + smallestGap.map(gap -> gap.toNanos() / 1e6 + " ms").orElse("none") + ")";
    }
}
