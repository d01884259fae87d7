package io.leasehold.cli.show;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.cli.Invocation;
import io.leasehold.cli.base.Console;
import io.leasehold.recipe.LeaseGroup;
import io.leasehold.recipe.Partitions;
import io.leasehold.recipe.Permits;
import io.leasehold.recipe.ReadWriteLeases;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the commands of an operator say about recipes, and which options of {@code exec} are refused with them. */
class RecipeCommandsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    private String provider = "local:" + UUID.randomUUID();
    private final LeaseClient client =
            LeaseClient.builder().uri(provider).holder(HolderId.of("ann")).open();
    private final List<Lease> held = new ArrayList<>();

    @AfterEach
    void close() {
        held.forEach(Lease::close);
        client.close();
    }

    private static LeaseSpec spec(String name) {
        return LeaseSpec.of(name).ttl(Duration.ofMinutes(10));
    }

    private Invocation run(String command, String... args) {
        return Invocation.of(Stream.concat(Stream.of(command, "--provider", provider), Stream.of(args))
                .toArray(String[]::new));
    }

    private List<String> list(String... args) {
        return run("list", args)
                .out()
                .lines()
                .skip(1)
                .map(row -> row.replaceAll(" +", " "))
                .toList();
    }

    private void holdTwoOfThreeExports() throws InterruptedException {
        Permits exports = Permits.of(client, spec("exports"), 3);
        held.add(exports.acquire(PATIENCE));
        held.add(exports.acquire(PATIENCE));
    }

    @Test
    void listHasOneRowForEachRecipeAmongThePlainKeys() throws Exception {
        holdTwoOfThreeExports();
        held.add(client.acquire(spec("exports"), PATIENCE));
        held.add(client.acquire(spec("exports/~permits"), PATIENCE));
        held.add(LeaseGroup.of(client, spec("a")).join());
        ReadWriteLeases.of(client, spec("orders")).acquireWrite(PATIENCE).close();

        assertThat(list())
                .containsExactly(
                        "held - - a/~group: 1 member",
                        "held " + held.get(2).token() + " ann exports",
                        "held " + held.get(3).token() + " ann exports/~permits",
                        "held - - exports/~permits: 2 of 3 held",
                        "free - - orders/~readwrite: no reader or writer");
    }

    @Test
    void thePrefixTheOptionAndJsonShowSingleKeys() throws Exception {
        holdTwoOfThreeExports();

        assertThat(list("exports/~permits")).containsExactly("held - - exports/~permits: 2 of 3 held");
        assertThat(list("exports/~permits/"))
                .hasSize(3)
                .contains(
                        "held " + held.get(0).token() + " ann " + held.get(0).key(),
                        "free "
                                + client.inspect("exports/~permits/queue-0")
                                        .orElseThrow()
                                        .token()
                                        .orElseThrow() + " ann exports/~permits/queue-0")
                .isEqualTo(list("--keys"));
        assertThat(list(held.get(1).key()))
                .containsExactly(
                        "held " + held.get(1).token() + " ann " + held.get(1).key());
        assertThat(run("list", "--json").out().lines())
                .hasSize(3)
                .allMatch(line -> line.contains("\"recipe\":\"exports/~permits\""));
    }

    @Test
    void partitionsShowTheirWorkers() throws Exception {
        Partitions.Listener idle = new Partitions.Listener() {
            @Override
            public void onAssigned(int partition, Lease lease) {}

            @Override
            public void onRevoked(int partition, Lease lease) {}
        };
        try (Partitions outbox =
                Partitions.start(client, LeaseSpec.of("outbox").ttl(Duration.ofSeconds(4)), 200, idle)) {
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(list())
                            .containsExactly("held - - outbox/~partitions: 200 of 200 held, 1 worker"));
            assertThat(run("inspect", "outbox").out()).contains("outbox/~partitions: ");
        }
    }

    @Test
    void keysMayComeInAnyOrderAndTwiceAndEachIsJudgedByTheTimeOfItsRead() throws Exception {
        holdTwoOfThreeExports();
        held.add(LeaseGroup.of(client, spec("exports/~permits/inner")).join());
        List<LeaseRecord> records = new ArrayList<>(client.admin().list("", PATIENCE));
        records.addAll(List.copyOf(records));

        assertThat(sum(records, held.get(0).key()))
                .containsExactly(
                        "overdue exports/~permits: 1 of 3 held, 1 overdue",
                        "held exports/~permits/inner/~group: 1 member");
    }

    private static List<String> sum(List<LeaseRecord> records, String readLate) throws IOException {
        List<String> rows = new ArrayList<>();
        try (RecipeSums sums = new RecipeSums()) {
            for (LeaseRecord record : records) {
                RecordView key = new RecordView(record, record.key().equals(readLate) ? Instant.MAX : Instant.now());
                sums.add(RecipeView.recipeOf(key, "").orElseThrow(), key);
            }
            sums.forEach(recipe -> rows.add(recipe.state() + " " + recipe.label()));
        }
        return rows;
    }

    @Test
    void inspectOfTheNameOrOfTheRowSumsTheRecipeUp() throws Exception {
        holdTwoOfThreeExports();
        held.add(ReadWriteLeases.of(client, spec("exports")).acquireRead(PATIENCE));

        assertThat(run("inspect", "exports").out())
                .contains("unused", "exports/~permits: 2 of 3 held", "exports/~readwrite: 1 reader")
                .contains("'leasehold list exports/~permits/' shows its keys");
        JsonNode row =
                Console.parseJson(run("inspect", "--json", "exports/~permits").out());
        assertThat(row.path("state").asText()).isEqualTo("unused");
        assertThat(row.path("recipes").toString())
                .isEqualTo(
                        "[{\"key\":\"exports/~permits\",\"state\":\"held\",\"name\":\"exports\",\"kind\":\"permits\","
                                + "\"count\":3,\"held\":2,\"waiting\":0,\"overdue\":0,\"summary\":\"2 of 3 held\"}]");
        assertThat(run("inspect", "--json", "export").out()).doesNotContain("recipe");
        assertThat(run("inspect", "k".repeat(512)).exitCode()).isZero();
    }

    @Test
    void revokeOfTheNameChangesNothingAndSaysWhatToDo() throws Exception {
        holdTwoOfThreeExports();

        Invocation byName = run("revoke", "exports", "--why", "hangs");
        assertThat(byName.exitCode()).isZero();
        assertThat(byName.out())
                .contains("nothing was changed", "2 of 3 held", "by its own key", "leasehold list exports/~permits/");
        assertThat(list()).containsExactly("held - - exports/~permits: 2 of 3 held");

        assertThat(run("revoke", held.get(0).key(), "--why", "hangs").out()).startsWith("revoked ");
        assertThat(list()).containsExactly("revoked - - exports/~permits: 2 of 3 held");
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 1_000})
    void anImportTakesAnyHigherTermAndLeavesTheSeatsAsTheyWere(long term) throws Exception {
        int seats = 8;
        LeaseGroup before = LeaseGroup.of(client, spec("readers"));
        for (int member = 0; member < seats; member++) {
            held.add(before.join());
        }
        String file = directory.resolve("export").toString();
        assertThat(run("export", file).out()).contains("exported 9 keys");

        provider = "file://" + directory.resolve("other");
        assertThat(run("import", file, "--term", "1").err()).contains("must be above 1");
        assertThat(run("import", file, "--term", "" + term).exitCode()).isZero();

        assertThat(list()).containsExactly("unused - - readers/~group: 0 members");
        try (LeaseClient moved = LeaseClient.open(provider)) {
            LeaseGroup after = LeaseGroup.of(moved, spec("readers"));
            List<Lease> members = new ArrayList<>();
            for (int member = 0; member < seats; member++) {
                members.add(after.join());
            }
            assertThat(members).allMatch(member -> member.token().term() == term);
            assertThat(LeaseGroup.of(moved, spec("readers")).members()).hasSize(seats);
            assertThat(moved.inspect("readers/~group/size-1").orElseThrow().term())
                    .as("the cleanup keeps the size")
                    .isEqualTo(term + 1);
            assertThat(list("--keys")).hasSize(seats + 1);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--permits 0 k|--permits is 0; it must be from 1 to 1024",
                "--permits 1025 k|--permits is 1025; it must be from 1 to 1024",
                "--permits 2 --changing-from 0 k|--changing-from is 0; it must be from 1 to 1024",
                "--changing-from 2 k|--changing-from needs --permits",
                "--permits many k|'many'",
                "--permits 2 --shared k|--permits and --shared exclude each other",
                "--shared --exclusive k|--shared and --exclusive exclude each other",
                "--shared --term 2 k|give it only to the writer",
                "--exclusive LONG|481 UTF-8 bytes; the limit is 480"
            })
    void execRefusesWrongOptionsBeforeItSendsAnything(String options, String error) {
        Invocation refused = run("exec", (options.replace("LONG", "k".repeat(481)) + " -- true").split(" "));
        assertThat(refused.exitCode()).isEqualTo(64);
        assertThat(refused.err()).contains(error).hasLineCount(1);
        assertThat(list()).isEmpty();
    }

    @Test
    void theGateRefusesAReader() throws Exception {
        held.add(ReadWriteLeases.of(client, spec("orders")).acquireRead(PATIENCE));
        Path gate = directory.resolve("gate");
        Invocation refused =
                Invocation.of("gate", "--fence", held.get(0).fence().text(), gate.toString(), "--", "true");
        assertThat(refused.exitCode()).isEqualTo(64);
        assertThat(refused.err()).contains("is the lease of a reader", "--exclusive");
        assertThat(gate).doesNotExist();
    }
}
