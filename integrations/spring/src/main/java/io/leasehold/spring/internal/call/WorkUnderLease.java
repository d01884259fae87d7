package io.leasehold.spring.internal.call;

import io.leasehold.spring.internal.scope.LeaseScope;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * Subscribes to the work of a reactive method with its lease on the thread, until the work leaves that thread. A publisher often calls its subscriber
 * meanwhile. That is the caller's code, which goes on after the release, so the lease is hidden from it.
 */
final class WorkUnderLease implements Publisher<Object> {

    private final LeaseScope.Own own;
    private final Publisher<Object> work;

    WorkUnderLease(LeaseScope.Own own, Publisher<Object> work) {
        this.own = own;
        this.work = work;
    }

    @Override
    public void subscribe(Subscriber<? super Object> subscriber) {
        LeaseScope.Subscribing subscribing = new LeaseScope.Subscribing(own);
        try {
            work.subscribe(new Boundary(Operators.toCoreSubscriber(subscriber), subscribing));
        } finally {
            subscribing.end();
        }
    }

    private record Boundary(CoreSubscriber<? super Object> caller, LeaseScope.Subscribing subscribing)
            implements CoreSubscriber<Object> {

        @Override
        public Context currentContext() {
            return caller.currentContext();
        }

        @Override
        public void onSubscribe(Subscription upstream) {
            subscribing.outside(() -> caller.onSubscribe(new Demand(upstream, subscribing)));
        }

        @Override
        public void onNext(Object value) {
            subscribing.outside(() -> caller.onNext(value));
        }

        @Override
        public void onError(Throwable error) {
            subscribing.outside(() -> caller.onError(error));
        }

        @Override
        public void onComplete() {
            subscribing.outside(caller::onComplete);
        }
    }

    private record Demand(Subscription upstream, LeaseScope.Subscribing subscribing) implements Subscription {

        @Override
        public void request(long count) {
            subscribing.inside(() -> upstream.request(count));
        }

        @Override
        public void cancel() {
            subscribing.inside(upstream::cancel);
        }
    }
}
