package io.leasehold.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Today's recipes write each key and attribute that released ones wrote, so that the clients of a release see what newer ones hold. */
class RecipeKeysTest {

    @TempDir
    Path work;

    @Test
    void todaysRecipesWriteWhatReleasedOnesLookFor() throws Exception {
        Set<String> today;
        try (LeaseClient client = LeaseClient.open(store("today").start());
                RecipeScenario recipes = new RecipeScenario(client, LeaseSpec.DEFAULT_TTL)) {
            recipes.play();
            today = facts(client);
        }
        List<Sample> samples = Sample.all().stream()
                .filter(sample -> sample.store().equals("file") && !sample.isEarly())
                .toList();
        assertThat(samples).isNotEmpty();
        for (Sample sample : samples) {
            try (LeaseClient client = LeaseClient.open(store(sample.commit()).startWith(sample.directory()))) {
                assertThat(today).as("the keys and attributes of %s", sample).containsAll(facts(client));
            }
        }
    }

    private FileStore store(String name) throws Exception {
        return new FileStore(Files.createDirectory(work.resolve(name)));
    }

    /** Each key, and each attribute with its key, without what differs between two runs. */
    private static Set<String> facts(LeaseClient client) throws InterruptedException {
        Set<String> facts = new TreeSet<>();
        for (LeaseRecord record : client.admin().list(RecipeScenario.PREFIX, Sample.TIMEOUT)) {
            String key = record.key().replaceFirst("/seat-\\d+$", "/seat-N");
            facts.add(key);
            record.attributes().forEach((name, value) -> {
                if (!name.equals(LeaseSpec.MINIMUM_HOLD)) { // a slow run has outlasted it
                    facts.add(key + ": " + name + "=" + withoutRandomParts(record, name, value));
                }
            });
        }
        return facts;
    }

    private static String withoutRandomParts(LeaseRecord record, String attribute, String value) {
        return switch (attribute) {
            case "leasehold.closed" -> value.replace(Long.toString(record.term()), "ITS TERM");
            case "leasehold.since" -> value.replaceFirst("^\\d{13}$", "MILLISECONDS");
            case "leasehold.call" -> {
                String call = value.replaceFirst(" [0-9a-f]{16}$", " ID");
                // ShedLock names no scheduled time, so its call has the time of the clock
                yield record.key().endsWith("/shedlock") ? call.replaceFirst("^\\d{13} ", "MILLISECONDS ") : call;
            }
            case "leasehold.instance" -> "ID";
            case "leasehold.workers" -> value.replaceFirst("-[0-9a-f]+$", "-SUM");
            default -> value;
        };
    }
}
