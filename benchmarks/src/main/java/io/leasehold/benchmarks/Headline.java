package io.leasehold.benchmarks;

import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** Writes the table of the README from the stored samples: for each task, Leasehold's figure with default settings beside the fastest other library's. */
final class Headline {

    static final String BEGIN = "<!-- ./benchmark writes this table. -->";
    static final String END = "<!-- End of the table. -->";

    private record Store(String name, String suite) {}

    private record Task(String text, String endOfSuite, Workload workload) {}

    private static final List<Store> STORES = List.of(
            new Store("Redis", "redis"),
            new Store("PostgreSQL", "postgresql"),
            new Store("etcd", "etcd"),
            new Store("ZooKeeper", "zookeeper"),
            new Store("MongoDB", "mongodb"));

    private static final Task ON_ONE_MACHINE =
            new Task("Lock and unlock on one machine, in ms", "", Workload.UNSEEN_KEY);
    private static final Task OVER_NETWORK =
            new Task("The same over a network, in ms", Suites.DELAYED, Workload.UNSEEN_KEY);
    private static final Task BUSY_KEY = new Task(
            "Eight clients hold one key for 20 ms each, over a network, in locks a second",
            Suites.DELAYED,
            Workload.BUSY_KEY);

    /** Stands in for the busy key if a stored suite lacks that. */
    private static final Task WAITERS = new Task(
            "200 threads wait for one key, over a network, in locks a second", Suites.DELAYED, Workload.WAITERS);

    private static final String MANY_CALLERS = String.format(
            Locale.ROOT,
            "%,d threads lock different keys, over a network, in locks a second / connections",
            ManyCallers.HEADLINE.threads());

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
        rows.add(row("task", Store::name));
        boolean hasBusyKey = runs.stream()
                .filter(run -> run.provider().endsWith(Suites.DELAYED))
                .allMatch(run -> run.ours(Workload.BUSY_KEY.title).isPresent());
        for (Task task : List.of(ON_ONE_MACHINE, OVER_NETWORK, hasBusyKey ? BUSY_KEY : WAITERS)) {
            rows.add(row(task.text(), store -> cell(runs, store, task)));
        }
        if (STORES.stream().anyMatch(store -> manyCallers(runs, store).isPresent())) {
            rows.add(row(MANY_CALLERS, store -> manyCallers(runs, store).orElse("-")));
        }
        return Report.markdown(rows);
    }

    private static List<String> row(String first, Function<Store, String> cell) {
        return Stream.concat(Stream.of(first), STORES.stream().map(cell)).toList();
    }

    private static String cell(List<Run> runs, Store store, Task task) {
        String work = task.workload().title;
        return runOf(runs, store.suite() + task.endOfSuite())
                .flatMap(run -> run.ours(work).map(ours -> number(ours) + ofRival(run, task.workload())))
                .orElse("-");
    }

    private static Optional<Run> runOf(List<Run> runs, String suite) {
        return runs.stream().filter(run -> run.provider().equals(suite)).findFirst();
    }

    private static Optional<String> manyCallers(List<Run> runs, Store store) {
        String work = ManyCallers.HEADLINE.title();
        return runOf(runs, store.suite() + Suites.DELAYED + Suites.MANY_CALLERS)
                .flatMap(run -> run.ours(work)
                        .flatMap(ours -> Report.fastestRival(run, work)
                                .map(rival -> withConnections(run, ours) + " (" + withConnections(run, rival) + ")")));
    }

    /** Rounds the rate to two digits. */
    private static String withConnections(Run run, Figure rate) {
        double rounded =
                BigDecimal.valueOf(rate.median()).round(new MathContext(2)).doubleValue();
        return Report.number(rounded) + " / "
                + ManyCallersComparison.connections(run, rate).orElse("-");
    }

    private static String ofRival(Run run, Workload workload) {
        return Report.fastestRival(run, workload.title)
                .map(rival -> " (" + number(rival) + ")")
                .orElse(hasRivalThatCannotWait(run, workload) ? " (the other library does not wait)" : "");
    }

    /** Such a library is measured with free keys, and left out of the workloads with waiters. */
    private static boolean hasRivalThatCannotWait(Run run, Workload workload) {
        return workload != Workload.UNSEEN_KEY
                && Report.fastestRival(run, Workload.UNSEEN_KEY.title).isPresent();
    }

    /** Two digits, because the rounds agree on no more. */
    private static String number(Figure figure) {
        double value = figure.unit().equals("us") ? figure.median() / 1e3 : figure.median();
        return String.format(Locale.ROOT, value >= 10 ? "%,.0f" : value >= 1 ? "%.1f" : "%.2f", value);
    }
}
