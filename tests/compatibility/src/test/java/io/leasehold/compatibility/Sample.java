package io.leasehold.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** What a release left in a store after the {@link Scenario}, and what that release itself read from it. */
record Sample(String commit, String store) {

    static final String LIST = "list.jsonl";
    static final String EXPORT = "export.jsonl";
    static final String HISTORY = "history.jsonl";
    static final String REPORT = "check.json";
    static final String LARGE_GATE = GateScenario.LARGE + ".zip";
    static final String MOVES = MoveScenario.DIRECTORY + ".zip";
    static final Duration TIMEOUT = Duration.ofMinutes(1);

    private static final Path DATA = Path.of("src/test/resources/data").toAbsolutePath();
    private static final ObjectMapper JSON = new ObjectMapper();

    private static final Set<String> EARLY = Set.of("67697c39", "1a1d4582", "1b8e75a0");
    private static final Set<String> OF_SECOND_SCENARIO = Set.of("d1fec402", "def7767d");
    private static final String OF_THIRD_SCENARIO = "3ab54918";
    private static final Set<String> OF_FOURTH_SCENARIO = Set.of("15f443de", "a97dba53", "63da64db", "4e01f1d0");

    static List<Sample> all() throws IOException {
        try (Stream<Path> directories = Files.walk(DATA, 2)) {
            return directories
                    .map(DATA::relativize)
                    .filter(path -> path.getNameCount() == 2)
                    .sorted()
                    .map(path -> new Sample(
                            path.getName(0).toString(), path.getName(1).toString()))
                    .toList();
        }
    }

    /** Whether it was written before the scenario had a lowest term, recipes and pruned gates. */
    boolean isEarly() {
        return EARLY.contains(commit);
    }

    /** Whether the scenario had manifests, moves, closed seats and permits whose number changes. */
    boolean isOfThirdScenarioOrLater() {
        return !isEarly() && !OF_SECOND_SCENARIO.contains(commit);
    }

    /** Whether the scenario had the gates in MongoDB and DynamoDB, an aborted move, lasting revocations, an early run and {@code exec}. */
    boolean isOfFourthScenarioOrLater() {
        return isOfThirdScenarioOrLater() && !commit.equals(OF_THIRD_SCENARIO);
    }

    /** Whether the scenario had a restart, and a new key began at the time on every store. */
    boolean isOfFifthScenarioOrLater() {
        return isOfFourthScenarioOrLater() && !OF_FOURTH_SCENARIO.contains(commit);
    }

    boolean hasEpochNote() {
        return isOfFifthScenarioOrLater() && LossyStore.STORES.contains(store);
    }

    boolean hasDatabaseGate() {
        return isOfFourthScenarioOrLater() && DatabaseGate.STORES.contains(store);
    }

    boolean hasManifest() {
        return isOfThirdScenarioOrLater() && ManifestScenario.STORES.contains(store);
    }

    /** MinIO ignores the condition of a deletion, so no key is forgotten there. */
    boolean hasPrunedGates() {
        return !isEarly() && !store.equals("s3");
    }

    Path directory() {
        return DATA.resolve(commit).resolve(store);
    }

    Path file(String name) {
        return directory().resolve(name);
    }

    boolean has(String name) {
        return Files.exists(file(name));
    }

    /** The objects of a file of JSON lines, by their keys. */
    Map<String, JsonNode> records(String name) throws IOException {
        return byKey(Files.readString(file(name)));
    }

    static Map<String, JsonNode> byKey(String lines) throws IOException {
        Map<String, JsonNode> records = new TreeMap<>();
        for (String line : lines.lines().toList()) {
            JsonNode record = JSON.readTree(line);
            if (record.has("key")) {
                records.put(record.get("key").asText(), record);
            }
        }
        return records;
    }

    /** Those that passed the gates, oldest first. */
    List<Fence> fences() throws IOException {
        return Files.readAllLines(file("fences.txt")).stream().map(Fence::parse).toList();
    }

    /** Takes all keys that the release has used, also those that it has forgotten. Each token must be above the release's last one. */
    List<Fence> requireHigherTokens(LeaseClient client, UnaryOperator<LeaseSpec> inTerm) throws Exception {
        Map<String, FencingToken> last = new TreeMap<>();
        fences().forEach(fence -> last.put(fence.key(), fence.token()));
        records(LIST).forEach((key, record) -> {
            if (record.has("token") && !key.startsWith("leasehold/")) {
                last.put(key, FencingToken.parse(record.get("token").asText()));
            }
        });
        assertThat(last).containsKeys("orders", "forgotten", "term", "reserved", "held", "revoked", "shard/8");

        Map<String, Future<Lease>> asked = new LinkedHashMap<>();
        last.keySet().forEach(key -> asked.put(key, client.acquireAsync(inTerm.apply(LeaseSpec.of(key)), TIMEOUT)));
        List<Fence> fences = new ArrayList<>();
        for (String key : asked.keySet()) {
            try (Lease lease = asked.get(key).get()) {
                assertThat(lease.token()).as("the next token of '%s'", key).isGreaterThan(last.get(key));
                fences.add(lease.fence());
            }
        }
        return fences;
    }

    @Override
    public String toString() {
        return store + " of " + commit;
    }
}
