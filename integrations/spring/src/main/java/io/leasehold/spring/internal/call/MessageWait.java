package io.leasehold.spring.internal.call;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.shutdown.ThreadBound;
import io.leasehold.recipe.internal.Waits;
import io.leasehold.spi.Deadline;
import io.leasehold.spring.internal.method.LeasedMethod;
import io.leasehold.spring.internal.scope.CallOrigin;
import io.leasehold.spring.internal.scope.LeaseScope;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a service wait that a broker's listener calls, because a container repeats a failed message at once and soon drops it. A thread that has another
 * lease waits only for the store: two such threads could wait for each other's key.
 */
@NullMarked
final class MessageWait {

    /** Outlasts a grace period or a dead holder. There is a limit because the listener may have locked rows that the holder needs. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(30);

    private final LeaseClient client;
    private final Deadline end;

    /** Asks for the key of the call, and blocks. */
    interface Request {
        Lease acquire(Duration maxWait) throws InterruptedException;
    }

    /** Starts to count now. */
    MessageWait(LeaseClient client) {
        this.client = client;
        this.end = Deadline.ofWait(MAX_WAIT, client.clock());
    }

    /** Reads the stack. */
    static boolean appliesTo(LeasedMethod method, LeaseSpec spec) {
        return method.throwsUnasked(spec) && CallOrigin.isBroker();
    }

    /** Goes on after the first try has failed, or throws that failure if waiting cannot help. */
    Lease acquireAfter(LeaseException failure, LeaseSpec spec, Request request) throws InterruptedException {
        boolean isOfStore =
                failure instanceof LeaseUnavailableException || failure instanceof LeaseOutcomeUnknownException;
        if (!isOfStore && !(failure instanceof LeaseHeldByOtherException)) {
            throw failure;
        } else if (!hasAnotherLease()) {
            return request.acquire(end.left());
        } else if (isOfStore) {
            return Waits.retrying(client, spec, end, () -> request.acquire(Duration.ZERO));
        }
        throw failure;
    }

    /** For a reactive method. With another lease, it stays only for a grace period. */
    CompletableFuture<Lease> acquireAsync(
            LeaseSpec spec, BiFunction<LeaseSpec, Duration, CompletableFuture<Lease>> request) {
        return hasAnotherLease()
                ? request.apply(spec.waitOutDeadHolder(), Duration.ZERO)
                : request.apply(spec, end.left());
    }

    private boolean hasAnotherLease() {
        return LeaseScope.hasOwn() || client.held().stream().anyMatch(ThreadBound::isBoundToThisThread);
    }
}
