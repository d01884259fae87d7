package io.leasehold.examples.wallet;

import static java.util.stream.Collectors.groupingBy;

import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.jdbc.core.simple.JdbcClient;

/** Compares the ledger with what the customers were told, and with what the partner has got. It knows nothing of leases. */
final class Audit {

    enum Fault {
        NOT_BOOKED_ONCE,
        WRONG_BALANCE,
        FEE_NOT_CHARGED_ONCE,
        FEE_LEFT_BY_A_RUN,
        ENTRY_NOT_RELAYED,
        MESSAGE_LOST,
        LIMIT_EXCEEDED
    }

    record Period(Instant from, Instant to) {
        boolean contains(Instant time) {
            return overlaps(new Period(time, time));
        }

        boolean overlaps(Period other) {
            return !from.isAfter(other.to) && !other.from.isAfter(to);
        }
    }

    /** A run of the fee job that has come to its end. */
    record FeeRun(Instant chargedUpTo, Instant ended) {}

    private record Row(long account, String request, long cents, Instant booked) {
        boolean isFee() {
            return request.startsWith("fee/");
        }

        String key() {
            return request.substring(0, request.indexOf(' '));
        }

        Instant due() {
            return Instant.parse(request.substring("fee/".length()));
        }
    }

    private static final int MESSAGES_A_SECOND = 5;

    private final JdbcClient database;
    private final List<Row> entries;
    private final Map<Fault, List<String>> faults = new EnumMap<>(Fault.class);

    /** Reads the ledger, to which nobody may write any more. */
    Audit(JdbcClient database) {
        this.database = database;
        this.entries = database.sql("SELECT * FROM entry ORDER BY id")
                .query((row, _) -> new Row(
                        row.getLong("account"),
                        row.getString("request"),
                        row.getLong("cents"),
                        row.getObject("booked", OffsetDateTime.class).toInstant()))
                .list();
    }

    Map<Fault, List<String>> faults() {
        return faults;
    }

    int entries() {
        return entries.size();
    }

    /** The customers repeat each booking until it is acknowledged, so the ledger may have no other. */
    void checkBookings(Set<Booking> acknowledged) {
        Map<String, List<Row>> booked =
                new HashMap<>(entries.stream().filter(row -> !row.isFee()).collect(groupingBy(Row::key)));
        for (Booking booking : acknowledged) {
            List<Row> rows = booked.getOrDefault(booking.key(), List.of());
            booked.remove(booking.key());
            List<Map.Entry<Long, Long>> changes =
                    rows.stream().map(row -> Map.entry(row.account, row.cents)).toList();
            if (changes.size() != booking.changes().size()
                    || !changes.containsAll(booking.changes().entrySet())) {
                note(Fault.NOT_BOOKED_ONCE, booking + " has " + rows);
            }
        }
        booked.values().forEach(rows -> note(Fault.NOT_BOOKED_ONCE, "nobody was told of " + rows));
    }

    void checkBalances() {
        database.sql("""
                SELECT 'account ' || account.id || ' has ' || balance || ', and its entries ' || coalesce(sum(cents), 0)
                FROM account LEFT JOIN entry ON entry.account = account.id
                GROUP BY account.id HAVING balance <> coalesce(sum(cents), 0)
                """).query(String.class).list().forEach(account -> note(Fault.WRONG_BALANCE, account));
    }

    /** An account owes a fee one period after its opening, and then one in each period. */
    void checkFees(long account, Period opening, Duration period, List<FeeRun> runs) {
        List<Row> fees = entries.stream()
                .filter(row -> row.account == account && row.isFee())
                .sorted(Comparator.comparing(Row::due))
                .toList();
        List<Instant> charged = fees.stream().map(Row::due).toList();
        if (charged.isEmpty() || !opening.contains(charged.getFirst().minus(period))) {
            note(Fault.FEE_NOT_CHARGED_ONCE, "account " + account + " of " + opening + " lacks its first fee");
            return;
        }
        if (!charged.equals(Stream.iterate(charged.getFirst(), due -> due.plus(period))
                .limit(charged.size())
                .toList())) {
            note(Fault.FEE_NOT_CHARGED_ONCE, "account " + account + " has the fees " + charged);
        }
        for (FeeRun run : runs) {
            boolean isMissing = !charged.getLast().plus(period).isAfter(run.chargedUpTo);
            if (isMissing
                    || fees.stream()
                            .anyMatch(fee -> !fee.due().isAfter(run.chargedUpTo) && fee.booked.isAfter(run.ended))) {
                note(Fault.FEE_LEFT_BY_A_RUN, "account " + account + " still owed a fee after " + run);
            }
        }
    }

    void checkRelayed(List<Long> committed, Set<Long> arrived) {
        committed.stream()
                .filter(id -> !arrived.contains(id))
                .forEach(id -> note(Fault.ENTRY_NOT_RELAYED, "entry " + id));
    }

    /** The limit is not checked for messages that were under way in one of the excused periods. */
    void checkMessages(Collection<Customers.Message> sent, Map<String, Instant> arrived, List<Period> excused) {
        List<Period> underWay = new ArrayList<>();
        for (Customers.Message message : sent) {
            Instant arrival = arrived.get(message.text());
            if (arrival != null) {
                underWay.add(new Period(message.sent(), arrival));
            } else if (message.status().join() == 200) {
                note(Fault.MESSAGE_LOST, message.text());
            }
        }
        underWay.removeIf(message -> excused.stream().anyMatch(message::overlaps));
        underWay.sort(Comparator.comparing(Period::to));
        for (Period first : underWay) {
            // a call begins after its customer's request, and before its arrival
            checkLimit(
                    first.from,
                    underWay.stream()
                            .filter(other -> !other.from.isBefore(first.from))
                            .toList(),
                    0);
            // of the calls that arrive from now on, one for each permit may have begun earlier
            checkLimit(
                    first.to,
                    underWay.stream()
                            .filter(other -> !other.to.isBefore(first.to))
                            .toList(),
                    MESSAGES_A_SECOND);
        }
    }

    private void checkLimit(Instant start, List<Period> byArrival, int begunEarlier) {
        for (int count = 1; count <= byArrival.size(); count++) {
            Duration time = Duration.between(start, byArrival.get(count - 1).to);
            if (count > begunEarlier + MESSAGES_A_SECOND * (time.toSeconds() + 1)) {
                note(Fault.LIMIT_EXCEEDED, count + " messages within " + time + " from " + start);
                return;
            }
        }
    }

    private void note(Fault fault, String detail) {
        faults.computeIfAbsent(fault, _ -> new ArrayList<>()).add(detail);
    }
}
