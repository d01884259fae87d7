package io.leasehold.cli.show;

import com.fasterxml.jackson.databind.util.RawValue;
import io.leasehold.cli.base.Console;
import io.leasehold.cli.base.SortedLines;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;

/** Prints the output of {@code leasehold list}: any number of keys in their order, and those that cannot be read last. */
final class Listing implements Closeable {

    private static final List<String> HEADING = List.of("STATE", "TOKEN", "HOLDER", "KEY");
    private static final int ROWS_AT_A_TIME = 1_000;

    /** Of the cells of a line. Only the last cell can have it too. */
    private static final String SEPARATOR = "\n";

    private final Console console;
    private final boolean isJson;
    private final SortedLines lines = new SortedLines();

    private final RecipeSums recipes = new RecipeSums();

    /** Of all columns but the last. */
    private final int[] widths =
            HEADING.stream().limit(HEADING.size() - 1).mapToInt(String::length).toArray();

    private long rows = 1;

    Listing(Console console, boolean isJson) {
        this.console = console;
        this.isJson = isJson;
    }

    void add(RecordView view) {
        String order = (view.damage().isEmpty() ? "0" : "1") + view.key();
        if (isJson) {
            lines.add(order, Console.toJson(view.fields()));
            return;
        }
        add(order, List.of(view.state(), view.token(), view.holderWithHint(), view.label()));
    }

    /** Counts a key in the row of its recipe. Only for text. */
    void addTo(String recipe, RecordView key) {
        recipes.add(recipe, key);
    }

    private void add(RecipeView recipe) {
        // a plain key may have the text of the recipe, but no key has a line end
        add("0" + recipe.status().recipe() + SEPARATOR, List.of(recipe.state(), "-", "-", recipe.label()));
    }

    private void add(String order, List<String> cells) {
        for (int i = 0; i < widths.length; i++) {
            widths[i] = Math.max(widths[i], cells.get(i).length());
        }
        rows++;
        lines.add(order, String.join(SEPARATOR, cells));
    }

    /** Stops when nobody reads the output any more. */
    void print() {
        recipes.forEach(this::add);
        Iterator<String> sorted = lines.sorted();
        if (isJson) {
            while (sorted.hasNext() && !console.isBroken()) {
                console.json(new RawValue(sorted.next()));
            }
            return;
        }
        List<List<String>> table = new ArrayList<>(List.of(aligned(HEADING)));
        do {
            while (sorted.hasNext() && table.size() < ROWS_AT_A_TIME) {
                table.add(aligned(List.of(sorted.next().split(SEPARATOR, HEADING.size()))));
            }
            console.table(table);
            table.clear();
        } while (sorted.hasNext() && !console.isBroken());
    }

    /** The console aligns only the rows that it gets at a time. */
    private List<String> aligned(List<String> cells) {
        if (rows <= ROWS_AT_A_TIME) {
            return cells;
        }
        return IntStream.range(0, cells.size())
                .mapToObj(i -> cells.get(i)
                        + " "
                                .repeat(
                                        i < widths.length
                                                ? widths[i] - cells.get(i).length()
                                                : 0))
                .toList();
    }

    @Override
    public void close() throws IOException {
        try (recipes) {
            lines.close();
        }
    }
}
