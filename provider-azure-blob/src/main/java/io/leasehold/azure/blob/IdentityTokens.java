package io.leasehold.azure.blob;

import com.azure.core.credential.AccessToken;
import com.azure.core.credential.TokenCredential;
import com.azure.core.credential.TokenRequestContext;
import com.azure.core.http.HttpClient;
import com.azure.core.http.policy.BearerTokenAuthenticationPolicy;
import com.azure.identity.ManagedIdentityCredentialBuilder;
import com.azure.identity.WorkloadIdentityCredentialBuilder;
import io.leasehold.ProviderSettings;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;

/** Gets the tokens of a managed or a workload identity. While a token is valid, no request waits for the next one. */
final class IdentityTokens implements TokenCredential {

    private static final Logger LOG = LoggerFactory.getLogger(IdentityTokens.class);
    private static final String SCOPE = "https://storage.azure.com/.default";

    private final TokenCredential issuer;
    private final Executor threads;
    private volatile @Nullable AccessToken latest;
    private volatile boolean hasWarned;
    private @Nullable CompletableFuture<AccessToken> renewal;

    IdentityTokens(TokenCredential issuer, Executor threads) {
        this.issuer = issuer;
        this.threads = threads;
    }

    /** Sends nothing yet. */
    static Login login(
            ProviderSettings settings, Map<String, String> environment, HttpClient http, ExecutorService threads) {
        String given = settings.get(AccessSettings.CLIENT_ID);
        String clientId = given.isEmpty()
                ? environment.getOrDefault("AZURE_CLIENT_ID", "").strip()
                : given;
        TokenCredential issuer;
        if (settings.get(AccessSettings.IDENTITY) == AccessSettings.Identity.MANAGED) {
            issuer = new ManagedIdentityCredentialBuilder()
                    .clientId(clientId.isEmpty() ? null : clientId)
                    .httpClient(http)
                    .executorService(threads)
                    .build();
        } else {
            issuer = new WorkloadIdentityCredentialBuilder()
                    .tokenFilePath(required(environment, "AZURE_FEDERATED_TOKEN_FILE"))
                    .tenantId(required(environment, "AZURE_TENANT_ID"))
                    .clientId(clientId.isEmpty() ? required(environment, "AZURE_CLIENT_ID") : clientId)
                    .disableInstanceDiscovery() // it would ask the public cloud about the cluster's own authority
                    .httpClient(http)
                    .executorService(threads)
                    .build();
        }
        return new Login(
                "the identity",
                "",
                "",
                new BearerTokenAuthenticationPolicy(new IdentityTokens(issuer, threads), SCOPE),
                "");
    }

    private static String required(Map<String, String> environment, String name) {
        String value = environment.getOrDefault(name, "").strip();
        if (value.isEmpty()) {
            throw new IllegalArgumentException("identity=workload needs the variable " + name
                    + ", which AKS sets in a pod with the label azure.workload.identity/use");
        }
        return value;
    }

    /** The SDK calls this some minutes before its token expires, and again until it gets a later one. */
    @Override
    public synchronized Mono<AccessToken> getToken(TokenRequestContext request) {
        if (renewal == null || renewal.isDone()) {
            renewal = CompletableFuture.supplyAsync(() -> fetch(request), threads);
        }
        AccessToken token = latest;
        // a copy, so that a caller that gives up does not cancel the renewal
        return token == null || token.isExpired() ? Mono.fromFuture(renewal.copy()) : Mono.just(token);
    }

    private AccessToken fetch(TokenRequestContext request) {
        try {
            AccessToken token = issuer.getTokenSync(request);
            latest = token;
            hasWarned = false;
            return token;
        } catch (RuntimeException e) {
            warnOnce(e);
            throw e;
        }
    }

    /** While the old token serves, no caller sees the error. */
    private void warnOnce(RuntimeException error) {
        AccessToken old = latest;
        if (old != null && !hasWarned) {
            hasWarned = true;
            LOG.warn(
                    "{}. Unless a later try succeeds, requests to Azure fail from {} on",
                    RequestException.unanswered("renew the token of the identity", error)
                            .getMessage(),
                    old.getExpiresAt());
        }
    }
}
