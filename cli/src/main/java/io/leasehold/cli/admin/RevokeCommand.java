package io.leasehold.cli.admin;

import io.leasehold.Durations;
import io.leasehold.HolderId;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.cli.base.ProviderCommand;
import io.leasehold.cli.show.RecipeSearch;
import io.leasehold.cli.show.RecipeView;
import io.leasehold.cli.show.RecordView;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasehold revoke}: takes a key away from its holder, and may reserve it for a successor. */
@Command(
        name = "revoke",
        header = "Take KEY away from its holder.",
        description = """
                The holder learns it at its next heartbeat. Others get KEY when it releases KEY or the ttl has passed, so two holders \
                never believe that they hold KEY at the same time. The record of KEY shows your name and the reason, also \
                during the next lease.

                If a job has finished and only its --at-least-for keeps KEY taken, KEY is free at once. That is safe.

                With --successor, KEY is then reserved for HOLDER for another ttl. 'leasehold inspect KEY' shows who \
                waits.

                The name of a recipe revokes nothing. Give one of its keys, which 'leasehold list --keys' shows.""",
        footer = "  leasehold revoke nightly-report --why 'hangs since noon, see the incident log'")
public final class RevokeCommand extends ProviderCommand {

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
            text.append("\nrevoke each lease of this recipe by its own key; ").append(recipe.advice());
        }
        if (!recipes.isEmpty()) {
            fields.put("recipes", recipes.stream().map(RecipeView::fields).toList());
        }
        print(text.toString(), fields);
        return ExitCode.OK;
    }

    /** What became of an order, and what happens next. */
    public static String sentence(String key, RevokeOrder order, Optional<LeaseRecord> revoked) {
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
