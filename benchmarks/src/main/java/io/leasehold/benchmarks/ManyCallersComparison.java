package io.leasehold.benchmarks;

import static java.util.stream.Collectors.joining;

import io.leasehold.benchmarks.Figure.Role;
import io.leasehold.benchmarks.ManyCallers.Cell;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** Writes the table that compares Leasehold with the fastest other library under {@link ManyCallers}, with that library's usual pool and with its fastest. */
final class ManyCallersComparison {

    static final String BEGIN = "<!-- ./benchmark writes this comparison of many callers. -->";
    static final String END = "<!-- End of the comparison of many callers. -->";

    private static final String NO_RUN = "No run is stored. `./benchmark --many-callers` makes one.\n";

    private ManyCallersComparison() {}

    static String table(List<Run> runs) {
        List<List<String>> rows = new ArrayList<>();
        rows.add(Stream.concat(
                        Stream.of("suite", "beside", "connections"),
                        ManyCallers.CELLS.stream().map(Cell::title))
                .toList());
        for (Run run : runs) {
            if (run.provider().endsWith(Suites.MANY_CALLERS)) {
                run.figures().stream()
                        .filter(figure -> Report.isOurs(figure) && figure.work().equals(ManyCallers.CONNECTIONS))
                        .forEach(ours -> rows.addAll(rowsOf(run, ours)));
            }
        }
        return rows.size() == 1 ? NO_RUN : Report.markdown(rows);
    }

    /** How many connections the contender of a figure has used. */
    static Optional<String> connections(Run run, Figure figure) {
        return run.figure(ManyCallers.CONNECTIONS, figure.subject()).map(used -> Report.number(used.median()));
    }

    private static List<List<String>> rowsOf(Run run, Figure ours) {
        String suite = run.provider().replace(Suites.MANY_CALLERS, "");
        String name = ours.role() == Role.OURS
                ? "[%s](%s#%s)".formatted(suite, Report.RESULTS, run.provider())
                : suite + ", " + Report.setUpOf(ours.subject());
        Function<String, Optional<Figure>> fastest = work -> Report.fastestRival(run, work);
        if (run.figures().stream().noneMatch(figure -> figure.role() == Role.USUAL)) {
            return List.of(row(name, "", run, ours, fastest));
        }
        return List.of(
                row(name, ", fastest pool", run, ours, fastest),
                row(name, ", usual pool", run, ours, work -> fastestWithUsualPool(run, work)));
    }

    private static Optional<Figure> fastestWithUsualPool(Run run, String work) {
        return run.figures().stream()
                .filter(figure -> figure.role() == Role.USUAL && figure.work().equals(work))
                .min(Comparator.comparingDouble(Figure::cost));
    }

    private static List<String> row(
            String name, String pool, Run run, Figure ours, Function<String, Optional<Figure>> rivalOf) {
        List<String> works = ManyCallers.CELLS.stream().map(Cell::title).toList();
        List<Figure> rivals =
                works.stream().flatMap(work -> rivalOf.apply(work).stream()).toList();
        String libraries = rivals.stream()
                .map(rival -> Report.libraryOf(rival.subject()))
                .distinct()
                .collect(joining(" or "));
        String theirConnections = rivals.stream()
                .flatMap(rival -> connections(run, rival).stream())
                .distinct()
                .collect(joining(" or "));
        Stream<String> ratios = works.stream()
                .map(work -> run.figure(work, ours.subject())
                        .flatMap(figure -> rivalOf.apply(work).flatMap(figure::relativeTo))
                        .map(Report::ratio)
                        .orElse("-"));
        return Stream.concat(
                        Stream.of(name, libraries + pool, Report.number(ours.median()) + " (" + theirConnections + ")"),
                        ratios)
                .toList();
    }
}
