package io.leasehold.cli.admin;

import io.leasehold.HolderId;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.ProviderSettings;
import io.leasehold.cli.base.Arguments;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.cli.base.ProviderCommand;
import io.leasehold.cli.base.TermLoss;
import io.leasehold.move.StoreMove;
import io.leasehold.move.StoreMove.Status;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasehold move}: says whether the next phase of a move may begin, and begins it. */
@Command(name = "move", header = "Move running applications to another store.", description = """
                Without --begin, --switch or --abort, this changes nothing. It prints the phase, the keys that stand in the way of the next one, and \
                what to do next. The exit code is 75 if there are such keys. The steps are:
                1. leasehold move --begin
                2. Deploy all applications with both stores.
                3. leasehold move --switch
                4. Deploy all applications with the new store alone.
                To go back before the switch, use --abort and deploy the old configuration. After it, move in the other direction. \
                You can repeat each command.""", footer = """
                  export LEASEHOLD_PROVIDER=redis://cache:6379
                  export LEASEHOLD_MOVING_TO='jdbc:postgresql://db/shop?user=shop'
                  leasehold move --begin""")
public final class MoveCommand extends ProviderCommand {

    private static final int HELD = 75;
    private static final int MAX_SHOWN = 20;
    private static final Duration TIME_TO_CONNECT = Duration.ofSeconds(30);

    @Option(names = "--begin", description = "Prepare the new store, so that applications can use both.")
    private boolean begins;

    @Option(names = "--switch", description = """
            Close the old store, unless somebody holds a key only there. Leases that are held in both stores go on.""")
    private boolean switches;

    @Option(names = "--abort", description = "Take the move back. That is possible until the switch begins.")
    private boolean aborts;

    @Option(names = "--without-old-store", paramLabel = "TTL", description = """
            With --switch: finish although the old store is gone for good, or has lost its data. No application may reach a store that is gone. \
            The command waits for TTL, which is the longest ttl of your leases plus their lock delay.""")
    private @Nullable Duration maxTtl;

    @Option(names = "--force", description = """
            Do what looks like a slip: begin although the new store was used recently or another move is under way, abort in one store alone, \
            or finish without an old store whose URI has changed or is unknown.""")
    private boolean isForced;

    @Override
    public Integer call() throws InterruptedException {
        if (aborts && (begins || switches)) {
            throw new IllegalArgumentException(
                    "--abort is given with " + (begins ? "--begin" : "--switch") + "; give only one");
        } else if (maxTtl != null && !switches) {
            throw new IllegalArgumentException("--without-old-store needs --switch");
        } else if (isForced && !begins && !aborts && maxTtl == null) {
            throw new IllegalArgumentException("--force needs --begin, --abort or --without-old-store");
        }
        if (begins && switches) {
            throw new IllegalArgumentException(
                    "--begin and --switch are both given; deploy all applications between the two");
        }
        String next = newStore()
                .orElseThrow(() -> new IllegalArgumentException(
                        "there is no new store: use --moving-to or set LEASEHOLD_MOVING_TO"));
        String old = resolve("", System.getenv());
        try (LeaseClient oldStore = connect(old, maxTtl != null || (aborts && isForced));
                LeaseClient newStore = connect(next, aborts && isForced)) {
            Map<String, Object> stores = new LinkedHashMap<>();
            if (begins) {
                stores.put("oldStore", describe("old store", old, oldStore));
                stores.put("newStore", describe("new store", next, newStore));
            }
            StoreMove move = StoreMove.between(oldStore, newStore)
                    .onProgress(line -> console.tell(line, Map.of("progress", "move")));
            Status status = run(isForced ? move.forced() : move);
            if (!aborts) {
                TermLoss.warn(console, "the new store", newStore);
            }
            show(status, stores);
            boolean isDone = begins
                    && status.phase()
                            != StoreMove.Phase.OLD_STORE; // holders of the old store are what one expects then
            return status.obstacles().isEmpty() || isDone ? ExitCode.OK : HELD;
        }
    }

    private static LeaseClient connect(String uri, boolean mayBeGone) {
        LeaseClient.Builder builder = LeaseClient.builder().uri(uri);
        return (mayBeGone ? builder.connectInBackground(TIME_TO_CONNECT) : builder).open();
    }

    /** Prints a line for people, and returns the same for programs. */
    private Map<String, Object> describe(String role, String uri, LeaseClient store) throws InterruptedException {
        ProviderSettings settings = ProviderSettings.parse(uri);
        String name = settings
                + Stream.of("namespace", "table", "collection")
                        .flatMap(setting -> Stream.ofNullable(
                                        settings.others(List.of()).get(setting))
                                .map(value -> " (" + setting + " " + value + ")"))
                        .collect(Collectors.joining());
        StoreMove.Use use = StoreMove.useOf(store);
        if (!json) {
            console.line(role + ": " + name + ": " + use);
        }
        Map<String, Object> fields = new TreeMap<>(Map.of("name", name, "keys", use.keys(), "held", use.held()));
        use.idle().ifPresent(idle -> fields.put("idleMillis", idle.toMillis()));
        return fields;
    }

    private Status run(StoreMove move) throws InterruptedException {
        if (switches) {
            return maxTtl == null ? move.switchOver() : move.switchWithoutOldStore(maxTtl);
        }
        return begins ? move.begin() : aborts ? move.abort() : move.status();
    }

    private void show(Status status, Map<String, Object> stores) {
        String phase = Arguments.nameOf(status.phase());
        List<LeaseRecord> obstacles = status.obstacles();
        Stream<String> keys = Stream.concat(
                obstacles.stream()
                        .limit(MAX_SHOWN)
                        .map(record -> "  " + record.key() + "  " + holderOf(record)
                                + (LeaseRules.isMinimumHold(record)
                                        ? "  (minimum hold until " + record.expiresAt() + ")"
                                        : "")),
                Stream.of("  and " + (obstacles.size() - MAX_SHOWN) + " more")
                        .filter(more -> obstacles.size() > MAX_SHOWN));
        String heading =
                status.phase() == StoreMove.Phase.OLD_STORE ? "held in the new store:" : "held in the old store alone:";
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("phase", phase);
        json.put(
                "obstacles",
                obstacles.stream()
                        .map(record -> Map.of("key", record.key(), "holder", holderOf(record)))
                        .toList());
        json.put("next", nextStep(status));
        json.putAll(stores);
        if (this.json) {
            console.json(json);
            return;
        }
        Stream.of(
                        Stream.of("phase: " + phase),
                        obstacles.isEmpty() ? Stream.<String>empty() : Stream.of(heading),
                        keys,
                        Stream.of("next: " + nextStep(status)))
                .flatMap(lines -> lines)
                .forEach(console::line);
    }

    private static String holderOf(LeaseRecord record) {
        return record.holder().map(HolderId::text).orElse("");
    }

    private String nextStep(Status status) {
        if (aborts) {
            return "deploy all applications with the old store alone";
        }
        boolean isClear = status.obstacles().isEmpty();
        return switch (status.phase()) {
            case OLD_STORE ->
                isClear ? "run 'leasehold move --begin'" : "choose a store or a namespace that nobody uses";
            case BOTH_STORES ->
                isClear
                        ? "when all applications use both stores, run 'leasehold move --switch'"
                        : "deploy all applications with both stores";
            case SWITCHING -> (isClear ? "" : "stop these holders, and ") + "run 'leasehold move --switch' again";
            case NEW_STORE -> "deploy all applications with the new store alone";
        };
    }
}
