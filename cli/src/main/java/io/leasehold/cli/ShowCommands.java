package io.leasehold.cli;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.cli.LeaseMonitor.Seen;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that show who holds what: {@code inspect}, {@code list}, {@code watch} and {@code top}. */
final class ShowCommands {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private ShowCommands() {}

    @Command(
            name = "inspect",
            header = "Show who holds KEY.",
            description = """
                    The state of KEY is one of these:
                      unused    Nobody has ever held it.
                      free      Nobody holds it.
                      reserved  Nobody holds it. For a while, only the successor that was named can get it.
                      held      Somebody holds it.
                      revoked   An operator took it away from its holder.
                      overdue   The holder should have extended its lease by now.
                    This command uses the clock of this host. A client that waits for KEY decides by its own clock when an \
                    overdue lease ends.""",
            footer = "  leasehold inspect --json nightly-report")
    static final class InspectCommand extends ProviderCommand {

        @Parameters(paramLabel = "KEY", description = "The key.")
        private String key = "";

        @Override
        public Integer call() throws InterruptedException {
            try (LeaseClient client = open()) {
                LeaseRecord record = client.inspect(key).orElseGet(() -> LeaseRecord.neverUsed(key));
                Map<String, Object> fields = new RecordView(record, Instant.now()).fields();
                if (json) {
                    console.json(fields);
                } else {
                    console.fields(fields);
                }
                return ExitCode.OK;
            }
        }
    }

    @Command(
            name = "list",
            header = "List all keys that were ever used.",
            description = "Records that cannot be read come last, each with the reason.",
            footer = "  leasehold list orders/")
    static final class ListCommand extends ProviderCommand {

        @Parameters(arity = "0..1", paramLabel = "PREFIX", description = "Show only keys that start with PREFIX.")
        private String prefix = "";

        @Override
        public Integer call() throws InterruptedException {
            List<InvalidLeaseRecordException> unreadable = new ArrayList<>();
            List<RecordView> views = new ArrayList<>();
            try (LeaseClient client = open()) {
                Instant now = Instant.now();
                client.admin()
                        .list(prefix, TIMEOUT, unreadable::add)
                        .forEach(record -> views.add(new RecordView(record, now)));
            }
            unreadable.forEach(record -> views.add(RecordView.of(record)));
            if (json) {
                views.forEach(view -> console.json(view.fields()));
            } else {
                List<List<String>> table = new ArrayList<>();
                table.add(List.of("STATE", "TOKEN", "HOLDER", "KEY"));
                views.forEach(view -> table.add(List.of(view.state(), view.token(), view.holder(), view.label())));
                console.table(table);
            }
            return ExitCode.OK;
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
            header = "Show the keys of a provider, and refresh the list.",
            description = """
                    Keys that changed last come first. LASTS is the time until the lease ends if its holder does not extend \
                    it, by the clock of this host. SINCE is the time since top saw the last grant or release.

                    On a terminal, each list replaces the one before. Otherwise, and with --json, top prints one list below \
                    the other. Each refresh reads every key, so use --prefix if there are many.""",
            footer = "  leasehold top --prefix orders/ etcd://db1:2379")
    static final class TopCommand extends ProviderCommand {

        private static final String CLEAR_SCREEN = "\033[H\033[2J";

        @Parameters(arity = "0..1", paramLabel = "URI", description = "The provider. Default: see --provider.")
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
                LeaseMonitor monitor = new LeaseMonitor();
                for (int look = 1; look <= looks && !console.isBroken(); look++) {
                    monitor.look(client, prefix);
                    show(monitor.result(), Instant.now());
                    if (look < looks) {
                        TimeUnit.NANOSECONDS.sleep(period.toNanos());
                    }
                }
                return ExitCode.OK;
            }
        }

        private void show(LeaseMonitor.Result result, Instant now) {
            List<RecordView> unreadable =
                    result.unreadable().stream().map(RecordView::of).toList();
            List<Seen> latest = result.keys().stream()
                    .sorted(Comparator.comparing(Seen::since)
                            .reversed()
                            .thenComparing(row -> row.record().key()))
                    .limit(rows)
                    .toList();
            if (json) {
                latest.forEach(row -> console.json(new RecordView(row.record(), now).fields()));
                unreadable.forEach(view -> console.json(view.fields()));
                return;
            }
            long held = result.keys().stream()
                    .filter(row -> new RecordView(row.record(), now).state().equals("held"))
                    .count();
            console.line((Ansi.AUTO.enabled() ? CLEAR_SCREEN : "")
                    + "%s  %d keys, %d held"
                            .formatted(
                                    now.truncatedTo(ChronoUnit.SECONDS),
                                    result.keys().size() + unreadable.size(),
                                    held));
            List<List<String>> table = new ArrayList<>();
            table.add(List.of("STATE", "TOKEN", "HOLDER", "LASTS", "SINCE", "KEY"));
            latest.forEach(row -> table.add(cells(row, now)));
            unreadable.stream()
                    .limit(rows)
                    .forEach(view -> table.add(List.of(view.state(), "-", "-", "-", "-", view.label())));
            console.table(table);
            console.line("");
        }

        private static List<String> cells(Seen row, Instant now) {
            RecordView view = new RecordView(row.record(), now);
            String lasts = view.state().equals("held")
                    ? seconds(Duration.between(now, row.record().expiresAt()))
                    : "-";
            String since = seconds(Duration.between(row.since(), now));
            return List.of(view.state(), view.token(), view.holder(), lasts, since, view.key());
        }

        private static String seconds(Duration duration) {
            return "%d.%d s".formatted(duration.toSeconds(), duration.toMillisPart() / 100);
        }
    }
}
