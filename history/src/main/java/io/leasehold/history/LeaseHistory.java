package io.leasehold.history;

import io.leasehold.Fence;
import io.leasehold.LeaseId;
import io.leasehold.LossReason;
import io.leasehold.history.HistoryFile.Header;
import io.leasehold.history.HistoryFile.Reader;
import io.leasehold.internal.Internal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * What the recorders of one run wrote, placed on one clock and ordered by time. Immutable.
 *
 * @hidden
 */
@Internal
public final class LeaseHistory {

    /** The maximum number of events that are read, from all files together. */
    public static final int MAX_EVENTS = 10_000_000;

    private final List<Source> sources;
    private final List<Event> events;
    private final Map<LeaseId, RecordedLease> leases = new LinkedHashMap<>();
    private final Map<String, List<RecordedLease>> leasesByKey;
    private final Map<String, RecordedFault> faults = new LinkedHashMap<>();
    private final Map<String, NavigableSet<Long>> processEnds = new HashMap<>();
    private final long grantsMissingFrom;

    /**
     * Reads the files of one run, one per recorder. If their clocks differ, each file's header places its readings on the wall clock.
     * {@link Expectations#slack} tells the checker how far those clocks may differ.
     *
     * @return all their events
     * @throws HistoryFormatException if a file is damaged or no history; a last line without its newline is left out, not refused
     * @throws IllegalArgumentException if there is no file, or two files have the same source
     * @throws IOException if a file cannot be read
     */
    public static LeaseHistory read(List<Path> files) throws IOException {
        if (files.isEmpty()) {
            throw new IllegalArgumentException("no file is given; a history needs at least one");
        }
        Set<String> names = new HashSet<>();
        Set<String> clocks = new HashSet<>();
        for (Path file : files) {
            try (Reader reader = new Reader(file, HistoryFormatException::new)) {
                Header header = reader.header();
                clocks.add(header.clock());
                if (!names.add(header.source())) {
                    throw new IllegalArgumentException("file " + file + " is of source '" + header.source()
                            + "', as another file is; give each source once");
                }
            }
        }
        List<Source> sources = new ArrayList<>();
        int room = MAX_EVENTS;
        for (Path file : files) {
            try (Reader reader = new Reader(file, HistoryFormatException::new)) {
                Header header = reader.header();
                long offset = clocks.size() == 1 ? 0 : header.offsetToWall();
                List<Event> events = reader.events(
                        offset,
                        room,
                        row -> new Event(header.source(), row.sequence(), row.nanoTime(), row.actor(), row.entry()));
                sources.add(new Source(header.source(), header.clock(), events));
                room -= events.size();
            }
        }
        return new LeaseHistory(sources);
    }

    /** {@return all events, by time} */
    public List<Event> events() {
        return events;
    }

    /** {@return how many clocks the sources read: 1 if all ran on one host} */
    public int clocks() {
        return (int) sources.stream().map(Source::clock).distinct().count();
    }

    /**
     * One line of a history.
     *
     * @param source the recorder that wrote it; sequence numbers order only the events of one source
     * @param sequence 1, 2, 3 and so on
     * @param nanoTime when it happened, in nanoseconds of the common clock; only differences have a meaning
     * @param actor who saw or did it
     * @param entry what happened
     * @hidden
     */
    public record Event(String source, long sequence, long nanoTime, Actor actor, Entry entry) {

        static final Comparator<Event> BY_TIME = Comparator.comparingLong(Event::nanoTime)
                .thenComparing(Event::source)
                .thenComparingLong(Event::sequence);
    }

    /**
     * A file is damaged or no history. Nothing of it was used.
     *
     * @hidden
     */
    public static final class HistoryFormatException extends RuntimeException {

        private static final long serialVersionUID = 1L;
        private static final int MAX_LENGTH = 300;

        private final transient long line;
        private final transient String field;

        HistoryFormatException(Path file, long line, String field, String problem) {
            super(file + ": line " + line + ", " + field + ": " + printable(problem));
            this.line = line;
            this.field = field;
        }

        private static String printable(String text) {
            String printable = text.replaceAll("\\p{Cntrl}", "?");
            return printable.length() > MAX_LENGTH ? printable.substring(0, MAX_LENGTH) + "..." : printable;
        }

        /** {@return the number of the damaged line, from 1} */
        public long line() {
            return line;
        }

        /** {@return the name of the damaged field, or {@code line} for all of the line} */
        public String field() {
            return field;
        }
    }

    /** What one recorder wrote, in the order of the sequence numbers. */
    record Source(String name, String clock, List<Event> events) {

        /** Whether the recorder was closed. Otherwise events may be missing after the last one. */
        boolean isComplete() {
            return !events.isEmpty() && events.get(events.size() - 1).entry() instanceof Entry.RecordingEnded;
        }

        private long lastOfClients() {
            return events.stream()
                    .filter(event -> !(event.entry() instanceof Entry.GatePassed)
                            && !(event.entry() instanceof Entry.GateRefused))
                    .mapToLong(Event::nanoTime)
                    .max()
                    .orElse(Long.MIN_VALUE);
        }
    }

    /** All events about one lease id, by time. */
    record RecordedLease(String key, List<Event> events) {

        Optional<Event> first(Class<? extends Entry> type) {
            return events.stream()
                    .filter(event -> type.isInstance(event.entry()))
                    .findFirst();
        }

        /** The last answer to the acquire: after an unknown outcome, the same attempt may be answered again. */
        Optional<Event> answer() {
            return events.stream()
                    .filter(event ->
                            event.entry() instanceof Entry.Granted || event.entry() instanceof Entry.NotGranted)
                    .reduce((before, last) -> last);
        }

        /** The answer that confirms the release. */
        Optional<Event> released() {
            return events.stream()
                    .filter(event -> event.entry() instanceof Entry.ReleaseAnswered answer && answer.kind() == Kind.OK)
                    .findFirst();
        }

        /** Whether the lease was granted, or may have been because the answer is missing. */
        boolean mayBeGranted() {
            boolean unanswered = first(Entry.AcquireCalled.class).isPresent()
                    && answer().map(answer -> answer.entry() instanceof Entry.NotGranted no && no.kind() == Kind.INFO)
                            .orElse(true);
            return unanswered
                    || first(Entry.Granted.class).isPresent()
                    || first(Entry.Extended.class).isPresent();
        }
    }

    /** All events about one fault, by time. */
    record RecordedFault(String what, List<Event> events) {

        boolean has(Class<? extends Entry> type) {
            return events.stream().anyMatch(event -> type.isInstance(event.entry()));
        }

        boolean isProved() {
            return events.stream()
                    .anyMatch(event -> (event.entry() instanceof Entry.FaultBegun begun
                                    && !begun.proof().isEmpty())
                            || (event.entry() instanceof Entry.FaultEnded ended
                                    && !ended.proof().isEmpty()));
        }
    }

    LeaseHistory(List<Source> sources) {
        this.sources = List.copyOf(sources);
        this.events = sources.stream()
                .flatMap(source -> source.events().stream())
                .sorted(Event.BY_TIME)
                .toList();
        events.forEach(this::index);
        this.grantsMissingFrom = sources.stream()
                .filter(source -> !source.isComplete())
                .mapToLong(Source::lastOfClients)
                .min()
                .orElse(Long.MAX_VALUE);
        this.leasesByKey = leases.values().stream()
                .collect(Collectors.groupingBy(RecordedLease::key, LinkedHashMap::new, Collectors.toList()));
    }

    private void index(Event event) {
        if (event.entry() instanceof Entry.OfLease entry) {
            leases.computeIfAbsent(entry.leaseId(), id -> new RecordedLease(entry.key(), new ArrayList<>()))
                    .events()
                    .add(event);
        } else if (event.entry() instanceof Entry.ProcessEnded end) {
            processEnds.computeIfAbsent(end.target(), name -> new TreeSet<>()).add(event.nanoTime());
        } else if (event.entry() instanceof Entry.FaultPlanned plan) {
            addToFault(plan.fault(), plan.what(), event);
        } else if (event.entry() instanceof Entry.FaultBegun begun) {
            addToFault(begun.fault(), begun.what(), event);
        } else if (event.entry() instanceof Entry.FaultEnded ended) {
            addToFault(ended.fault(), "unknown", event);
        }
    }

    private void addToFault(String name, String what, Event event) {
        faults.computeIfAbsent(name, key -> new RecordedFault(what, new ArrayList<>()))
                .events()
                .add(event);
    }

    List<Source> sources() {
        return sources;
    }

    /** The last event of that type. */
    Optional<Event> last(Class<? extends Entry> type) {
        return events.stream().filter(event -> type.isInstance(event.entry())).reduce((before, last) -> last);
    }

    /** Whether the history shows the grant of a fence that was seen then, or a crash may have kept the grant out of a file. */
    boolean mayBeGranted(Fence fence, Event seen) {
        RecordedLease lease = leases.get(fence.leaseId());
        return lease == null ? grantsMissingFrom <= seen.nanoTime() : lease.mayBeGranted();
    }

    Map<String, List<RecordedLease>> leasesByKey() {
        return leasesByKey;
    }

    Map<String, RecordedFault> faults() {
        return faults;
    }

    /** When the process ended that saw an event; never if no end is recorded. */
    long processEnd(Event event) {
        Long end = processEnds
                .getOrDefault(event.actor().process(), new TreeSet<>())
                .ceiling(event.nanoTime());
        return end == null ? Long.MAX_VALUE : end;
    }

    /** The time in which a client may have believed that it held a lease, without its end. */
    record HoldInterval(Event granted, long end) {

        Fence fence() {
            return ((Entry.Granted) granted.entry()).fence();
        }

        long start() {
            return granted.nanoTime();
        }
    }

    /** The intervals in which the clients held these leases, except empty ones. */
    List<HoldInterval> holdIntervals(List<RecordedLease> ofOneKey) {
        List<HoldInterval> intervals = new ArrayList<>();
        for (RecordedLease lease : ofOneKey) {
            lease.first(Entry.Granted.class).ifPresent(granted -> {
                long end = Math.min(processEnd(granted), holdEnd(lease, granted));
                if (end > granted.nanoTime()) {
                    intervals.add(new HoldInterval(granted, end));
                }
            });
        }
        return intervals;
    }

    private static long holdEnd(RecordedLease lease, Event granted) {
        long validUntil = ((Entry.Granted) granted.entry()).validUntil();
        long confirmed = granted.nanoTime();
        long givenUp = Long.MAX_VALUE;
        for (Event event : lease.events()) {
            if (event.entry() instanceof Entry.Extended extended) {
                validUntil = Math.max(validUntil, extended.validUntil());
                confirmed = Math.max(confirmed, extended.called());
            } else if (event.entry() instanceof Entry.Lost || event.entry() instanceof Entry.ReleaseCalled) {
                givenUp = Math.min(givenUp, event.nanoTime());
            }
        }
        boolean revoked = lease.first(Entry.Lost.class)
                .filter(lost -> ((Entry.Lost) lost.entry()).reason() == LossReason.REVOKED)
                .isPresent();
        // an operator who revokes a lease frees the key at once: until the last heartbeat, that had not happened
        return revoked ? confirmed : Math.min(validUntil, givenUp);
    }

    /** The time from the latest end of all earlier intervals to the start of the next one. It is negative if they overlap. */
    record Gap(HoldInterval before, HoldInterval after, long slack) {

        long nanos() {
            return after.start() - before.end();
        }

        boolean isOverlap() {
            return nanos() < -slack;
        }
    }

    /** The gaps that are overlaps, each later interval once. */
    List<Gap> overlaps(Optional<Duration> slack) {
        Set<Event> reported = new HashSet<>();
        return gaps(slack).stream()
                .filter(gap -> gap.isOverlap() && reported.add(gap.after().granted()))
                .toList();
    }

    /** The gaps between the holders of each key. */
    List<Gap> gaps(Optional<Duration> slack) {
        List<Gap> gaps = new ArrayList<>();
        for (List<RecordedLease> ofOneKey : leasesByKey.values()) {
            List<HoldInterval> intervals = holdIntervals(ofOneKey);
            intervals.sort(Comparator.comparing(HoldInterval::granted, Event.BY_TIME));
            for (Scope scope : scopes(slack)) {
                Map<String, HoldInterval> longest = new HashMap<>();
                for (HoldInterval next : intervals) {
                    String group = scope.group().apply(next.granted());
                    HoldInterval before = longest.get(group);
                    if (before != null) {
                        gaps.add(new Gap(before, next, scope.slack()));
                    }
                    if (before == null || next.end() > before.end()) {
                        longest.put(group, next);
                    }
                }
            }
        }
        return gaps;
    }

    /** The call that an event answers. If only the time of the call is known, it counts as earlier than all events of that time. */
    private record Call(Event answer, long time, long sequence) {}

    private Optional<Call> call(Event event) {
        return switch (event.entry()) {
            case Entry.Granted granted ->
                Optional.ofNullable(leases.get(granted.fence().leaseId()))
                        .flatMap(lease -> lease.first(Entry.AcquireCalled.class))
                        .map(called -> new Call(event, called.nanoTime(), called.sequence()));
            case Entry.Extended extended -> Optional.of(new Call(event, extended.called(), Long.MIN_VALUE));
            case Entry.Inspected read -> Optional.of(new Call(event, read.called(), Long.MIN_VALUE));
            default -> Optional.of(new Call(event, event.nanoTime(), event.sequence()));
        };
    }

    /**
     * Events of one group can be compared. Within one source the order is exact, and the sequence numbers decide ties. Between
     * sources an event surely came first only if it did so by more than the slack.
     */
    private record Scope(Function<Event, String> group, boolean exact, long slack) {

        boolean precedes(Event event, Call call) {
            if (exact && event.nanoTime() == call.time()) {
                return event.sequence() < call.sequence();
            }
            return event.nanoTime() + slack < call.time();
        }
    }

    /** Sources on different clocks can only be compared if a slack is given. */
    private List<Scope> scopes(Optional<Duration> slack) {
        Map<String, String> clocks = sources.stream().collect(Collectors.toMap(Source::name, Source::clock));
        Function<Event, String> clock = event -> slack.isPresent() ? "" : clocks.getOrDefault(event.source(), "");
        Scope withinSource = new Scope(Event::source, true, 0);
        Scope acrossSources =
                new Scope(clock, false, slack.orElse(Duration.ZERO).toNanos());
        return sources.size() == 1 ? List.of(withinSource) : List.of(withinSource, acrossSources);
    }

    /** An event, and a later one that contradicts it and was called then. */
    record Conflict(Event earlier, Event later, long called) {}

    /**
     * Finds the later events that contradict an earlier one, each once. An event is later only if its call surely followed the earlier
     * event. {@code contradicts} must be true for the greatest of the earlier events if it is true for any.
     */
    Collection<Conflict> conflicts(
            List<Event> earlier, List<Event> later, BiPredicate<Event, Event> contradicts, Optional<Duration> slack) {
        Map<Event, Conflict> found = new LinkedHashMap<>();
        List<Event> ends = earlier.stream().sorted(Event.BY_TIME).toList();
        List<Call> calls = later.stream()
                .flatMap(event -> call(event).stream())
                .sorted(Comparator.comparingLong(Call::time).thenComparingLong(Call::sequence))
                .toList();
        for (Scope scope : scopes(slack)) {
            Map<String, Queue<Event>> pending = new HashMap<>();
            ends.forEach(event -> pending.computeIfAbsent(scope.group().apply(event), group -> new ArrayDeque<>())
                    .add(event));
            Map<String, Event> greatest = new HashMap<>();
            for (Call call : calls) {
                String group = scope.group().apply(call.answer());
                Queue<Event> next = pending.getOrDefault(group, new ArrayDeque<>());
                while (!next.isEmpty() && scope.precedes(next.element(), call)) {
                    greatest.merge(group, next.remove(), (old, event) -> contradicts.test(event, old) ? event : old);
                }
                Event before = greatest.get(group);
                if (before != null && contradicts.test(before, call.answer())) {
                    found.putIfAbsent(call.answer(), new Conflict(before, call.answer(), call.time()));
                }
            }
        }
        return found.values();
    }
}
