package io.leasehold.cli.admin;

import io.leasehold.LeaseClient;
import io.leasehold.cli.base.Arguments;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.cli.base.Progress;
import io.leasehold.cli.base.ProviderCommand;
import io.leasehold.cli.base.TermLoss;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasehold import}: takes over the keys of an export under a higher term. */
@Command(
        name = "import",
        header = "Take over the keys of an export. Their tokens go on growing.",
        description = """
                The old store may have given more tokens after the export. So the whole store gets a new lowest term, \
                which must be higher than every term that was ever used. It also holds for keys that are not in FILE. \
                Holders that name no term use it by themselves. Holders that name a lower one are refused.

                Stop the holders first: the import takes over minimum holds, but no leases. It changes nothing if FILE is not complete, \
                or has a line of more than 64 KiB. You can repeat it.

                If records of the store are damaged, the command names them, imports all other keys, and exits with 65.""",
        footerHeading = "%nExample, if no holder has ever used --term:%n",
        footer = "  leasehold import leases.jsonl --term 2")
public final class ImportCommand extends ProviderCommand {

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
                throw new IllegalArgumentException("--term is " + term + "; it must be above " + content.highestTerm()
                        + ", the highest term in " + file);
            }
            try (LeaseClient client = open()) {
                warnOfGaps(content, newTerm);
                TermLoss.warn(console, "the store", client);
                Import run = new Import(console, client, newTerm);
                report(run, run.run(content.keys(), content.holds()), newTerm);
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
