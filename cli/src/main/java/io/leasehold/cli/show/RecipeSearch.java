package io.leasehold.cli.show;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.recipe.RecipeKey;
import io.leasehold.recipe.RecipeKey.Kind;
import io.leasehold.recipe.RecipeKey.Part;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the recipes that a user may have meant by a key that nobody holds. */
public final class RecipeSearch {

    private static final Logger LOG = LoggerFactory.getLogger(RecipeSearch.class);
    private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(30);

    /** So many seats or permits are read. Readers and members take one of these seats before any other. */
    private static final int FIRST = 4;

    private RecipeSearch() {}

    /**
     * Takes the name of recipes, or one recipe as {@code list} shows it. For a name it reads a few keys first, because a listing goes through the whole
     * store on some providers. It is only a hint then, which the user may lack the permission for, so an error ends the search and not the command.
     */
    public static List<RecipeView> find(LeaseClient client, String key) throws InterruptedException {
        if (RecipeKey.isRecipe(key)) {
            return read(client, key).stream().toList();
        }
        List<RecipeView> found = new ArrayList<>();
        if (RecipeKey.parse(key).isPresent()
                || key.getBytes(StandardCharsets.UTF_8).length > RecipeKey.MAX_NAME_BYTES) {
            return List.copyOf(found);
        }
        try {
            for (Kind kind : Kind.values()) {
                for (RecipeKey likely : likelyKeys(key, kind)) {
                    if (client.inspect(likely.key()).isPresent()) {
                        read(client, likely.recipe()).ifPresent(found::add);
                        break;
                    }
                }
            }
        } catch (LeaseException | UnsupportedOperationException e) {
            LOG.debug("the recipes of '{}' cannot be read", key, e);
        }
        return List.copyOf(found);
    }

    private static List<RecipeKey> likelyKeys(String name, Kind kind) {
        Stream<RecipeKey> keys = switch (kind) {
            case GROUP -> first(FIRST, name, kind, Part.SEAT);
            case PARTITIONS -> first(1, name, kind, Part.PARTITION);
            case PERMITS -> Stream.concat(first(1, name, kind, Part.QUEUE), first(FIRST, name, kind, Part.PERMIT));
            case READWRITE -> Stream.concat(first(1, name, kind, Part.WRITER), first(FIRST, name, kind, Part.SEAT));
        };
        return keys.toList();
    }

    private static Stream<RecipeKey> first(int count, String name, Kind kind, Part part) {
        return IntStream.range(0, count).mapToObj(number -> new RecipeKey(name, kind, part, number));
    }

    private static Optional<RecipeView> read(LeaseClient client, String recipe) throws InterruptedException {
        Map<String, RecordView> keys = new HashMap<>();
        client.admin()
                .scan(
                        recipe + "/",
                        PAGE_TIMEOUT,
                        (records, unreadable) -> records.stream()
                                .map(record -> new RecordView(record, Instant.now()))
                                .filter(key -> RecipeView.recipeOf(key, recipe).equals(Optional.of(recipe)))
                                .forEach(key -> keys.put(key.key(), key)));
        return keys.isEmpty() ? Optional.empty() : Optional.of(RecipeView.of(keys.values()));
    }
}
