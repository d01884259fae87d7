package io.leasehold.cli.show;

import io.leasehold.cli.base.SortedLines;
import io.leasehold.recordstore.json.RecordCodec;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;

/** Sums up any number of recipes, whose keys come in any order and perhaps twice. Only the keys of one recipe have to fit into memory. */
final class RecipeSums implements Closeable {

    /** No key has it, so the keys of a recipe sort next to each other. */
    private static final String SEPARATOR = "\n";

    private final SortedLines lines = new SortedLines();

    void add(String recipe, RecordView key) {
        String order = recipe + SEPARATOR + key.key();
        String record = new String(RecordCodec.encode(key.record()), StandardCharsets.UTF_8);
        lines.add(order, String.join(SEPARATOR, order, key.now().toString(), record));
    }

    /** Call it once, after the last key. */
    void forEach(Consumer<RecipeView> action) {
        List<RecordView> keys = new ArrayList<>();
        String recipe = "";
        for (Iterator<String> sorted = lines.sorted(); sorted.hasNext(); ) {
            String[] cells = sorted.next().split(SEPARATOR, 4);
            if (!cells[0].equals(recipe)) {
                sumUp(keys, action);
                recipe = cells[0];
            }
            keys.add(new RecordView(
                    RecordCodec.decode(cells[1], cells[3].getBytes(StandardCharsets.UTF_8)), Instant.parse(cells[2])));
        }
        sumUp(keys, action);
    }

    private static void sumUp(List<RecordView> keys, Consumer<RecipeView> action) {
        if (!keys.isEmpty()) {
            action.accept(RecipeView.of(keys));
            keys.clear();
        }
    }

    @Override
    public void close() throws IOException {
        lines.close();
    }
}
