package io.leasehold.benchmarks;

import static io.leasehold.benchmarks.Figure.Role.LIMIT;
import static io.leasehold.benchmarks.Figure.Role.OURS;
import static io.leasehold.benchmarks.Figure.Role.RIVAL;
import static io.leasehold.benchmarks.Figure.Role.USUAL;
import static io.leasehold.benchmarks.Figure.Role.VARIANT;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Writes the tables of two pages from the stored samples: the comparison between the two marks of {@code PERFORMANCE.md}, and all figures below the
 * {@link #MARKER} of {@code benchmark-results.md}. Other text stays as it is.
 *
 * @param pages the new content of each file
 */
record Report(Map<Path, String> pages) {

    static final String OVERVIEW = "PERFORMANCE.md";
    static final String RESULTS = "benchmark-results.md";

    static final String MARKER = "<!-- ./benchmark writes everything below this line. -->";

    static final String BEGIN = "<!-- ./benchmark writes this comparison. -->";
    static final String END = "<!-- End of the comparison. -->";

    /** These describe one run, or the text of the page says them. */
    private static final Set<String> ONLY_IN_FILES = Set.of(
            Run.TTL, "command", "commit", "date", "load average before", "still getting faster after the warm-up");

    private static final String NO_RUN = "No run is stored. `./benchmark` makes one.\n";
    private static final List<String> COMPARED =
            Stream.of(Workload.values()).map(workload -> workload.title).toList();

    /** Reads the pages in the directory {@code docs}, if there are any, and the samples in the directory {@code results}. */
    static Report of(Path docs, Path results) throws IOException {
        List<Run> runs = runs(results);
        Map<Path, String> pages = new LinkedHashMap<>();
        pages.put(docs.resolve(OVERVIEW), overview(docs.resolve(OVERVIEW), runs));
        pages.put(docs.resolve(RESULTS), allFigures(docs.resolve(RESULTS), runs));
        return new Report(pages);
    }

    private static String overview(Path page, List<Run> runs) throws IOException {
        StringBuilder text = new StringBuilder(introduction(page, "# Performance\n\n" + BEGIN + END + "\n"));
        replaceBetween(text, BEGIN, END, comparison(runs));
        replaceBetween(text, ManyCallersComparison.BEGIN, ManyCallersComparison.END, ManyCallersComparison.table(runs));
        return text.toString();
    }

    private static void replaceBetween(StringBuilder text, String beginMark, String endMark, String table) {
        int begin = text.indexOf(beginMark);
        int end = text.indexOf(endMark);
        if (begin >= 0 && end > begin) {
            text.replace(begin + beginMark.length(), end, "\n\n" + table + "\n");
        }
    }

    private static String allFigures(Path page, List<Run> runs) throws IOException {
        StringBuilder text = new StringBuilder(introduction(page, "# Benchmark results\n\n"));
        text.append(MARKER).append('\n');
        Map<String, String> common =
                new TreeMap<>(runs.isEmpty() ? Map.of() : runs.get(0).setting());
        runs.forEach(run -> common.entrySet().retainAll(run.setting().entrySet()));
        text.append(paragraph(common));
        for (Run run : runs) {
            Map<String, String> own = new TreeMap<>(run.setting());
            own.keySet().removeAll(common.keySet());
            text.append("\n## %s\n\n%s%s"
                    .formatted(run.provider(), table(comparable(run), inComparison(run)), paragraph(own)));
            text.append(warmUps(run));
        }
        return text.toString();
    }

    void write() throws IOException {
        for (Map.Entry<Path, String> page : pages.entrySet()) {
            Files.writeString(page.getKey(), page.getValue());
        }
    }

    /** Returns the text above the {@link #MARKER}, or the whole page if it has none. */
    private static String introduction(Path page, String ifAbsent) throws IOException {
        String before = Files.exists(page) ? Files.readString(page) : ifAbsent;
        int marker = before.indexOf(MARKER);
        return marker < 0 ? before : before.substring(0, marker);
    }

    /** In the order of the suites. */
    static List<Run> runs(Path results) throws IOException {
        List<Run> runs = new ArrayList<>();
        try (Stream<Path> files = Files.list(Files.createDirectories(results))) {
            for (Path file : files.filter(path -> path.toString().endsWith(".json"))
                    .sorted()
                    .toList()) {
                runs.add(Run.read(file));
            }
        }
        List<String> order = Suites.ALL.stream().map(Suites.Suite::name).toList();
        runs.sort(Comparator.comparingInt(run -> order.indexOf(run.provider())));
        return runs;
    }

    /** A row for each suite that has another library, and for each further set-up of Leasehold. A cell is Leasehold's cost beside the library and set-up that is fastest in that workload. */
    static String comparison(List<Run> runs) {
        List<List<String>> rows = new ArrayList<>();
        rows.add(Stream.concat(Stream.of("suite", "beside"), COMPARED.stream()).toList());
        for (Run run : runs.stream().filter(Report::isCompared).toList()) {
            String libraries = COMPARED.stream()
                    .flatMap(work -> fastestRival(run, work).stream())
                    .map(rival -> libraryOf(rival.subject()))
                    .distinct()
                    .collect(joining(", "));
            List<String> row =
                    new ArrayList<>(List.of("[%1$s](%2$s#%1$s)".formatted(run.provider(), RESULTS), libraries));
            for (String work : COMPARED) {
                row.add(besideFastest(run, work).map(Report::ratio).orElse("-"));
            }
            rows.add(row);
            run.figures().stream()
                    .filter(figure -> figure.role() == VARIANT)
                    .map(Figure::subject)
                    .distinct()
                    .forEach(variant -> rows.add(rowOfVariant(run, variant)));
        }
        return runs.isEmpty() ? NO_RUN : markdown(rows);
    }

    /** The name of another library, without its version and set-up. */
    static String libraryOf(String subject) {
        return subject.replaceFirst(" \\d.*", "");
    }

    /** The short name of a further set-up of Leasehold. */
    static String setUpOf(String variant) {
        return variant.replaceFirst("^leasehold ", "").replaceFirst(":.*", "");
    }

    private static List<String> rowOfVariant(Run run, String variant) {
        List<String> row = new ArrayList<>(List.of(run.provider() + ", " + setUpOf(variant), "the same"));
        for (String work : COMPARED) {
            row.add(run.figure(work, variant)
                    .flatMap(ours -> fastestRival(run, work).flatMap(ours::relativeTo))
                    .map(Report::ratio)
                    .orElse("-"));
        }
        return row;
    }

    /** The figures of other libraries whose ratios stand in the comparison. */
    private static List<Figure> inComparison(Run run) {
        return isCompared(run)
                ? COMPARED.stream()
                        .flatMap(work -> fastestRival(run, work).stream())
                        .toList()
                : List.of();
    }

    /** A paragraph that says where the warm-up of a suite fell short of the method. Empty if it did not. */
    static String warmUps(Run run) {
        if (run.lacksCountedWarmUp()) {
            return "\nThis suite was measured " + Run.UNCOUNTED + ".\n";
        }
        String sentences = new TreeMap<>(run.setting())
                .entrySet().stream()
                        .filter(entry -> entry.getKey().startsWith(Run.WARM_UP))
                        .filter(entry -> !entry.getValue().equals(CountedWarmUp.COMPLETE))
                        .map(entry -> "The " + entry.getKey() + " " + entry.getValue() + ".\n")
                        .collect(joining());
        return sentences.isEmpty() ? "" : "\n" + sentences;
    }

    /** A suite with only one of these workloads, such as {@code raft}, compares logs and not locks. */
    private static boolean isCompared(Run run) {
        return COMPARED.stream()
                        .filter(work -> fastestRival(run, work).isPresent())
                        .count()
                > 1;
    }

    static Optional<Figure> besideFastest(Run run, String work) {
        return fastestRival(run, work).flatMap(rival -> run.ours(work).flatMap(ours -> ours.relativeTo(rival)));
    }

    /** Empty if the run has only usual set-ups, because the fastest one is unknown then. */
    static Optional<Figure> fastestRival(Run run, String work) {
        List<Figure> others = run.figures().stream()
                .filter(figure -> (figure.role() == RIVAL || figure.role() == USUAL)
                        && figure.work().equals(work))
                .toList();
        return others.stream().anyMatch(figure -> figure.role() == RIVAL)
                ? others.stream().min(Comparator.comparingDouble(Figure::cost))
                : Optional.empty();
    }

    /** Leaves out the empty Raft member of the suite {@code records}: filling the other member warms up only that one's JVM. */
    private static Run comparable(Run run) {
        List<Figure> figures = new ArrayList<>(run.figures());
        if (run.provider().equals("records")) {
            figures.removeIf(figure -> figure.role() == LIMIT && figure.work().startsWith("raft"));
        }
        return new Run(run.provider(), run.setting(), figures);
    }

    private static String paragraph(Map<String, String> setting) {
        String items = setting.entrySet().stream()
                .filter(entry -> !ONLY_IN_FILES.contains(entry.getKey()))
                .filter(entry -> !entry.getKey().startsWith(Run.WARM_UP))
                .map(entry -> "* " + entry.getKey() + ": " + entry.getValue() + "\n")
                .collect(joining());
        return items.isEmpty() ? "" : "\n" + items;
    }

    /** A row for each workload, and a column for each contender. */
    static String table(Run run) {
        return table(run, List.of());
    }

    private static String table(Run run, List<Figure> inComparison) {
        List<String> subjects = run.figures().stream()
                .sorted(Comparator.comparing(figure -> !isOurs(figure)))
                .map(Figure::subject)
                .distinct()
                .toList();
        Map<String, List<Figure>> works = run.figures().stream()
                .sorted(Comparator.comparingInt(
                        figure -> COMPARED.contains(figure.work()) ? COMPARED.indexOf(figure.work()) : COMPARED.size()))
                .collect(Collectors.groupingBy(Figure::work, LinkedHashMap::new, Collectors.toList()));
        List<List<String>> rows = new ArrayList<>();
        rows.add(Stream.concat(Stream.of("workload", "unit"), subjects.stream()).toList());
        works.forEach((work, figures) -> {
            List<String> row = new ArrayList<>(List.of(work, figures.get(0).unit()));
            for (String subject : subjects) {
                row.add(figures.stream()
                        .filter(figure -> figure.subject().equals(subject))
                        .findFirst()
                        .map(figure -> inComparison.contains(figure)
                                ? "**" + number(figure.median()) + "**"
                                : cell(figure, run.ours(work)))
                        .orElse(""));
            }
            rows.add(row);
        });
        return markdown(rows);
    }

    static boolean isOurs(Figure figure) {
        return figure.role() == OURS || figure.role() == VARIANT;
    }

    private static String cell(Figure figure, Optional<Figure> ours) {
        String ratio = isOurs(figure) || figure.work().equals(ManyCallers.CONNECTIONS)
                ? ""
                : ours.flatMap(one -> one.relativeTo(figure))
                        .map(found -> " (" + ratio(found) + ")")
                        .orElse("");
        return number(figure.median()) + ratio;
    }

    static String ratio(Figure ratio) {
        return markIfUnclear(ratio) + number(ratio.median()) + " x";
    }

    /** Marks a ratio whose rounds disagree on who is faster. */
    private static String markIfUnclear(Figure ratio) {
        return ratio.least() < 1 && ratio.most() > 1 ? "~" : "";
    }

    static String number(double value) {
        double size = Math.abs(value);
        String format = size >= 100 || value == Math.rint(value)
                ? "%,.0f"
                : size >= 10 ? "%.1f" : size >= 0.1 ? "%.2f" : "%.4f";
        return String.format(Locale.ROOT, format, value);
    }

    /** A table with aligned columns, so that it can also be read in a terminal. The first row is the heading. */
    static String markdown(List<List<String>> rows) {
        List<Integer> widths = IntStream.range(0, rows.get(0).size())
                .mapToObj(i ->
                        rows.stream().mapToInt(row -> row.get(i).length()).max().orElseThrow())
                .toList();
        String format = widths.stream().map(width -> "%-" + width + "s").collect(joining(" | ", "| ", " |\n"));
        String rule = widths.stream().map(width -> "-".repeat(width + 2)).collect(joining("|", "|", "|\n"));
        String heading = format.formatted(rows.get(0).toArray()) + rule;
        return heading
                + rows.stream()
                        .skip(1)
                        .map(row -> format.formatted(row.toArray()))
                        .collect(joining());
    }
}
