package io.leasehold.azure.blob;

import com.azure.core.http.HttpPipelineCallContext;
import com.azure.core.http.HttpPipelineNextPolicy;
import com.azure.core.http.HttpPipelineNextSyncPolicy;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.HttpResponse;
import com.azure.core.http.policy.HttpPipelinePolicy;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;

/** Authorizes requests, and reads the secret again when Azure rejects it. So a rotated key or a renewed signature needs no restart. */
final class RenewedLogin implements HttpPipelinePolicy {

    private static final Logger LOG = LoggerFactory.getLogger(RenewedLogin.class);

    private final Supplier<Login> source;
    private volatile Login login;

    RenewedLogin(Supplier<Login> source) {
        this.source = source;
        this.login = source.get();
    }

    Login current() {
        return login;
    }

    @Override
    public HttpResponse processSync(HttpPipelineCallContext call, HttpPipelineNextSyncPolicy next) {
        HttpRequest unsigned = call.getHttpRequest().copy();
        HttpResponse answer = login.policy().processSync(call, next.clone());
        if (answer.getStatusCode() != Answer.FORBIDDEN || !renew()) {
            return answer;
        }
        answer.close();
        return login.policy().processSync(call.setHttpRequest(unsigned), next);
    }

    private boolean renew() {
        try {
            login = source.get();
            return true;
        } catch (IllegalArgumentException e) {
            LOG.warn("The client goes on with its credentials as they were before: {}", e.getMessage());
            return false;
        }
    }

    /** Renews nothing, because it may not block. The provider's own requests are all synchronous. */
    @Override
    public Mono<HttpResponse> process(HttpPipelineCallContext call, HttpPipelineNextPolicy next) {
        return login.policy().process(call, next);
    }
}
