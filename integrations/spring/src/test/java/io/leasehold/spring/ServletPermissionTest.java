package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import jakarta.servlet.http.HttpServletRequest;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.catalina.Wrapper;
import org.apache.catalina.startup.Tomcat;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.stereotype.Component;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import org.springframework.web.context.request.async.DeferredResult;
import org.springframework.web.context.support.AnnotationConfigWebApplicationContext;
import org.springframework.web.servlet.DispatcherServlet;
import reactor.core.publisher.Mono;

/** The permission of a reactive method reads the request, in a Tomcat that reuses its request objects. */
class ServletPermissionTest {

    private static final Duration MAX_WAIT = Duration.ofSeconds(30);

    private final Tomcat tomcat = new Tomcat();
    private final AnnotationConfigWebApplicationContext context = new AnnotationConfigWebApplicationContext();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private Tenants tenants;
    private Web web;
    private Lease busy;

    @Configuration(proxyBeanMethods = false)
    @EnableMethodSecurity
    static class Application {
        @Bean
        LeaseClient leases() {
            return LeaseClient.open("local:" + UUID.randomUUID());
        }
    }

    @Component("tenants")
    public static class Tenants {
        final List<String> seen = new CopyOnWriteArrayList<>();
        volatile Runnable underLease = () -> {};

        public boolean allow() {
            RequestAttributes attributes = RequestContextHolder.currentRequestAttributes();
            HttpServletRequest request = ((ServletRequestAttributes) attributes).getRequest();
            attributes.setAttribute("checked", true, RequestAttributes.SCOPE_REQUEST); // as for a request-scoped bean
            CurrentLease.find().ifPresent(lease -> underLease.run());
            String tenant = request.getHeader("Tenant");
            seen.add(tenant);
            return tenant != null;
        }
    }

    static class Shop {
        @PreAuthorize("@tenants.allow()")
        @Leased(value = "k", waitFor = "1m")
        public Mono<String> ship() {
            return Mono.just(RequestContextHolder.getRequestAttributes() == null ? "shipped" : "has a request");
        }

        @PreAuthorize("permitAll()")
        @Leased(value = "k", waitFor = "1m")
        public Mono<String> count() {
            return Mono.just("counted");
        }
    }

    @RestController
    static class Web {
        final CompletableFuture<String> outcome = new CompletableFuture<>();
        final DeferredResult<String> answer = new DeferredResult<>();
        volatile Runnable inNextRequest = () -> {};
        private final Shop shop;

        Web(Shop shop) {
            this.shop = shop;
        }

        @GetMapping("/mono")
        Mono<String> mono() {
            return shop.ship();
        }

        @GetMapping("/detached")
        String detached() {
            shop.ship().subscribe(outcome::complete, outcome::completeExceptionally);
            return "accepted";
        }

        @GetMapping("/callable")
        Callable<String> callable() {
            return this::detached;
        }

        @GetMapping("/timeout")
        DeferredResult<String> timeout() {
            detached();
            return new DeferredResult<>(1L);
        }

        @GetMapping("/deferred")
        DeferredResult<String> deferred() {
            detached();
            return answer;
        }

        @GetMapping("/count")
        void count() {
            shop.count().subscribe(outcome::complete, outcome::completeExceptionally);
        }

        @GetMapping("/next")
        void next() {
            inNextRequest.run();
            await().atMost(MAX_WAIT).until(outcome::isDone);
        }
    }

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        context.register(Application.class, Instance.Leases.class, Tenants.class, Shop.class, Web.class);
        tomcat.setBaseDir(directory.toString());
        tomcat.setPort(0);
        tomcat.getConnector().setProperty("address", "127.0.0.1");
        tomcat.getConnector().setProperty("maxThreads", "1"); // a request has ended when the next begins
        tomcat.getConnector().setDiscardFacades(false);
        Wrapper servlet = Tomcat.addServlet(tomcat.addContext("", null), "spring", new DispatcherServlet(context));
        servlet.setAsyncSupported(true);
        servlet.setLoadOnStartup(1);
        servlet.addMapping("/");
        tomcat.start();
        tenants = context.getBean(Tenants.class);
        web = context.getBean(Web.class);
        busy = context.getBean(LeaseClient.class).acquire("k");
    }

    @AfterEach
    void stop() throws Exception {
        busy.close();
        context.close();
        tomcat.stop();
        tomcat.destroy();
        System.clearProperty("catalina.home"); // the next Tomcat would create this directory again
    }

    private CompletableFuture<HttpResponse<String>> get(String path, String tenant) {
        URI uri = URI.create("http://127.0.0.1:" + tomcat.getConnector().getLocalPort() + path);
        return http.sendAsync(
                HttpRequest.newBuilder(uri)
                        .header("Tenant", tenant)
                        .timeout(MAX_WAIT)
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    @Test
    void thePermissionReadsAHeaderAfterTheHandlerHasReturned() {
        CompletableFuture<HttpResponse<String>> response = get("/mono", "first");
        await().atMost(MAX_WAIT).until(() -> !tenants.seen.isEmpty());
        get("/missing", "second").join();
        busy.close();
        assertThat(response.join().body()).isEqualTo("shipped");
        assertThat(tenants.seen).containsExactly("first", "first");
    }

    @ParameterizedTest
    @CsvSource({"/timeout, 503", "/detached, 200", "/callable, 200"})
    void thePermissionFailsIfTheRequestHasCompletedAtABusyKey(String path, int status) {
        assertThat(get(path, "first").join().statusCode()).isEqualTo(status);
        assertFailsDuringNextRequest(busy::close);
    }

    @Test
    void thePermissionFailsIfTheRequestCompletesWhileItRuns() {
        CompletableFuture<Void> nextHasBegun = new CompletableFuture<>();
        tenants.underLease = () -> {
            web.answer.setResult("too late");
            assertThat(nextHasBegun).succeedsWithin(MAX_WAIT);
        };
        CompletableFuture<HttpResponse<String>> response = get("/deferred", "first");
        await().atMost(MAX_WAIT).until(() -> !tenants.seen.isEmpty());
        get("/missing", "second").join();
        busy.close();
        assertThat(response.join().body()).isEqualTo("too late");
        assertFailsDuringNextRequest(() -> nextHasBegun.complete(null));
    }

    private void assertFailsDuringNextRequest(Runnable letItGoOn) {
        web.inNextRequest = letItGoOn;
        get("/next", "second").join();
        assertThat(web.outcome)
                .failsWithin(MAX_WAIT)
                .withThrowableThat()
                .withRootCauseInstanceOf(IllegalStateException.class);
        assertThat(tenants.seen).containsExactly("first");
    }

    @Test
    void aPermissionThatNeedsNoRequestOutlastsIt() {
        get("/count", "first").join();
        web.inNextRequest = busy::close;
        get("/next", "second").join();
        assertThat(web.outcome).isCompletedWithValue("counted");
    }
}
