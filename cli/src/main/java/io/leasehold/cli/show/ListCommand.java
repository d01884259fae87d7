package io.leasehold.cli.show;

import io.leasehold.LeaseClient;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.cli.base.Progress;
import io.leasehold.cli.base.ProviderCommand;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasehold list}: prints a row for each key or recipe of the store. */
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
public final class ListCommand extends ProviderCommand {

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
