package io.leasehold.azure.blob;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.azure.core.credential.AccessToken;
import com.azure.core.credential.TokenRequestContext;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.OffsetDateTime;
import java.util.List;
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
    void eachOutageOfTheIssuerIsLoggedOnce() {
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        PrintStream before = System.err;
        System.setErr(new PrintStream(log, true, UTF_8));
        try {
            Mono<AccessToken> valid = Mono.just(new AccessToken("secret", OffsetDateTime.parse("2999-01-01T00:00Z")));
            Mono<AccessToken> down = Mono.error(new IllegalStateException("down"));
            for (Mono<AccessToken> result : List.of(valid, down, down, valid, down)) {
                CompletableFuture<String> token = ask();
                renew(result);
                assertThat(token).isCompletedWithValue("secret");
            }
        } finally {
            System.setErr(before);
        }
        assertThat(log.toString(UTF_8).lines().filter(line -> line.contains("cannot renew")))
                .hasSize(2)
                .allSatisfy(line ->
                        assertThat(line).contains("WARN", "down", "2999-01-01").doesNotContain("secret"));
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
