package io.leasehold.cli;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that show who holds what: {@code inspect}, {@code list}, {@code watch} and {@code top}. */
final class ShowCommands {

    private ShowCommands() {}

    @Command(
            name = "inspect",
            header = "Show who holds KEY.",
            description = """
                    The state of KEY is one of these:
                      unused    Nobody has held it, or its record was deleted.
                      free      Nobody holds it.
                      reserved  Nobody holds it. For a while, only the successor that was named can get it.
                      held      Somebody holds it.
                      revoked   An operator took it away from its holder.
                      overdue   The holder should have extended its lease by now.
                    This command uses the clock of this host. A client that waits for KEY decides by its own clock when an \
                    overdue lease ends.

                    If nobody holds KEY and it is the name of a recipe, such as that of 'exec --permits', a summary of the \
                    recipe follows.""",
            footer = "  leasehold inspect --json nightly-report")
    static final class InspectCommand extends ProviderCommand {

        @Parameters(paramLabel = "KEY", description = "The key.")
        private String key = "";

        @Override
        public Integer call() throws InterruptedException {
            try (LeaseClient client = open()) {
                LeaseRecord record = client.inspect(key).orElseGet(() -> LeaseRecord.neverUsed(key));
                RecordView view = new RecordView(record, Instant.now());
                List<RecipeView> recipes = record.namesLease() ? List.of() : RecipeSearch.find(client, key);
                if (json) {
                    Map<String, Object> fields = view.fields();
                    if (!recipes.isEmpty()) {
                        fields.put(
                                "recipes",
                                recipes.stream().map(RecipeView::fields).toList());
                    }
                    console.json(fields);
                } else {
                    console.table(RecordFacts.of(view));
                    recipes.forEach(recipe -> console.line("\n" + recipe.label() + "\n" + recipe.advice()));
                }
                return ExitCode.OK;
            }
        }
    }

    @Command(
            name = "list",
            header = "List the keys that have a record in the store.",
            description = """
                    A free key is listed until the cleanup or 'leasehold forget' deletes its record. \
                    Records that cannot be read come last, each with the reason.

                    The keys of a recipe share one row, such as 'exports/~permits: 2 of 3 held'. It has the state of the key \
                    that needs attention most. To see the keys of one recipe, give it as PREFIX with a slash at its end. \
                    With --json, each key has its own line.""",
            footerHeading = "%nExamples:%n",
            footer = {"  leasehold list orders/", "  leasehold list exports/~permits/"})
    static final class ListCommand extends ProviderCommand {

        private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(30);

        @Parameters(arity = "0..1", paramLabel = "PREFIX", description = "Show only keys that start with PREFIX.")
        private String prefix = "";

        @Option(names = "--keys", description = "Show each key of a recipe in a row of its own.")
        private boolean showsKeys;

        @Override
        public Integer call() throws IOException, InterruptedException {
            try (Listing listing = new Listing(console, json)) {
                try (LeaseClient client = open();
                        Progress progress = new Progress(console, "read")) {
                    client.admin().scan(prefix, PAGE_TIMEOUT, (records, unreadable) -> {
                        Instant now = Instant.now();
                        records.forEach(record -> add(new RecordView(record, now), listing));
                        unreadable.forEach(damage -> listing.add(RecordView.of(damage)));
                        progress.add(records.size());
                    });
                }
                listing.print();
            }
            return ExitCode.OK;
        }

        private void add(RecordView key, Listing listing) {
            RecipeView.recipeOf(key, prefix)
                    .filter(recipe -> !json && !showsKeys)
                    .ifPresentOrElse(recipe -> listing.addTo(recipe, key), () -> listing.add(key));
        }
    }

    @Command(
            name = "watch",
            header = "Show each change of KEY until you interrupt it.",
            description = """
                    Prints the current state, and then one line for each change. If the state changes twice in a short time, \
                    the first change may be left out.""",
            footer = "  leasehold watch --json leader | jq -r .holder")
    static final class WatchCommand extends ProviderCommand {

        @Parameters(paramLabel = "KEY", description = "The key.")
        private String key = "";

        private final CountDownLatch readerGone = new CountDownLatch(1);

        @Override
        public Integer call() throws InterruptedException {
            try (LeaseClient client = open()) {
                Watch watch = client.watch(key, this::print);
                readerGone.await();
                watch.close();
                return ExitCode.OK;
            }
        }

        private void print(LeaseRecord record) {
            RecordView view = new RecordView(record, Instant.now());
            print(view.now() + " " + view.line(), view.fields());
            if (console.isBroken()) {
                readerGone.countDown();
            }
        }
    }

    @Command(
            name = "top",
            header = "Show the keys of a store, and refresh the list.",
            description = """
                    Held keys come first, and among keys of one state those that changed last. LASTS is the time until the \
                    lease ends if its holder does not extend it, by the clock of this host. SINCE is the time since top saw \
                    the last grant or release.

                    On a terminal, each list replaces the one before. Otherwise, and with --json, top prints one list below \
                    the other. Each refresh reads every key, so use --prefix if there are many.""",
            footer = "  leasehold top --prefix orders/ etcd://db1:2379")
    static final class TopCommand extends ProviderCommand {

        private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(30);

        private static final String CLEAR_SCREEN = "\033[H\033[2J";

        @Parameters(arity = "0..1", paramLabel = "URI", description = "The store. Default: see --provider.")
        private String uri = "";

        @Option(names = "--prefix", paramLabel = "TEXT", description = "Show only keys that start with TEXT.")
        private String prefix = "";

        @Option(names = "--every", paramLabel = "TIME", defaultValue = "2s", description = """
                The time between two refreshes. Default: ${DEFAULT-VALUE}.""")
        private Duration period = Duration.ZERO;

        @Option(names = "--rows", paramLabel = "N", defaultValue = "40", description = """
                The maximum number of keys to show. Default: ${DEFAULT-VALUE}.""")
        private int rows;

        @Option(names = "--looks", paramLabel = "N", description = "Stop after N lists. Default: when interrupted.")
        private int looks = Integer.MAX_VALUE;

        @Override
        public Integer call() throws InterruptedException {
            Arguments.requireAtLeast(Duration.ofMillis(100), "--every", period);
            if (rows < 1 || looks < 1) {
                throw new IllegalArgumentException(
                        "--rows is " + rows + " and --looks is " + looks + "; the minimum is 1");
            }
            try (LeaseClient client = client(uri).open()) {
                TopRows top = new TopRows(rows, Instant.now());
                for (int look = 1; look <= looks && !console.isBroken(); look++) {
                    look(client, top);
                    if (look < looks) {
                        TimeUnit.NANOSECONDS.sleep(period.toNanos());
                        top.beginNextLook(Instant.now());
                    }
                }
                return ExitCode.OK;
            }
        }

        private void look(LeaseClient client, TopRows top) throws InterruptedException {
            List<RecordView> unreadable = new ArrayList<>();
            AtomicLong damaged = new AtomicLong();
            client.admin().scan(prefix, PAGE_TIMEOUT, (records, damages) -> {
                Instant now = Instant.now();
                records.forEach(record -> top.add(new RecordView(record, now)));
                damaged.addAndGet(damages.size());
                damages.stream()
                        .limit(Math.max(rows, TopRows.REMEMBERED) - unreadable.size())
                        .forEach(damage -> unreadable.add(RecordView.of(damage)));
            });
            if (json) {
                top.first(rows).forEach(row -> console.json(row.view().fields()));
                unreadable.forEach(view -> console.json(view.fields()));
            } else {
                show(top, unreadable, top.keys() + damaged.get(), Instant.now());
            }
        }

        private void show(TopRows top, List<RecordView> unreadable, long keys, Instant now) {
            console.line((Ansi.AUTO.enabled() ? CLEAR_SCREEN : "")
                    + "%s  %d keys, %d held".formatted(now.truncatedTo(ChronoUnit.SECONDS), keys, top.held()));
            List<List<String>> table = new ArrayList<>();
            table.add(List.of("STATE", "TOKEN", "HOLDER", "LASTS", "SINCE", "KEY"));
            top.first(rows).forEach(row -> table.add(cells(row, now)));
            unreadable.stream()
                    .limit(rows)
                    .forEach(view -> table.add(List.of(view.state(), "-", "-", "-", "-", view.label())));
            console.table(table);
            console.line("");
        }

        private static List<String> cells(TopRows.Row row, Instant now) {
            RecordView view = row.view();
            String lasts = view.stateInJson().equals("held")
                    ? seconds(Duration.between(view.now(), view.record().expiresAt()))
                    : "-";
            String since = seconds(Duration.between(row.since(), now));
            return List.of(view.state(), view.token(), view.holder(), lasts, since, view.key());
        }

        private static String seconds(Duration duration) {
            return "%d.%d s".formatted(duration.toSeconds(), duration.toMillisPart() / 100);
        }
    }
}
