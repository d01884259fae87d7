package io.leasehold.spring.boot;

import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.spring.LeaderOnlyBeans;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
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
     * A key that is in use.
     *
     * @param holder who holds it
     * @param here whether this instance does
     * @param token of the grant
     * @param since by the holder's clock
     * @param waiting how many wait for it
     */
    record Held(String key, String holder, boolean here, String token, Instant since, int waiting) {}

    @ReadOperation
    List<Held> leases() throws InterruptedException {
        Set<String> here = client.held().stream().map(Lease::key).collect(Collectors.toSet());
        Map<String, Held> leases = new TreeMap<>();
        client.admin()
                .scan(
                        "",
                        TIMEOUT,
                        (records, unreadable) -> records.stream()
                                .filter(LeaseRecord::namesLease)
                                .forEach(
                                        record -> leases.put(record.key(), held(record, here.contains(record.key())))));
        return List.copyOf(leases.values());
    }

    private static Held held(LeaseRecord record, boolean here) {
        return new Held(
                record.key(),
                record.holder().map(HolderId::toString).orElse(""),
                here,
                record.token().map(FencingToken::toString).orElse(""),
                record.acquiredAt(),
                record.queue().size());
    }

    /**
     * Lets this instance resign if it leads the key with {@link io.leasehold.spring.LeaderOnly} beans. Any other lease ends after its ttl, when
     * its holder surely knows.
     */
    @DeleteOperation
    void revoke(@Selector(match = Selector.Match.ALL_REMAINING) String[] path) throws InterruptedException {
        String key = String.join("/", path);
        boolean isResigning = leaders.resign(key)
                .toCompletableFuture()
                .completeOnTimeout(true, TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join();
        if (!isResigning) {
            LeaseAdmin.RevokeOrder order = new LeaseAdmin.RevokeOrder(
                    "an operator", "DELETE of /actuator/leases", LeaseAdmin.Urgency.AFTER_TTL);
            client.admin().revoke(key, order, TIMEOUT);
        }
    }
}
