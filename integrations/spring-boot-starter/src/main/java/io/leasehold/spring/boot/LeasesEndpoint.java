package io.leasehold.spring.boot;

import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.recipe.RecipeKey;
import io.leasehold.recipe.RecipeStatus;
import io.leasehold.spring.LeaderOnlyBeans;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.annotation.DeleteOperation;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;

/** {@code /actuator/leases}: who holds what. A DELETE of a key takes its lease away. */
@Endpoint(id = "leases")
final class LeasesEndpoint {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final LeaseClient client;
    private final LeaderOnlyBeans leaders;

    LeasesEndpoint(LeaseClient client, LeaderOnlyBeans leaders) {
        this.client = client;
        this.leaders = leaders;
    }

    /**
     * A key that is in use, or a recipe.
     *
     * @param holder who holds it; of a recipe, a summary such as {@code 2 of 3 held}
     * @param here whether this instance does
     * @param token of the grant; empty for a recipe
     * @param since by the holder's clock; of a recipe, its oldest lease
     * @param waiting how many wait for it
     * @param canBeTaken whether the lease is overdue by this host's clock, so that the next caller gets the key; false for a recipe
     */
    record Held(
            String key, String holder, boolean here, String token, Instant since, int waiting, boolean canBeTaken) {}

    @ReadOperation
    List<Held> leases() throws InterruptedException {
        Set<String> here = keysHere();
        Map<String, Held> leases = new TreeMap<>();
        Map<String, List<LeaseRecord>> recipes = new HashMap<>();
        for (LeaseRecord record : inUse("")) {
            RecipeKey.parse(record.key())
                    .ifPresentOrElse(
                            key -> recipes.computeIfAbsent(key.recipe(), recipe -> new ArrayList<>())
                                    .add(record),
                            () -> leases.put(record.key(), held(record, here.contains(record.key()))));
        }
        recipes.forEach((recipe, records) -> leases.put(recipe, held(records, here)));
        return List.copyOf(leases.values());
    }

    /** The single keys that begin with the path, also those of recipes. */
    @ReadOperation
    List<Held> keys(@Selector(match = Selector.Match.ALL_REMAINING) String[] path) throws InterruptedException {
        Set<String> here = keysHere();
        return inUse(String.join("/", path)).stream()
                .map(record -> held(record, here.contains(record.key())))
                .toList();
    }

    private Set<String> keysHere() {
        return client.held().stream().map(Lease::key).collect(Collectors.toSet());
    }

    private Collection<LeaseRecord> inUse(String prefix) throws InterruptedException {
        Map<String, LeaseRecord> inUse = new TreeMap<>();
        admin().scan(
                        prefix,
                        TIMEOUT,
                        (records, unreadable) -> records.stream()
                                .filter(LeaseRecord::namesLease)
                                .forEach(record -> inUse.put(record.key(), record)));
        return inUse.values();
    }

    private LeaseAdmin admin() {
        try {
            return client.admin();
        } catch (UnsupportedOperationException e) {
            String reason = String.valueOf(e.getMessage());
            throw new InvalidEndpointRequestException(reason, reason, e);
        }
    }

    Held held(LeaseRecord record, boolean here) {
        return new Held(
                record.key(),
                record.holder().map(HolderId::toString).orElse(""),
                here,
                record.token().map(FencingToken::toString).orElse(""),
                record.acquiredAt(),
                record.queue().size(),
                isOverdue(record) && record.reservedFor().isEmpty());
    }

    private Held held(List<LeaseRecord> recipe, Set<String> here) {
        RecipeStatus status = RecipeStatus.of(recipe, this::isOverdue);
        return new Held(
                status.recipe(),
                status.text(),
                recipe.stream().anyMatch(record -> RecipeKey.isAtWork(record) && here.contains(record.key())),
                "",
                Collections.min(recipe.stream().map(LeaseRecord::acquiredAt).toList()),
                status.waiting(),
                false);
    }

    private boolean isOverdue(LeaseRecord record) {
        return record.expiresAt().toEpochMilli() <= client.clock().wallMillis();
    }

    /**
     * Lets this instance resign if it leads the key with {@link io.leasehold.spring.LeaderOnly} beans. Any other lease ends after its ttl, when
     * its holder surely knows.
     */
    @DeleteOperation
    void revoke(@Selector(match = Selector.Match.ALL_REMAINING) String[] path) throws InterruptedException {
        String key = String.join("/", path);
        if (RecipeKey.isRecipe(key)) {
            String why = "'" + key + "' is a recipe; DELETE one of its keys, which a GET of this path shows";
            throw new InvalidEndpointRequestException(why, why);
        }
        boolean isResigning = leaders.resign(key)
                .toCompletableFuture()
                .completeOnTimeout(true, TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join();
        if (!isResigning) {
            LeaseAdmin.RevokeOrder order = new LeaseAdmin.RevokeOrder(
                    "an operator", "DELETE of /actuator/leases", LeaseAdmin.Urgency.AFTER_TTL);
            admin().revoke(key, order, TIMEOUT);
        }
    }
}
