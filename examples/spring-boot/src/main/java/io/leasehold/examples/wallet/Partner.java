package io.leasehold.examples.wallet;

import io.leasehold.spring.Leased;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;
import org.springframework.web.client.RestClient;

/** Calls another company's service. Without {@code wallet.partner-url}, it logs each call instead. */
@Component
class Partner {

    private static final Logger LOG = LoggerFactory.getLogger(Partner.class);

    private final RestClient http;
    private final String url;

    Partner(RestClient.Builder http, @Value("${wallet.partner-url:}") String url) {
        this.http = http.build();
        this.url = url;
    }

    /** The partner allows five messages a second, from all instances together. */
    @Leased(value = "partner", permits = 5, atLeastFor = "1s", waitFor = "2s")
    void sendMessage(String owner, String text) {
        post("/messages", Map.of("to", owner, "text", text));
    }

    void report(List<Long> entries) {
        post("/entries", entries);
    }

    private void post(String path, Object body) {
        if (url.isEmpty()) {
            LOG.info("the partner would get {} {}", path, body);
        } else {
            http.post().uri(url + path).body(body).retrieve().toBodilessEntity();
        }
    }
}
