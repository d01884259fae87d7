package io.leasehold.cli.show;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.cli.base.ProviderCommand;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code leasehold inspect}: shows the record of one key, and the recipes of that name. */
@Command(
        name = "inspect",
        header = "Show who holds KEY.",
        description = """
                The state of KEY is one of these:
                  unused    Nobody has held it, or its record was deleted.
                  free      Nobody holds it.
                  reserved  Nobody holds it. For a while, only the successor that was named can get it.
                  held      Somebody holds it.
                  revoked   An operator took it away, and its holder may still work.
                  overdue   The holder is silent or has ended. The next caller gets it, on some stores after one ttl.
                This command uses the clock of this host. A client that waits for KEY decides by its own clock when an \
                overdue lease ends.

                If nobody holds KEY and it is the name of a recipe, such as that of 'exec --permits', a summary of the \
                recipe follows.""",
        footer = "  leasehold inspect --json nightly-report")
public final class InspectCommand extends ProviderCommand {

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
                            "recipes", recipes.stream().map(RecipeView::fields).toList());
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
