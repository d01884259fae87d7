package io.leasehold.azure.blob;

import static org.assertj.core.api.Assertions.assertThat;

import com.azure.core.credential.AccessToken;
import com.azure.core.credential.TokenRequestContext;
import java.time.OffsetDateTime;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Each renewal runs when the test lets it. */
class IdentityTokensTest {

    private final Queue<Runnable> renewals = new ConcurrentLinkedQueue<>();
    private Mono<AccessToken> issued = Mono.empty();
    private final IdentityTokens tokens = new IdentityTokens(unused -> issued, renewals::add);

    private CompletableFuture<String> ask() {
        return tokens.getToken(new TokenRequestContext())
                .map(AccessToken::getToken)
                .toFuture();
    }

    private void renew(Mono<AccessToken> result) {
        issued = result;
        renewals.remove().run();
    }

    @Test
    void aValidTokenServesWhileItsRenewalHangsOrFails() {
        ask().cancel(true);
        renew(Mono.just(new AccessToken("first", OffsetDateTime.MAX)));
        assertThat(ask()).isCompletedWithValue("first");
        assertThat(ask()).isCompletedWithValue("first");
        assertThat(renewals).hasSize(1);
        renew(Mono.error(new IllegalStateException("down")));
        assertThat(ask()).isCompletedWithValue("first");
        renew(Mono.just(new AccessToken("second", OffsetDateTime.MAX)));
        assertThat(ask()).isCompletedWithValue("second");
    }

    @Test
    void anExpiredTokenIsNotUsed() {
        assertThat(ask()).isNotDone();
        renew(Mono.just(new AccessToken("old", OffsetDateTime.MIN)));
        CompletableFuture<String> next = ask();
        renew(Mono.error(new IllegalStateException("down")));
        assertThat(next).isCompletedExceptionally();
    }
}
