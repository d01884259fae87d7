package io.leasehold.tck.internal.faults;

import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Predicate;

/** Holds the outcome of a call: its answer or its failure. */
public record Ending<T>(Optional<T> answer, Optional<Exception> failure) {

    public static <T> Ending<T> of(Callable<T> call) {
        try {
            return new Ending<>(Optional.of(call.call()), Optional.empty());
        } catch (Exception e) {
            return new Ending<>(Optional.empty(), Optional.of(e));
        }
    }

    public boolean isAnswer(Predicate<T> kind) {
        return answer.filter(kind).isPresent();
    }

    public boolean isFailure(Class<? extends Exception> kind) {
        return failure.filter(kind::isInstance).isPresent();
    }

    @Override
    public String toString() {
        return answer.map(value -> "returned " + value).orElseGet(() -> "threw " + failure.orElseThrow());
    }
}
