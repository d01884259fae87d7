package io.leasehold.client;

import io.leasehold.LeaseClient;
import io.leasehold.Watch;
import io.leasehold.spi.WriteLeaseProvider;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the client's watches of records open on whichever provider is connected. Thread-safe. */
final class Hints {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);

    private final Supplier<Optional<WriteLeaseProvider>> connected;
    private final Set<Subscription> subscriptions = ConcurrentHashMap.newKeySet();

    Hints(Supplier<Optional<WriteLeaseProvider>> connected) {
        this.connected = connected;
    }

    /** Never throws, because the client also works without hints. */
    Watch watch(String key, Function<WriteLeaseProvider, Watch> open, Runnable hint) {
        Subscription subscription = new Subscription(key, open, hint);
        subscriptions.add(subscription); // must come first, so that a connection in between finds it
        connected.get().ifPresent(subscription::openOn);
        return subscription;
    }

    /** Moves all watches to a provider that has just been opened. */
    void connectedTo(WriteLeaseProvider provider) {
        for (Subscription subscription : subscriptions) {
            subscription.openOn(provider);
            subscription.hint.run(); // also for a provider that never hints: somebody waits for this connection
        }
    }

    private final class Subscription implements Watch {
        private final String key;
        private final Function<WriteLeaseProvider, Watch> open;
        private final Runnable hint;
        private final AtomicReference<Watch> current = new AtomicReference<>(Watch.NONE);

        Subscription(String key, Function<WriteLeaseProvider, Watch> open, Runnable hint) {
            this.key = key;
            this.open = open;
            this.hint = hint;
        }

        void openOn(WriteLeaseProvider provider) {
            try {
                replaceBy(Objects.requireNonNull(open.apply(provider), "the provider answered null"));
            } catch (RuntimeException | Error e) {
                LOG.warn("'{}' cannot be watched; it is looked at now and then", key, e);
            }
            if (!subscriptions.contains(this)) {
                replaceBy(Watch.NONE);
            }
        }

        private void replaceBy(Watch next) {
            try {
                Objects.requireNonNull(current.getAndSet(next)).close();
            } catch (RuntimeException | Error e) {
                LOG.warn("the watch of '{}' did not close in order", key, e);
            }
        }

        @Override
        public void close() {
            subscriptions.remove(this);
            replaceBy(Watch.NONE);
        }
    }
}
