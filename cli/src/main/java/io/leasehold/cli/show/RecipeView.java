package io.leasehold.cli.show;

import io.leasehold.LeaseRecord;
import io.leasehold.recipe.RecipeKey;
import io.leasehold.recipe.RecipeStatus;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Shows all keys of a recipe as one thing.
 *
 * @param state that of the key which needs attention most
 */
public record RecipeView(RecipeStatus status, String state, String stateInJson) {

    /** Sums up one view of each key of a recipe. */
    public static RecipeView of(Collection<RecordView> keys) {
        Set<String> over =
                keys.stream().filter(RecordView::isOver).map(RecordView::key).collect(Collectors.toSet());
        List<LeaseRecord> records = keys.stream().map(RecordView::record).toList();
        return new RecipeView(
                RecipeStatus.of(records, record -> over.contains(record.key())),
                mostUrgent(keys.stream().map(RecordView::state)),
                mostUrgent(keys.stream().map(RecordView::stateInJson)));
    }

    private static String mostUrgent(Stream<String> states) {
        return states.min(Comparator.comparingInt(RecordView.STATES::indexOf)).orElseThrow();
    }

    /**
     * The recipe that stands for a key. A damaged record stands for itself, and so does each key if a prefix selects only some of its recipe.
     *
     * @param prefix of all keys that are shown
     */
    public static Optional<String> recipeOf(RecordView key, String prefix) {
        return RecipeKey.parse(key.key())
                .map(RecipeKey::recipe)
                .filter(recipe -> key.damage().isEmpty() && recipe.startsWith(prefix));
    }

    /** The recipe, and what its keys say. */
    public String label() {
        return status.toString();
    }

    /** Says how to get at the single keys. */
    public String advice() {
        return "'leasehold list " + status.recipe() + "/' shows its keys";
    }

    public Map<String, Object> fields() {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("key", status.recipe());
        fields.put("state", stateInJson);
        fields.put("name", status.name());
        fields.put("kind", status.kind().name().toLowerCase(Locale.ROOT));
        status.count().ifPresent(count -> fields.put("count", count));
        fields.put("held", status.held());
        fields.put("waiting", status.waiting());
        fields.put("overdue", status.overdue());
        fields.put("summary", status.text());
        return fields;
    }
}
