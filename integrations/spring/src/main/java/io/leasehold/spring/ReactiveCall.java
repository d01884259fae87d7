package io.leasehold.spring;

import io.leasehold.Lease;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseLostException;
import io.leasehold.LossReason;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.reactivestreams.Publisher;
import org.springframework.aop.ProxyMethodInvocation;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A call of a {@link Leased} method that does its work for each subscriber. Each subscription has a lease, and blocks no event loop for it. */
final class ReactiveCall {

    private final ProxyMethodInvocation call;
    private final LeasedMethod method;
    private final String key;
    private final Admission admission;
    private final Supplier<Runnable> onBegin;

    /** {@code onBegin} gives what is to run at the end of that subscription. */
    ReactiveCall(
            MethodInvocation call, LeasedMethod method, String key, Admission admission, Supplier<Runnable> onBegin) {
        this.call = (ProxyMethodInvocation) call;
        this.method = method;
        this.key = key;
        this.admission = admission;
        this.onBegin = onBegin;
    }

    /** Names the lease of a key in the context of the subscribers upstream. */
    private record Held(String key) {}

    Object publisher() {
        Flux<Object> work = Flux.deferContextual(context -> {
            Optional<Lease> own =
                    context.<Lease>getOrEmpty(new Held(method.scopeOf(key))).filter(Lease::isHeld);
            return own.map(this::proceed)
                    .or(() -> LeaseScope.own(method.scopeOf(key)).map(this::proceedUnder))
                    .orElseGet(() ->
                            Flux.usingWhen(Mono.fromSupplier(Subscription::new), Subscription::run, Subscription::end));
        });
        return method.kind() == LeasedMethod.Kind.MONO ? work.singleOrEmpty() : work;
    }

    /** A blocking method of the same key subscribes, and may return before this ends. */
    private Flux<Object> proceedUnder(LeaseScope.Own own) {
        own.holding().ifPresent(Holding::retain);
        return Flux.usingWhen(
                Mono.just(own.lease()),
                this::proceed,
                lease -> blocking(() -> own.holding().ifPresent(Holding::release)));
    }

    private static Mono<Void> blocking(Runnable task) {
        return Mono.<Void>fromRunnable(task).subscribeOn(Schedulers.boundedElastic());
    }

    /** Calls the method and subscribes to its result, with the lease on the thread until the work leaves that. */
    @SuppressWarnings("unchecked") // values only pass through
    private Flux<Object> proceed(Lease lease) {
        Publisher<Object> underLease = subscriber -> {
            Runnable leave = LeaseScope.enter(lease, Optional.empty());
            try {
                Flux.defer(() -> (Publisher<Object>) invoke(lease)).subscribe(subscriber);
            } finally {
                leave.run();
            }
        };
        return Flux.from(underLease).contextWrite(context -> context.put(new Held(method.scopeOf(key)), lease));
    }

    private Publisher<?> invoke(Lease lease) {
        MethodInvocation again = call.invocableClone();
        method.pass(lease, again.getArguments());
        try {
            return again.proceed() instanceof Publisher<?> result ? result : Flux.empty();
        } catch (Throwable e) {
            return Flux.error(e);
        }
    }

    /** Asks for the key as soon as it is made, so that its end also finds a grant that comes with a cancellation. */
    private final class Subscription {
        private final Runnable onEnd = onBegin.get();
        private final Admission.Asked asked = ask();

        private Admission.Asked ask() {
            try {
                Optional<Firing> firing = method.firing();
                return firing.isPresent()
                        ? admitted(admission.admit(method, key, firing))
                        : admission.admitLater(method, key);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return failed(e);
            } catch (RuntimeException e) {
                return failed(e);
            }
        }

        /** A firing is on the scheduler's thread, which may block. */
        private Admission.Asked admitted(Optional<Lease> lease) {
            return new Admission.Asked(CompletableFuture.completedFuture(lease.orElse(null)), refusal -> {});
        }

        private Admission.Asked failed(Exception error) {
            return new Admission.Asked(CompletableFuture.failedFuture(error), refusal -> {
                throw refusal;
            });
        }

        private Flux<Object> run() {
            return Mono.fromFuture(asked.lease(), true)
                    .onErrorResume(
                            LeaseHeldByOtherException.class,
                            refusal -> Mono.fromRunnable(() -> asked.onRefusal().accept(refusal)))
                    .flatMapMany(lease ->
                            method.mayBeInterrupted() ? proceed(lease).takeUntilOther(loss(lease)) : proceed(lease));
        }

        private Mono<Object> loss(Lease lease) {
            return Mono.fromCompletionStage(lease.ended().toCompletableFuture().copy())
                    .flatMap(reason -> reason == LossReason.RESIGNED
                            ? Mono.never()
                            : Mono.error(new LeaseLostException(lease.fence(), reason)));
        }

        private Mono<Void> end() {
            asked.lease().cancel(false);
            return blocking(() -> {
                try {
                    Optional.ofNullable(
                                    asked.lease().exceptionally(error -> null).join())
                            .ifPresent(Lease::close);
                } finally {
                    onEnd.run();
                }
            });
        }
    }
}
