package io.leasehold.cli;

import io.leasehold.HolderId;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.move.StoreMove;
import io.leasehold.move.StoreMove.Status;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasehold move}: says whether the next phase of a move may begin, and begins it. */
@Command(name = "move", header = "Move running applications to another store.", description = """
                Without --begin or --switch, this changes nothing. It prints the phase, the keys that stand in the way of the next one, and \
                what to do next. The exit code is 75 if there are such keys. The steps are:
                1. leasehold move --begin
                2. Deploy all applications with both stores.
                3. leasehold move --switch
                4. Deploy all applications with the new store alone.
                To go back before the switch, deploy the old configuration. After it, move in the other direction.""", footer = """
                  export LEASEHOLD_PROVIDER=redis://cache:6379
                  export LEASEHOLD_MOVING_TO='jdbc:postgresql://db/shop?user=shop'
                  leasehold move --begin""")
final class MoveCommand extends ProviderCommand {

    private static final int HELD = 75;
    private static final int MOST_SHOWN = 20;

    @Option(names = "--begin", description = "Prepare the new store, so that applications can use both.")
    private boolean begins;

    @Option(names = "--switch", description = """
            Close the old store, unless somebody holds a key only there. Leases that are held in both stores go on.""")
    private boolean switches;

    @Override
    public Integer call() throws InterruptedException {
        if (begins && switches) {
            throw new IllegalArgumentException(
                    "--begin and --switch are both given; deploy all applications between the two");
        }
        String next = newStore()
                .orElseThrow(() -> new IllegalArgumentException(
                        "there is no new store: use --moving-to or set LEASEHOLD_MOVING_TO"));
        try (LeaseClient oldStore = LeaseClient.open(resolve("", System.getenv()));
                LeaseClient newStore = LeaseClient.open(next)) {
            StoreMove move = StoreMove.between(oldStore, newStore);
            Status status = begins ? move.begin() : switches ? move.switchOver() : move.status();
            show(status);
            boolean isDone = begins
                    && status.phase()
                            != StoreMove.Phase.OLD_STORE; // holders of the old store are what one expects then
            return status.obstacles().isEmpty() || isDone ? ExitCode.OK : HELD;
        }
    }

    private void show(Status status) {
        String phase = Arguments.nameOf(status.phase());
        List<LeaseRecord> obstacles = status.obstacles();
        Stream<String> keys = Stream.concat(
                obstacles.stream().limit(MOST_SHOWN).map(record -> "  " + record.key() + "  " + holderOf(record)),
                Stream.of("  and " + (obstacles.size() - MOST_SHOWN) + " more")
                        .filter(more -> obstacles.size() > MOST_SHOWN));
        String heading = status.phase() == StoreMove.Phase.OLD_STORE
                ? "held in the new store:"
                : "held or waited for in the old store alone:";
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("phase", phase);
        json.put(
                "obstacles",
                obstacles.stream()
                        .map(record -> Map.of("key", record.key(), "holder", holderOf(record)))
                        .toList());
        json.put("next", nextStep(status));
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

    private static String nextStep(Status status) {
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
