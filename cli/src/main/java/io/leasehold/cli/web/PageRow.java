package io.leasehold.cli.web;

import io.leasehold.LeaseRecord;
import io.leasehold.cli.show.RecipeView;
import io.leasehold.cli.show.RecordView;
import java.text.Normalizer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Shows a key or a recipe as a row of the web page. It caches the values by which rows are counted and sorted.
 *
 * @param views one for each key of the row
 */
record PageRow(
        List<RecordView> views,
        Optional<RecipeView> recipe,
        String key,
        String state,
        Instant since,
        Instant until,
        int waiting) {

    static PageRow of(RecordView view, Instant lastChange) {
        LeaseRecord record = view.record();
        return new PageRow(
                List.of(view),
                Optional.empty(),
                view.key(),
                view.state(),
                record.namesLease() ? record.acquiredAt() : lastChange,
                record.namesLease() ? record.expiresAt() : Instant.MAX,
                record.queue().size());
    }

    /** Puts one row in the place of all keys for which the function gives the same recipe. */
    static List<PageRow> withRecipes(List<PageRow> keys, Function<RecordView, Optional<String>> recipeOf) {
        List<PageRow> rows = new ArrayList<>();
        Map<String, List<PageRow>> recipes = new HashMap<>();
        for (PageRow row : keys) {
            recipeOf.apply(row.views.get(0))
                    .map(recipe -> recipes.computeIfAbsent(recipe, unused -> new ArrayList<>()))
                    .orElse(rows)
                    .add(row);
        }
        recipes.values().forEach(recipe -> rows.add(ofRecipe(recipe)));
        return rows;
    }

    private static PageRow ofRecipe(List<PageRow> keys) {
        List<RecordView> views = keys.stream().map(row -> row.views.get(0)).toList();
        RecipeView recipe = RecipeView.of(views);
        return new PageRow(
                views,
                Optional.of(recipe),
                recipe.status().recipe(),
                recipe.state(),
                Collections.max(keys.stream().map(PageRow::since).toList()),
                Collections.min(keys.stream().map(PageRow::until).toList()),
                recipe.status().waiting());
    }

    Map<String, Object> fields() {
        Map<String, Object> fields = recipe.map(RecipeView::fields).orElseGet(views.get(0)::fields);
        fields.put("shownState", state);
        heldSince().ifPresent(since -> fields.put("heldSince", since));
        if (recipe.isEmpty()) {
            fields.put("shownWaiters", views.get(0).waitersWithHints());
            fields.put("mayBeWatchedFirst", views.get(0).mayBeWatchedFirst());
        }
        return fields;
    }

    /** Of a recipe, that of its oldest lease. */
    private Optional<Instant> heldSince() {
        return views.stream()
                .filter(PageRow::showsHolder)
                .map(view -> view.record().acquiredAt())
                .min(Comparator.naturalOrder());
    }

    private static boolean showsHolder(RecordView view) {
        return List.of("held", "overdue", "revoked", "minimum-hold").contains(view.state());
    }

    /** Empty if the row shows none. */
    private String holder() {
        return recipe.isEmpty() && showsHolder(views.get(0)) ? views.get(0).holder() : "";
    }

    /** The form in which texts are compared. Upper case has one form of each letter, where lower case has two of the Greek sigma. */
    static String forSearch(String text) {
        return Normalizer.normalize(text.toUpperCase(Locale.ROOT), Normalizer.Form.NFC);
    }

    /** Whether a key, its holder or a waiter has that text, which is in the form {@link #forSearch}. */
    boolean has(String wanted) {
        return views.stream()
                .flatMap(view -> Stream.concat(
                        Stream.of(view.key(), showsHolder(view) ? view.holder() : ""),
                        view.record().queue().stream()
                                .map(waiter -> waiter.holder().text())))
                .anyMatch(text -> forSearch(text).contains(wanted));
    }

    static Comparator<PageRow> order(String name) {
        Comparator<PageRow> newest = Comparator.comparing(PageRow::since).reversed();
        Comparator<PageRow> chosen = switch (name) {
            case "key" -> Comparator.comparing(PageRow::key);
            case "holder" ->
                Comparator.comparing((PageRow row) -> row.holder().isEmpty()).thenComparing(PageRow::holder);
            case "since" -> newest;
            case "longest" ->
                Comparator.comparing((PageRow row) -> !row.state().equals("held"))
                        .thenComparing(row -> row.heldSince().orElse(Instant.MAX));
            case "left" -> Comparator.comparing(PageRow::until);
            case "waiters" -> Comparator.comparingInt(row -> -row.waiting());
            default -> Comparator.comparingInt(row -> RecordView.STATES.indexOf(row.state()));
        };
        return chosen.thenComparing(newest).thenComparing(PageRow::key);
    }
}
