package io.leasehold.benchmarks;

import io.leasehold.benchmarks.ManyCallers.Cell;
import io.leasehold.benchmarks.ManyCallers.Load;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Puts the load of {@link ManyCallers} on each {@link LeaseApi}, and compares what a key costs with what it costs through {@code acquire}. */
final class ApiBenchmarks {

    private ApiBenchmarks() {}

    static void measure(SuiteRun run, Server server, Load load) throws Exception {
        List<PooledLibrary> apis = Stream.of(LeaseApi.values())
                .map(api -> PooledLibrary.of(api::on))
                .toList();
        ManyCallers.measure(run, server, apis, load);
    }

    /** A row for each API. A cell has the keys a second, and the cost of a key divided by its cost with {@code acquire}. */
    static String table(Run run, List<Cell> cells) {
        List<List<String>> rows = new ArrayList<>();
        rows.add(Stream.concat(
                        Stream.of("keys a second (cost beside acquire)"),
                        cells.stream().map(Cell::title))
                .toList());
        for (LeaseApi api : LeaseApi.values()) {
            rows.add(Stream.concat(Stream.of(api.title), cells.stream().map(cell -> text(run, cell, api)))
                    .toList());
        }
        return Report.markdown(rows);
    }

    private static String text(Run run, Cell cell, LeaseApi api) {
        return keysPerSecond(run, cell, api)
                .flatMap(figure -> keysPerSecond(run, cell, LeaseApi.ACQUIRE)
                        .flatMap(figure::relativeTo)
                        .map(ratio -> Report.number(figure.median()) + " (" + Report.ratio(ratio) + ")"))
                .orElse("-");
    }

    private static Optional<Figure> keysPerSecond(Run run, Cell cell, LeaseApi api) {
        return run.figure(cell.title(), api.title).map(calls -> calls.times(api.keysPerCall()));
    }
}
