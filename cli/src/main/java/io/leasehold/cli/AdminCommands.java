package io.leasehold.cli;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.HolderId;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.Forgotten;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.TextFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that change records: {@code revoke}, {@code forget}, {@code export} and {@code import}. */
final class AdminCommands {

    private AdminCommands() {}

    @Command(
            name = "revoke",
            header = "Take KEY away from its holder.",
            description = """
                    The holder learns it at its next heartbeat. Others can get KEY when the ttl has passed, so two holders \
                    never believe that they hold KEY at the same time. The record of KEY shows your name and the reason, also \
                    during the next lease.

                    If a job has finished and only its --at-least-for keeps KEY taken, KEY is free at once. That is safe.

                    With --successor, KEY is then reserved for HOLDER for another ttl. 'leasehold inspect KEY' shows who \
                    waits.

                    The name of a recipe revokes nothing. Give one of its keys, which 'leasehold list --keys' shows.""",
            footer = "  leasehold revoke nightly-report --why 'hangs since noon, see the incident log'")
    static final class RevokeCommand extends ProviderCommand {

        private static final Duration TIMEOUT = Duration.ofSeconds(30);

        @Parameters(paramLabel = "KEY", description = "The key.")
        private String key = "";

        @Option(names = "--why", required = true, paramLabel = "TEXT", description = "The reason. It is stored.")
        private String why = "";

        @Option(names = "--who", paramLabel = "NAME", defaultValue = "${sys:user.name}", description = """
                Your name. It is stored. Default: ${DEFAULT-VALUE}.""")
        private String who = "";

        @Option(names = "--successor", paramLabel = "HOLDER", description = """
                Hand KEY over to this holder. Default: the next one in the queue gets it.""")
        private @Nullable String successor;

        @Option(names = "--now", description = """
                        Let others get KEY at once, before the ttl has passed. Until the next \
                        heartbeat of the old holder, two may believe that they hold KEY. Then only a gate that checks tokens \
                        protects the resource.""")
        private boolean now;

        @Override
        public Integer call() throws InterruptedException {
            RevokeOrder order = new RevokeOrder(
                    who,
                    why,
                    now ? Urgency.NOW : Urgency.AFTER_TTL,
                    Optional.ofNullable(successor).map(HolderId::of));
            Optional<LeaseRecord> revoked;
            List<RecipeView> recipes;
            try (LeaseClient client = open()) {
                revoked = client.admin().revoke(key, order, TIMEOUT);
                recipes = revoked.isPresent() ? List.of() : RecipeSearch.find(client, key);
            }
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("revoked", revoked.isPresent());
            fields.put("waivesP3", now);
            revoked.ifPresent(record -> fields.put("record", new RecordView(record, Instant.now()).fields()));
            StringBuilder text = new StringBuilder(sentence(key, order, revoked));
            for (RecipeView recipe : recipes) {
                text.append("\n").append(recipe.label());
                text.append("\nrevoke each lease of this recipe by its own key; ")
                        .append(recipe.advice());
            }
            if (!recipes.isEmpty()) {
                fields.put("recipes", recipes.stream().map(RecipeView::fields).toList());
            }
            print(text.toString(), fields);
            return ExitCode.OK;
        }

        /** What became of an order, and what happens next. */
        static String sentence(String key, RevokeOrder order, Optional<LeaseRecord> revoked) {
            if (revoked.isEmpty()) {
                return "nobody holds '" + key + "'; nothing was changed";
            }
            if (order.urgency() == Urgency.AFTER_TTL
                    && revoked.get()
                            .revoked()
                            .filter(act -> !revoked.get().leaseId().equals(Optional.of(act.leaseId()))
                                    && act.why().equals(order.why()))
                            .isPresent()) {
                return "ended the minimum hold of '" + key + "'; "
                        + order.successor().map(HolderId::text).orElse("others") + " can get it now";
            }
            RecordView view = new RecordView(revoked.get(), Instant.now());
            String ttl = Durations.rounded(revoked.get().ttl());
            String next = order.successor().map(HolderId::text).orElse("others");
            String later = order.successor().isPresent() ? ", and others " + ttl + " later" : "";
            String others = order.urgency() == Urgency.NOW
                    ? next + " can get it now" + later
                            + "; until the next heartbeat of the old holder, two may believe that they hold it"
                    : next + " can get it when its ttl of " + ttl + " has passed" + later;
            return "revoked '" + key + "' of " + view.holder() + ", token " + view.token() + "; " + others;
        }
    }

    @Command(
            name = "forget",
            header = "Delete the records of keys that nobody uses any more.",
            description = """
                    If a deleted key is used again, it gets a higher token than before. The command does not delete keys that \
                    somebody holds or waits for, and keys whose term was raised.

                    Applications delete keys that nobody has used for 30 days. They do it once a day. If only short-lived \
                    commands use your keys, run this command regularly, for example by cron.

                    When a holder has died, its lease ends one ttl later. The command waits for that.""",
            footer = "  leasehold forget orders/ --idle 7d")
    static final class ForgetCommand extends ProviderCommand {

        private static final Duration LONG_TIMEOUT = Duration.ofHours(24);
        private static final int ROUNDS = 3;

        @Parameters(paramLabel = "PREFIX", description = "Delete only keys that start with PREFIX; '' for all keys.")
        private String prefix = "";

        @Option(names = "--idle", required = true, paramLabel = "TIME", description = """
                Delete only keys whose last lease ended at least TIME ago, such as 7d. The minimum is 1m.""")
        private Duration idle = Duration.ZERO;

        @Override
        public Integer call() throws InterruptedException {
            Arguments.requireAtLeast(Duration.ofMinutes(1), "--idle", idle);
            try (LeaseClient client = open()) {
                if (!client.traits().capabilities().contains(Capability.FORGETS_KEYS)) {
                    throw new IllegalArgumentException(
                            "this store cannot delete records: it does not have the capability "
                                    + Arguments.nameOf(Capability.FORGETS_KEYS));
                }
                long keys = forget(client.admin());
                print("forgot " + KeyCount.text(keys), Map.of("forgotten", keys));
                return ExitCode.OK;
            }
        }

        /** Tries again for the leases of dead holders: they have ended when the client has seen them unchanged for their ttl. */
        private long forget(LeaseAdmin admin) throws InterruptedException {
            Forgotten last = admin.forget(prefix, idle, LONG_TIMEOUT);
            long keys = last.keys();
            for (int round = 1; round < ROUNDS && !last.retryAfter().isZero(); round++) {
                Thread.sleep(last.retryAfter().toMillis() + 1);
                last = admin.forget(prefix, idle, LONG_TIMEOUT);
                keys += last.keys();
            }
            return keys;
        }
    }

    @Command(
            name = "export",
            header = "Write the records of all keys to FILE, as a backup or for another store.",
            description = """
                    Applications can go on while this command runs. FILE has one record per line, in the format of \
                    docs/RECORD.md. It contains keys and holders, but no credentials. Its last line shows that it is \
                    complete. The command never overwrites a file.

                    If records are damaged, the command names them, writes all others, and exits with 65.""",
            footer = "  leasehold export leases.jsonl")
    static final class ExportCommand extends ProviderCommand {

        @Parameters(paramLabel = "FILE", description = "A file that does not exist yet.")
        private Path file = Path.of("");

        @Override
        public Integer call() throws InterruptedException {
            if (Files.exists(file)) {
                throw new IllegalArgumentException(file + " exists; an export never overwrites a file");
            }
            Path directory = file.toAbsolutePath().getParent();
            if (directory == null || !Files.isDirectory(directory)) {
                throw new IllegalArgumentException("there is no directory for " + file + "; create it first");
            }
            if (!Files.isWritable(directory)) {
                throw new IllegalArgumentException("cannot write " + file + ": permission denied");
            }
            Export.Counts counts;
            try (Export export = new Export(console, directory)) {
                try (LeaseClient client = open()) {
                    export.read(client);
                }
                counts = export.write(file);
            } catch (IOException e) {
                return notWritten(e);
            } catch (UncheckedIOException e) {
                return notWritten(Objects.requireNonNull(e.getCause()));
            }
            if (counts.unreadable() == 0) {
                print("exported " + KeyCount.text(counts.exported()), Map.of("exported", counts.exported()));
                return ExitCode.OK;
            }
            print(
                    "exported " + KeyCount.text(counts.exported()) + "; " + counts.unreadable()
                            + " more could not be read",
                    counts);
            return ExitCode.INVALID_RECORD;
        }

        private int notWritten(IOException cause) {
            console.tell(
                    file + " could not be written: " + TextFile.reason(cause),
                    Map.of("error", "OutputFailed", "exitCode", ExitCode.OUTPUT_FAILED));
            return ExitCode.OUTPUT_FAILED;
        }
    }

    @Command(
            name = "import",
            header = "Take over the keys of an export. Their tokens go on growing.",
            description = """
                    The old store may have given more tokens after the export. So the whole store gets a new lowest term, \
                    which must be higher than every term that was ever used. It also holds for keys that are not in FILE. \
                    Holders that name no term use it by themselves. Holders that name a lower one are refused.

                    Stop the holders first: the import does not take over leases. It changes nothing if FILE is not complete, \
                    or has a line of more than 64 KiB. You can repeat it.

                    If records of the store are damaged, the command names them, imports all other keys, and exits with 65.""",
            footerHeading = "%nExample, if no holder has ever used --term:%n",
            footer = "  leasehold import leases.jsonl --term 2")
    static final class ImportCommand extends ProviderCommand {

        @Parameters(
                paramLabel = "FILE",
                description = "The file that 'leasehold export' wrote, or the output of 'leasehold list --json'.")
        private Path file = Path.of("");

        @Option(names = "--term", paramLabel = "TERM", required = true, description = "The lowest term from now on.")
        private String term = "";

        @Override
        public Integer call() throws IOException, InterruptedException {
            long newTerm = Arguments.term(term);
            try (ImportFile content = new ImportFile(file)) {
                try (Progress progress = new Progress(console, "checked")) {
                    content.read(progress); // all of it, before the first key is written
                }
                if (newTerm <= content.highestTerm()) {
                    throw new IllegalArgumentException("--term is " + term + "; it must be above "
                            + content.highestTerm() + ", the highest term in " + file);
                }
                try (LeaseClient client = open()) {
                    warnOfGaps(content, newTerm);
                    TermLoss.warn(console, "the store", client);
                    Import run = new Import(console, client.admin(), newTerm);
                    report(run, run.run(content.keys()), newTerm);
                    return run.metDamage() ? ExitCode.INVALID_RECORD : ExitCode.OK;
                }
            }
        }

        private void warnOfGaps(ImportFile content, long newTerm) {
            if (!content.isChecked()) {
                console.tell(
                        "warning: " + file + " cannot be checked: it does not say whether it is complete",
                        Map.of("warning", "UncheckedFile"));
            }
            content.unreadableKeys()
                    .forEachRemaining(key -> console.tell(
                            "warning: the record of '" + key + "' was damaged when " + file
                                    + " was written; its tokens grow only if its term was below " + newTerm,
                            Map.of("warning", "UnknownTerm", "key", key)));
        }

        private void report(Import run, OptionalLong lowestTerm, long newTerm) {
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("imported", run.imported());
            String rest;
            if (lowestTerm.isPresent()) {
                fields.put("lowestTerm", lowestTerm.getAsLong());
                rest = "the lowest term is now " + lowestTerm.getAsLong();
            } else if (run.isRefused()) {
                rest = "the store has a damaged record for each key of the file, so nothing was changed";
            } else {
                rest = "this store has no lowest term, so holders of other keys must name term " + newTerm;
            }
            print("imported " + KeyCount.text(run.imported()) + "; " + rest, fields);
        }
    }
}
