package io.leasehold.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Writes the table of the README from the stored samples: a free key and busy ones, each ratio with the range of its rounds. */
final class Headline {

    static final String BEGIN = "<!-- ./benchmark writes this table. -->";
    static final String END = "<!-- End of the table. -->";

    private record Store(String name, String suite) {}

    private record Column(String heading, String endOfSuite, Workload workload) {}

    private static final List<Store> STORES = List.of(
            new Store("Redis, beside Redisson", "redis"),
            new Store("PostgreSQL, beside ShedLock or Spring Integration", "postgresql"),
            new Store("etcd, beside jetcd", "etcd"),
            new Store("ZooKeeper, beside Curator", "zookeeper"));

    private static final List<Column> COLUMNS = List.of(
            new Column("a free key, no network", "", Workload.SAME_KEY),
            new Column("a free key", Suites.DELAYED, Workload.SAME_KEY),
            new Column("another client's free key", Suites.DELAYED, Workload.OTHER_CLIENTS_KEY),
            new Column("200 waiters", Suites.DELAYED, Workload.WAITERS),
            new Column("a web service", Suites.DELAYED, Workload.WEB_SERVICE));

    private Headline() {}

    /** The text of the README, with the table between its two marks replaced. */
    static String in(Path readme, List<Run> runs) throws IOException {
        StringBuilder text = new StringBuilder(Files.readString(readme));
        int begin = text.indexOf(BEGIN);
        int end = text.indexOf(END);
        if (begin < 0 || end < begin) {
            throw new IOException(readme + " lacks the marks " + BEGIN + " and " + END);
        }
        return text.replace(begin + BEGIN.length(), end, "\n\n" + table(runs) + "\n")
                .toString();
    }

    static String table(List<Run> runs) {
        List<List<String>> rows = new ArrayList<>();
        List<String> headings = new ArrayList<>(List.of("store"));
        COLUMNS.forEach(column -> headings.add(column.heading()));
        rows.add(headings);
        for (Store store : STORES) {
            List<String> row = new ArrayList<>(List.of(store.name()));
            COLUMNS.forEach(column ->
                    row.add(ratio(runs, store, column).map(Headline::withRange).orElse("-")));
            rows.add(row);
        }
        return Report.markdown(rows);
    }

    private static Optional<Figure> ratio(List<Run> runs, Store store, Column column) {
        return runs.stream()
                .filter(run -> run.provider().equals(store.suite() + column.endOfSuite()))
                .findFirst()
                .flatMap(run -> Report.besideFastest(run, column.workload().title));
    }

    private static String withRange(Figure ratio) {
        return String.format(Locale.ROOT, "**%.2f** (%.2f-%.2f)", ratio.median(), ratio.least(), ratio.most());
    }
}
