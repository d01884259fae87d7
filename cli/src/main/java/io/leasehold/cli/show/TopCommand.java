package io.leasehold.cli.show;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.cli.base.Arguments;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.cli.base.ProviderCommand;
import io.leasehold.internal.GracePeriods;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasehold top}: polls the store, and shows the held keys first. */
@Command(
        name = "top",
        header = "Show the keys of a store, and refresh the list.",
        description = """
                Held keys come first, and among keys of one state those that changed last. LASTS is the time until the \
                lease ends if its holder does not extend it, by the clock of this host. SINCE is the time since top saw \
                the last grant or release. During a grace period, a line above the list says how long new locks wait.

                On a terminal, each list replaces the one before. Otherwise, and with --json, top prints one list below \
                the other. Each refresh reads every key, so use --prefix if there are many.""",
        footer = "  leasehold top --prefix orders/ etcd://db1:2379")
public final class TopCommand extends ProviderCommand {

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
    private int polls = Integer.MAX_VALUE;

    private final GraceWatch graceWatch = new GraceWatch(TopCommand::now);

    @Override
    public Integer call() throws InterruptedException {
        Arguments.requireAtLeast(Duration.ofMillis(100), "--every", period);
        if (rows < 1 || polls < 1) {
            throw new IllegalArgumentException("--rows is " + rows + " and --looks is " + polls + "; the minimum is 1");
        }
        try (LeaseClient client = client(uri).open()) {
            TopRows top = new TopRows(rows, Instant.now());
            for (int poll = 1; poll <= polls && !console.isBroken(); poll++) {
                poll(client, top);
                if (poll < polls) {
                    TimeUnit.NANOSECONDS.sleep(period.toNanos());
                    top.beginNextPoll(Instant.now());
                }
            }
            return ExitCode.OK;
        }
    }

    private void poll(LeaseClient client, TopRows top) throws InterruptedException {
        List<RecordView> unreadable = new ArrayList<>();
        AtomicLong damaged = new AtomicLong();
        client.admin().scan(prefix, PAGE_TIMEOUT, (page, damages) -> {
            List<LeaseRecord> records = RecordView.ofApplications(page);
            Instant now = Instant.now();
            graceWatch.saw(records);
            records.forEach(record -> top.add(new RecordView(record, now)));
            damaged.addAndGet(damages.size());
            damages.stream()
                    .limit(Math.max(rows, TopRows.REMEMBERED) - unreadable.size())
                    .forEach(damage -> unreadable.add(RecordView.of(damage)));
        });
        Optional<GraceNotice> grace = graceWatch.ask(GracePeriods.of(client));
        if (json) {
            grace.ifPresent(notice -> console.tell(
                    notice.text(now()), Map.of("warning", "GracePeriod", "ends", notice.endsAfter(now()))));
            top.first(rows).forEach(row -> console.json(row.view().fields()));
            unreadable.forEach(view -> console.json(view.fields()));
        } else {
            show(top, unreadable, top.keys() + damaged.get(), grace, now());
        }
    }

    private static Instant now() {
        return Instant.ofEpochMilli(LeaseClock.system().wallMillis());
    }

    private void show(TopRows top, List<RecordView> unreadable, long keys, Optional<GraceNotice> grace, Instant now) {
        console.line((Ansi.AUTO.enabled() ? CLEAR_SCREEN : "")
                + "%s  %d keys, %d held".formatted(now.truncatedTo(ChronoUnit.SECONDS), keys, top.held()));
        grace.ifPresent(notice -> console.line(notice.text(now)));
        List<List<String>> table = new ArrayList<>();
        table.add(List.of("STATE", "TOKEN", "HOLDER", "LASTS", "SINCE", "KEY"));
        top.first(rows).forEach(row -> table.add(cells(row, grace.isPresent(), now)));
        unreadable.stream()
                .limit(rows)
                .forEach(view -> table.add(List.of(view.state(), "-", "-", "-", "-", view.label())));
        console.table(table);
        console.line("");
    }

    private static List<String> cells(TopRows.Row row, boolean isInGracePeriod, Instant now) {
        RecordView view = row.view();
        String lasts = view.stateInJson().equals("held") && !view.isOver()
                ? seconds(Duration.between(view.now(), view.record().expiresAt()))
                : "-";
        String since = seconds(Duration.between(row.since(), now));
        String holder = isInGracePeriod ? view.holder() : view.holderWithHint();
        return List.of(view.state(), view.token(), holder, lasts, since, view.key());
    }

    private static String seconds(Duration duration) {
        return "%d.%d s".formatted(duration.toSeconds(), duration.toMillisPart() / 100);
    }
}
