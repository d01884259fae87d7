package io.leasehold.recipe.internal.partitions;

import io.leasehold.HolderId;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.recipe.internal.RecipeAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The workers as their seats showed them, and the share of each. All workers compute the same from the same seats. Immutable.
 *
 * @param seats the oldest worker first
 */
record WorkerView(List<LeaseRecord> seats) {

    /** The attribute with the most partitions that a worker takes, or with {@link #LEAVING}. */
    static final String LIMIT = "leasehold.limit";

    static final String LEAVING = "leaving";

    /** The attribute with the time at which a worker first joined, in milliseconds. It keeps its rank when it takes another seat. */
    static final String SINCE = "leasehold.since";

    /** The attribute of a worker that has seen an older one with its name alive. */
    static final String TWIN = "leasehold.twin";

    static final WorkerView EMPTY = new WorkerView(List.of());

    /** Ranks all seats by the time of their grant while one of them does not say since when its worker is there. */
    static WorkerView of(List<LeaseRecord> seats) {
        Comparator<LeaseRecord> byAge = seats.stream()
                        .allMatch(seat -> since(seat).isPresent())
                ? Comparator.<LeaseRecord, Long>comparing(seat -> since(seat).orElseThrow())
                        .thenComparing(seat -> seat.holder().map(HolderId::text).orElse(""))
                        .thenComparing(LeaseRecord::acquiredAt)
                : Comparator.comparing(LeaseRecord::acquiredAt);
        return new WorkerView(
                seats.stream().sorted(byAge.thenComparing(LeaseRecord::key)).toList());
    }

    static Optional<Long> since(LeaseRecord seat) {
        return Optional.ofNullable(seat.attributes().get(SINCE))
                .filter(text -> text.matches("-?[0-9]{1,18}"))
                .map(Long::valueOf);
    }

    private static boolean isLeaving(LeaseRecord seat) {
        return LEAVING.equals(seat.attributes().get(LIMIT));
    }

    /** The number of workers that stay, and a sum of all seats. */
    String digest() {
        long sum = seats.stream()
                .map(seat -> seat.leaseId().orElseThrow())
                .mapToLong(id -> id.high() ^ id.low())
                .sum();
        return seats.isEmpty() ? "" : staying() + "-" + Long.toHexString(sum);
    }

    long staying() {
        return seats.stream().filter(seat -> !isLeaving(seat)).count();
    }

    /** Whether that digest tells of fewer workers than this view has. The empty one says that somebody has left. */
    boolean exceeds(String digest) {
        String number = digest.replaceFirst("-.*", "");
        return digest.isEmpty() || (number.matches("[0-9]{1,9}") && Integer.parseInt(number) < staying());
    }

    /** Negative if the seat is not among these. */
    int rankOf(LeaseId seat) {
        return seats.stream().map(LeaseRecord::leaseId).toList().indexOf(Optional.of(seat));
    }

    /**
     * The older seat with the same name, which this worker may have had before a restart. As long as it is there, it keeps its share, and the new seat has
     * none. Otherwise all workers would make room for one more, and undo that a moment later.
     */
    Optional<LeaseRecord> predecessorOf(int rank) {
        LeaseRecord seat = seats.get(rank);
        return !mayBeRestarted(seat)
                ? Optional.empty()
                : seats.subList(0, rank).stream()
                        .filter(older -> !isLeaving(older) && older.holder().equals(seat.holder()))
                        .findFirst();
    }

    private static boolean mayBeRestarted(LeaseRecord seat) {
        return since(seat).isPresent() && !seat.attributes().containsKey(TWIN);
    }

    /**
     * The oldest workers get the remainder. So a join only lowers the shares of the others, and a departure only raises them. What is above the limit of
     * a worker goes to the others. If all have a limit, nobody would do better, and none counts.
     */
    int shareOf(int rank, int count) {
        List<LeaseRecord> sharing = sharing();
        LeaseRecord own = seats.get(rank);
        int remaining = count;
        if (sharing.stream().anyMatch(seat -> limitOf(seat) == Integer.MAX_VALUE)) {
            for (LeaseRecord seat : sharing.stream()
                    .sorted(Comparator.comparingInt(WorkerView::limitOf))
                    .toList()) {
                if (limitOf(seat) > remaining / sharing.size()) {
                    break;
                } else if (seat.equals(own)) {
                    return limitOf(seat);
                }
                remaining -= limitOf(seat);
                sharing.remove(seat);
            }
        }
        int place = sharing.indexOf(own);
        return place < 0 ? 0 : remaining / sharing.size() + (place < remaining % sharing.size() ? 1 : 0);
    }

    private List<LeaseRecord> sharing() {
        Set<Optional<HolderId>> names = new HashSet<>();
        List<LeaseRecord> sharing = new ArrayList<>();
        for (LeaseRecord seat : seats) {
            if (!isLeaving(seat) && (names.add(seat.holder()) || !mayBeRestarted(seat))) {
                sharing.add(seat);
            }
        }
        return sharing;
    }

    private static int limitOf(LeaseRecord seat) {
        return RecipeAttributes.numberIn(seat, LIMIT).orElse(Integer.MAX_VALUE);
    }
}
