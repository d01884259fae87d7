package io.leasehold.etcd;

import io.grpc.CallCredentials;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import io.leasehold.spi.Causes;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The login of one connection. All calls share one request for a token, because each costs the server a bcrypt. While the cluster has no authentication,
 * calls go without a token, so that an operator can hand out passwords first and turn it on later. Thread-safe; nothing blocks.
 */
@SuppressWarnings("ReferenceEquality") // why: it asks for the same object
final class Token {

    private static final Logger LOG = LoggerFactory.getLogger(EtcdProviderFactory.class);
    private static final Metadata.Key<String> HEADER = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final String NONE = "";

    private final Supplier<CompletableFuture<String>> login;
    private @Nullable CompletableFuture<String> current; // guarded by this

    Token(Supplier<CompletableFuture<String>> login) {
        this.login = login;
    }

    private CompletableFuture<String> get() {
        CompletableFuture<String> next = new CompletableFuture<>();
        synchronized (this) {
            if (current != null && !current.isCompletedExceptionally()) {
                return current;
            }
            current = next;
        }
        // outside the caller's context, whose timeout would end the login of all others
        Context.ROOT.run(() -> {
            CompletableFuture<String> unused = CompletableFuture.completedFuture(login)
                    .thenCompose(Supplier::get)
                    .whenComplete((token, failure) -> {
                        if (failure == null) {
                            next.complete(token);
                        } else if (EtcdErrors.isAuthenticationOff(failure)) {
                            LOG.warn(
                                    "the URI has a password, but etcd's authentication is off; the client logs in when it is turned on");
                            next.complete(NONE);
                        } else {
                            next.completeExceptionally(Causes.unwrapped(failure));
                        }
                    });
        });
        return next;
    }

    /** The token as one call has shown it. */
    final class Use extends CallCredentials {
        private volatile @Nullable CompletableFuture<String> shown;

        @Override
        public void applyRequestMetadata(RequestInfo call, Executor executor, MetadataApplier applier) {
            CompletableFuture<String> own = get();
            shown = own;
            CompletableFuture<String> unused = own.whenComplete((token, failure) -> {
                if (failure != null) {
                    applier.fail(Status.UNAUTHENTICATED.withCause(failure));
                    return;
                }
                Metadata headers = new Metadata();
                if (!token.equals(NONE)) {
                    headers.put(HEADER, token);
                }
                applier.apply(headers);
            });
        }

        /** Returns what the caller is told. If a new login can help, that is an error after which the request is repeated. */
        Throwable failed(Throwable failure) {
            CompletableFuture<String> own = shown;
            boolean hadNone = own != null
                    && own.isDone()
                    && !own.isCompletedExceptionally()
                    && own.join().equals(NONE);
            Throwable meaning = hadNone ? EtcdErrors.withoutToken(failure) : failure;
            if (EtcdErrors.isAboutToken(meaning)) {
                refused();
            }
            return meaning;
        }

        /** A late refusal of an old token leaves the new one alone. */
        void refused() {
            synchronized (Token.this) {
                if (current == shown) {
                    current = null;
                }
            }
        }
    }
}
