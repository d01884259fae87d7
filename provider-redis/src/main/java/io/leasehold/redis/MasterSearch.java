package io.leasehold.redis;

import io.leasehold.LeaseScheduler;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.sentinel.api.StatefulRedisSentinelConnection;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Asks all sentinels at once where the master is. One that is paused holds nobody up, and one that is cut from its peers names an older epoch than
 * the others. The driver would ask only the first, and on threads that never end. Thread-safe.
 */
final class MasterSearch {

    /** So long after the first answer, the search ends without a majority. */
    private static final Duration FOR_THE_OTHERS = Duration.ofSeconds(1);

    private final RedisURI uri;
    private final LeaseScheduler scheduler;
    private final CompletableFuture<RedisURI> master = new CompletableFuture<>();
    private final List<Answer> answers = new ArrayList<>();
    private final List<Throwable> errors = new ArrayList<>();

    private record Answer(long epoch, InetSocketAddress address) {}

    private MasterSearch(RedisURI uri, LeaseScheduler scheduler) {
        this.uri = uri;
        this.scheduler = scheduler;
    }

    /** Does not block. */
    static CompletableFuture<RedisURI> start(RedisClient client, RedisURI uri, LeaseScheduler scheduler) {
        MasterSearch search = new MasterSearch(uri, scheduler);
        for (RedisURI sentinel : uri.getSentinels()) {
            var unused = client.connectSentinelAsync(StringCodec.UTF8, sentinel)
                    .thenCompose(search::ask)
                    .whenComplete(search::heard);
        }
        return search.master;
    }

    /** The epoch comes first, so that it is never newer than the address. */
    private CompletionStage<Answer> ask(StatefulRedisSentinelConnection<String, String> sentinel) {
        String name = uri.getSentinelMasterId();
        CompletableFuture<Answer> answer = sentinel.async()
                .master(name)
                .thenCombine(
                        sentinel.async().getMasterAddrByName(name),
                        (facts, address) -> new Answer(
                                Long.parseLong(facts.getOrDefault("config-epoch", "0")), (InetSocketAddress) address))
                .toCompletableFuture();
        LeaseScheduler.Timer limit = scheduler.schedule(
                () -> answer.completeExceptionally(new TimeoutException("a sentinel did not answer")),
                uri.getTimeout());
        return answer.whenComplete((found, error) -> {
            limit.cancel();
            var unused = sentinel.closeAsync();
        });
    }

    private void heard(@Nullable Answer answer, @Nullable Throwable error) {
        boolean isEnough;
        synchronized (this) {
            if (answer != null) {
                answers.add(answer);
            } else if (error != null) {
                errors.add(error);
            }
            int all = uri.getSentinels().size();
            isEnough = answers.size() > all / 2 || answers.size() + errors.size() == all;
        }
        if (isEnough) {
            end();
        } else if (answer != null) {
            LeaseScheduler.Timer later = scheduler.schedule(this::end, FOR_THE_OTHERS);
            var unused = master.whenComplete((found, failure) -> later.cancel());
        }
    }

    private void end() {
        Optional<Answer> newest;
        List<Throwable> failures;
        synchronized (this) {
            newest = answers.stream().max(Comparator.comparingLong(Answer::epoch));
            failures = List.copyOf(errors);
        }
        if (newest.isPresent()) {
            InetSocketAddress address = newest.get().address();
            master.complete(Servers.at(address.getHostString(), address.getPort(), uri));
        } else {
            RedisConnectionException failure = new RedisConnectionException(
                    "no sentinel names the master '" + uri.getSentinelMasterId() + "'",
                    new Failure(failures.get(0)).reason());
            failures.stream().skip(1).forEach(failure::addSuppressed);
            master.completeExceptionally(failure);
        }
    }
}
