package io.leasehold.repository;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A table in a page of the manual. Its cells are plain text: a link is replaced by its label. */
record ManualTable(List<String> head, List<List<String>> rows) {

    private static final Pattern TABLE = Pattern.compile("(?:^\\|.*\\n)++", Pattern.MULTILINE);
    private static final Pattern CODE = Pattern.compile("`([^`]+)`");

    static String page(String name) {
        try {
            return Files.readString(Path.of("../../docs", name));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The tables of a page whose first column has this title, from top to bottom. */
    static List<ManualTable> all(String page, String firstColumn) {
        return TABLE.matcher(page(page))
                .results()
                .map(table -> table.group().lines().map(ManualTable::cells).toList())
                .map(lines -> new ManualTable(lines.get(0), lines.subList(2, lines.size())))
                .filter(table -> table.head().get(0).equals(firstColumn))
                .toList();
    }

    static ManualTable first(String page, String firstColumn) {
        return all(page, firstColumn).stream()
                .findFirst()
                .orElseThrow(() -> new AssertionError(page + " has no table that begins with '" + firstColumn + "'"));
    }

    private static List<String> cells(String line) {
        return Stream.of(line.substring(1).split("\\|"))
                .map(cell -> cell.replaceAll("\\[([^]]*)]\\([^)]*\\)", "$1").strip())
                .toList();
    }

    /** What the first column writes as code. */
    List<String> names() {
        List<String> names = new ArrayList<>();
        rows.forEach(row -> names.addAll(codeIn(row.get(0))));
        return names;
    }

    /** The cells of a column, by each name in their row. */
    Map<String, String> column(String title) {
        Map<String, String> cells = new LinkedHashMap<>();
        for (List<String> row : rows) {
            codeIn(row.get(0)).forEach(name -> cells.put(name, row.get(head.indexOf(title))));
        }
        return cells;
    }

    static List<String> codeIn(String text) {
        return CODE.matcher(text).results().map(code -> code.group(1)).toList();
    }
}
