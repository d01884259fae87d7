package io.leasehold.cli.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.cli.Invocation;
import io.leasehold.cli.Kill;
import io.leasehold.cli.RunningCommand;
import io.leasehold.recipe.Permits;
import io.leasehold.recipe.ReadWriteLeases;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;

/** People use the page in Debian's Chromium. Redis has the leases. */
@Tag("servers")
class UiCommandTest {

    private static final String TOKEN = "correct-horse-battery";
    private static final Duration TTL = Duration.ofSeconds(15);
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    private static Path directory;

    private static RunningServer redis;
    private static String provider = "";
    private static RunningCommand command;
    private static String url = "";
    private static ChromeDriver browser;

    private LeaseClient ann;
    private LeaseClient bob;

    @BeforeAll
    static void start() throws IOException {
        redis = new RedisLauncher(directory.resolve("redis"))
                .options("--appendonly", "yes")
                .start();
        provider = redis.uri();
        Path token = Files.writeString(directory.resolve("token"), TOKEN + "\n");
        command = RunningCommand.start(
                directory,
                "ui",
                "--provider",
                provider,
                "--listen",
                "localhost:0",
                "--every",
                "300ms",
                "--token-file",
                token.toString());
        patiently().until(() -> command.out().contains(" shows the leases") || !command.isAlive());
        assertThat(command.out()).as(command.err()).startsWith("http://localhost:");
        url = command.out().replaceFirst("(?s) .*", "");

        browser = Chromium.start(directory);
    }

    private static ConditionFactory patiently() {
        return await().atMost(Duration.ofSeconds(60))
                .ignoreExceptionsInstanceOf(org.openqa.selenium.WebDriverException.class);
    }

    @AfterAll
    static void end() {
        if (browser != null) {
            browser.quit();
        }
        if (command != null) {
            command.close();
        }
        redis.process().kill();
    }

    @BeforeEach
    void open() {
        ann = LeaseClient.builder().uri(provider).holder(HolderId.of("ann")).open();
        bob = LeaseClient.builder().uri(provider).holder(HolderId.of("bob")).open();
        browser.get(url);
    }

    @AfterEach
    void close() {
        ann.close();
        bob.close();
    }

    private static LeaseSpec spec(String key) {
        return LeaseSpec.of(key).ttl(TTL);
    }

    private static WebElement row(String key) {
        return browser.findElements(By.cssSelector("#rows tr")).stream()
                .filter(row -> row.findElement(By.tagName("button")).getText().equals(key))
                .findFirst()
                .orElseThrow(() -> new org.openqa.selenium.NoSuchElementException(key));
    }

    private static String text(String id) {
        return browser.findElement(By.id(id)).getText();
    }

    private static void type(String id, String text) {
        WebElement field = browser.findElement(By.id(id));
        field.clear();
        field.sendKeys(text);
    }

    private static void order(String key, String token) {
        patiently().until(() -> row(key).isDisplayed());
        row(key).findElement(By.tagName("button")).click();
        type("why", "host is being replaced");
        type("who", "eve");
        type("token", token);
    }

    @Test
    void aLeaseAppearsItsTimeRunsAndItsWaiterShows() throws Exception {
        Lease lease = ann.acquire(spec("orders"), PATIENCE);
        CompletableFuture<Lease> next = bob.acquireAsync(spec("orders"), Duration.ofMinutes(1));

        patiently().untilAsserted(() -> assertThat(row("orders").getText()).contains("held", "ann", "1", "bob"));
        String left = row("orders").findElement(By.className("time")).getText();
        assertThat(left).matches("\\d+ s");
        patiently()
                .until(() -> !left.equals(
                        row("orders").findElement(By.className("time")).getText()));

        lease.release();
        patiently()
                .untilAsserted(() ->
                        assertThat(row("orders").getText()).contains("bob").doesNotContain("ann"));
        browser.findElement(By.id("all")).click();
        patiently().untilAsserted(() -> assertThat(text("changes")).contains("released", "granted", "orders"));
        next.join().close();
        patiently().untilAsserted(() -> assertThat(row("orders").getText()).contains("free"));
    }

    @Test
    void whoKnowsTheTokenRevokesALeaseAndTheTimeLineSaysWhy() throws Exception {
        Lease lease = ann.acquire(spec("revoked"), PATIENCE);

        order("revoked", "a wrong token, of that length");
        browser.findElement(By.id("go")).click();
        patiently().untilAsserted(() -> assertThat(text("refused")).contains("the token is wrong"));
        assertThat(lease.isHeld()).isTrue();
        assertThat(text("effect")).contains("The holder learns it with its next heartbeat", "ttl of 15 s");

        type("token", TOKEN + Keys.ENTER);
        patiently().untilAsserted(() -> assertThat(text("done")).contains("revoked 'revoked' of ann"));
        assertThat(lease.ended().toCompletableFuture().get(60, TimeUnit.SECONDS))
                .isEqualTo(LossReason.REVOKED);
        patiently()
                .untilAsserted(
                        () -> assertThat(text("changes")).contains("revoked", "ann", "by eve: host is being replaced"));
        assertThat(command.out()).contains("eve revoked 'revoked' of ann").doesNotContain(TOKEN);
    }

    @Test
    @Tag("slow")
    void aLeaseThatIsHandedOverReachesTheNamedHolderAndNotTheFirstInTheQueue() throws Exception {
        Lease lease = ann.acquire(spec("handed"), PATIENCE);
        try (LeaseClient first =
                LeaseClient.builder().uri(provider).holder(HolderId.of("first")).open()) {
            CompletableFuture<Lease> others = first.acquireAsync(spec("handed"), Duration.ofMinutes(1));
            patiently().until(() -> row("handed").getText().contains("first"));
            CompletableFuture<Lease> bobs = bob.acquireAsync(spec("handed"), Duration.ofMinutes(1));
            patiently().until(() -> row("handed").getText().contains("2"));

            order("handed", TOKEN);
            browser.findElement(By.cssSelector("[value=hand-over]")).click();
            type("successor", "bob");
            assertThat(text("effect")).contains("kept for bob for another 15 s").doesNotContain("is not waiting");
            browser.findElement(By.id("go")).click();

            assertThat(bobs.get(60, TimeUnit.SECONDS).isHeld()).isTrue();
            assertThat(others).isNotDone();
            assertThat(lease.isHeld()).isFalse();
            patiently().untilAsserted(() -> assertThat(text("changes")).contains("handed over to bob"));
            bobs.join().close();
            others.join().close();
        }
    }

    @Test
    void aRecipeIsOneRowThatOpensItsKeys() throws Exception {
        Permits exports = Permits.of(ann, spec("exports"), 2);
        try (Lease first = exports.acquire(PATIENCE);
                Lease second = exports.acquire(PATIENCE);
                Lease read = ReadWriteLeases.of(bob, spec("catalogue")).acquireRead(PATIENCE);
                Lease plain = bob.acquire(spec("nightly-report"), PATIENCE)) {
            CompletableFuture<Lease> third = Permits.of(bob, spec("exports"), 2).acquireAsync(PATIENCE);
            patiently().until(() -> row("exports/~permits").getText().contains("2 of 2 held, 1 waiting"));
            patiently().until(() -> row("catalogue/~readwrite").getText().contains("1 reader"));
            assertThat(text("rows")).doesNotContain("permit-", "queue-", "NaN", "undefined");
            assertThat(text("updated")).containsPattern("\\d+ keys in \\d+ rows");
            browser.executeScript("document.getElementById('keys').scrollIntoView()");
            picture("recipes");
            assertThat(answer("GET /leases?find=exports HTTP/1.1\r\nHost: localhost\r\n"))
                    .as("programs get each key")
                    .contains(first.key(), second.key())
                    .doesNotContain("summary");

            row("exports/~permits").findElement(By.tagName("button")).click();
            patiently().until(() -> row(first.key()).getText().contains("ann"));
            picture("keys-of-a-recipe");
            browser.findElement(By.id("back")).click();
            patiently().until(() -> row("exports/~permits").isDisplayed());
            third.cancel(false);
        }
    }

    @Test
    void theTextsOfStrangersAreShownAsText() throws Exception {
        String markup = "<img src=x onerror=alert(1)><script>alert(2)</script>\"'&amp;";
        String reversed = "a\u202Egpj.exe";
        String large = "k".repeat(507) + "/4711";
        try (Lease first = ann.acquire(spec(markup), PATIENCE);
                Lease second = ann.acquire(spec(reversed), PATIENCE);
                Lease third = ann.acquire(spec(large), PATIENCE)) {
            patiently().until(() -> row(markup).getText().contains("held"));
            assertThat(row("aU+202Egpj.exe").getText()).contains("held");
            assertThat(row("k".repeat(16) + "…" + "k".repeat(31) + "/4711")
                            .getSize()
                            .getHeight())
                    .isLessThan(100);
            assertThat(browser.findElements(By.cssSelector("#rows img, #rows script")))
                    .isEmpty();
            type("find", "ONERROR=");
            patiently()
                    .until(() ->
                            browser.findElements(By.cssSelector("#rows tr")).size() == 1);
            row(markup).findElement(By.tagName("button")).click();
            assertThat(text("lease-key")).isEqualTo(markup);
            browser.findElement(By.id("lease")).sendKeys(Keys.ESCAPE);
        }
    }

    @Test
    void theTimeLineBeginsWhenTheCommandBeganToWatch() {
        patiently().until(() -> text("watched").contains("Watching since"));
        assertThat(browser.executeScript(
                        "return [...document.querySelectorAll('.unseen')].some(gap => gap.style.left === '0%')"))
                .isEqualTo(false);
    }

    @Test
    @Tag("slow")
    void itFitsAPhone() throws Exception {
        Map<String, Object> phone = Map.of("width", 360, "height", 740, "deviceScaleFactor", 2, "mobile", true);
        browser.executeCdpCommand("Emulation.setDeviceMetricsOverride", phone);
        try (Lease lease = ann.acquire(spec("phone/" + "wide".repeat(30)), PATIENCE)) {
            browser.get(url);
            patiently().until(() -> text("rows").contains("phone/"));
            assertThat(browser.executeScript("return document.documentElement.scrollWidth"))
                    .isEqualTo(360L);
            browser.findElement(By.cssSelector("#rows button")).click();
            assertThat((Long) browser.executeScript("return document.getElementById('lease').scrollWidth"))
                    .isLessThan(360);
            picture("phone");
        } finally {
            browser.executeCdpCommand("Emulation.clearDeviceMetricsOverride", Map.of());
        }
    }

    /** For people who want to see the page, in target/ui. */
    private static void picture(String name) throws IOException {
        Path pictures = Files.createDirectories(Path.of("target", "ui"));
        Files.write(pictures.resolve(name + ".png"), browser.getScreenshotAs(OutputType.BYTES));
    }

    @Test
    void aProviderThatIsAwayIsNamedAndThePageRecovers() throws Exception {
        ann.acquire(spec("before"), PATIENCE).release();
        patiently().until(() -> row("before").isDisplayed());
        redis.process().kill();
        patiently().untilAsserted(() -> assertThat(text("problem")).contains("The store has not answered since"));
        assertThat(row("before").isDisplayed()).isTrue();
        redis.process().start();
        patiently().until(() -> !browser.findElement(By.id("problem")).isDisplayed());
        assertThat(text("watched")).contains("The store was away for");
    }

    private static String answer(String request) throws IOException {
        URI address = URI.create(url);
        try (Socket socket = new Socket(address.getHost(), address.getPort())) {
            socket.getOutputStream().write((request + "Connection: close\r\n\r\n").getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void foreignWebPagesCannotUseIt() throws Exception {
        assertThat(answer("GET /leases HTTP/1.1\r\nHost: evil.example\r\n"))
                .startsWith("HTTP/1.1 403")
                .contains("--name");
        assertThat(answer("GET /leases HTTP/1.1\r\nHost: 127.0.0.1\r\n")).startsWith("HTTP/1.1 200");
        assertThat(answer("GET /../simplelogger.properties HTTP/1.1\r\nHost: localhost\r\n"))
                .startsWith("HTTP/1.1 404");

        HttpRequest.Builder revoke = HttpRequest.newBuilder(URI.create(url + "revoke"))
                .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"k\"}"));
        HttpClient http = HttpClient.newHttpClient();
        assertThat(http.send(
                                revoke.copy()
                                        .header("Origin", "http://evil.example")
                                        .build(),
                                BodyHandlers.ofString())
                        .body())
                .contains("a page of http://evil.example cannot change leases");
        assertThat(http.send(revoke.copy().build(), BodyHandlers.ofString()).statusCode())
                .isEqualTo(401);
        assertThat(http.send(revoke.header("Authorization", "Bearer " + TOKEN).build(), BodyHandlers.ofString())
                        .body())
                .contains("a revocation needs who");
        assertThat(http.send(HttpRequest.newBuilder(URI.create(url)).build(), BodyHandlers.discarding())
                        .headers()
                        .map())
                .containsKey("content-security-policy");
    }

    @Test
    void withoutATokenThePageIsReadOnlyAndCtrlCEndsIt() throws Exception {
        try (RunningCommand readOnly = RunningCommand.start(
                directory, "ui", "--json", "--provider", "file:" + directory.resolve("leases"), "--listen", "0")) {
            patiently().until(() -> readOnly.out().contains("}") || !readOnly.isAlive());
            String other = readOnly.out().replaceFirst("(?s).*\"url\":\"([^\"]+)\".*", "$1");
            HttpRequest revoke = HttpRequest.newBuilder(URI.create(other + "revoke"))
                    .POST(HttpRequest.BodyPublishers.ofString("{}"))
                    .build();
            assertThat(HttpClient.newHttpClient()
                            .send(revoke, BodyHandlers.ofString())
                            .body())
                    .contains("read-only", "--token-file");
            Kill.send("INT", readOnly.pid());
            assertThat(readOnly.exitCode()).isEqualTo(130);
            assertThat(readOnly.err()).isEmpty();
        }
    }

    @Test
    void wrongOptionsAreRefusedAtOnce() throws IOException {
        Path weak = Files.writeString(directory.resolve("weak"), "secret\n");
        assertThat(Invocation.of("ui", "--token-file", weak.toString()).err())
                .contains("has 6 characters", "at least 16");
        assertThat(Invocation.of("ui", "--listen", "nowhere").err()).contains("'nowhere'", "HOST:PORT");
        assertThat(Invocation.of("ui", "--every", "1ms").err()).contains("--every is 1 ms; the minimum is 100 ms");
        int taken = URI.create(url).getPort();
        Invocation second = Invocation.of("ui", "--listen", "localhost:" + taken);
        assertThat(second.err())
                .contains("localhost:" + taken, "choose another address with --listen")
                .hasLineCount(1);
        assertThat(second.exitCode()).isEqualTo(64);
        assertThat(Invocation.of("ui", "--listen", "0", "--provider", "nosuch:").exitCode())
                .isEqualTo(64);
    }
}
