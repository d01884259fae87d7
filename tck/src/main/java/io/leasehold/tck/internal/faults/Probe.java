package io.leasehold.tck.internal.faults;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.tck.KitTime;
import io.leasehold.tck.internal.harness.Duty;
import io.leasehold.tck.internal.harness.RuleContext;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Pairs one call of a store or a provider with the check of its outcome after a fault. The call has a key of its own.
 *
 * @param truth runs when the fault is over, and fails if the call has said what is not so. Its text names the method and the fault
 */
public record Probe<T>(Call<T> call, BiConsumer<Ending<T>, String> truth) {

    public interface Call<T> {
        T within(Duration timeout) throws Exception;
    }

    /** Prepares any number of probes of one method. */
    public record Source(String method, Callable<Probe<?>> next) {}

    /** For a call whose answer cannot be checked. */
    public static <T> Probe<T> of(Call<T> call) {
        return new Probe<>(call, (ending, story) -> {});
    }

    /** For a call that changes nothing. It may fail, but it may not give a wrong answer. */
    public static <T> Probe<T> reading(Call<T> call, Predicate<T> isComplete) {
        return new Probe<>(
                call,
                (ending, story) -> Duty.FAILED_READ.require(
                        !ending.isAnswer(isComplete.negate()), story + " returned less than the server has"));
    }

    /** For a call that nobody competes with. It may end in doubt, but whatever else it says must be so. */
    public static <T> Probe<T> writing(
            RuleContext context,
            Call<T> call,
            Predicate<T> isSuccess,
            Predicate<T> isRefusal,
            Callable<Boolean> isApplied) {
        return new Probe<>(call, (ending, story) -> {
            BooleanSupplier shows = () -> CallFaults.recovered(context, isApplied);
            if (ending.isAnswer(isSuccess)) {
                Duty.TRUE_SUCCESS.require(shows.getAsBoolean(), story + " was not applied, but " + ending);
            } else if (ending.isAnswer(isRefusal) || ending.isFailure(LeaseUnavailableException.class)) {
                Duty duty = ending.isAnswer(isRefusal) ? Duty.TRUE_REFUSAL : Duty.TRUE_UNAVAILABLE;
                // the server may still be at work on the request
                duty.require(
                        !KitTime.real().passUntil(Duration.ofMillis(100), shows),
                        story + " was applied, but " + ending);
            }
        });
    }

    /** The same probe with a further check. */
    public Probe<T> and(BiConsumer<Ending<T>, String> check) {
        return new Probe<>(call, truth.andThen(check));
    }
}
