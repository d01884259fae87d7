package io.leasehold.cli.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.cli.Invocation;
import io.leasehold.cli.Kill;
import io.leasehold.cli.RunningCommand;
import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebDriverException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;

/** Somebody who is on call watches the page in Chromium while jobs are killed or paused, and the store hangs, restarts or fails over. */
@Tag("servers")
@Tag("slow")
class OnCallTest {

    private static final String TOKEN = "correct-horse-battery";

    @TempDir
    private Path directory;

    private final List<AutoCloseable> started = new ArrayList<>();
    private RunningServer redis;
    private String provider;
    private RunningCommand ui;
    private ChromeDriver browser;

    @AfterEach
    void end() throws Exception {
        for (AutoCloseable running : started) {
            running.close();
        }
    }

    private static ConditionFactory patiently() {
        return await().atMost(Duration.ofSeconds(30)).ignoreExceptionsInstanceOf(WebDriverException.class);
    }

    private RunningCommand run(String command, String... args) {
        RunningCommand running = RunningCommand.start(
                directory,
                Stream.concat(Stream.of(command, "--provider=" + provider), Stream.of(args))
                        .toArray(String[]::new));
        started.add(0, running);
        return running;
    }

    private void watch(String store, boolean mayChange) throws IOException {
        provider = "file:" + directory.resolve("leases");
        if (store.equals("redis")) {
            redis = new RedisLauncher(directory.resolve("redis")).start();
            started.add(redis);
            provider = redis.uri();
        }
        openPage(mayChange);
    }

    private void openPage(boolean mayChange) throws IOException {
        startPage(mayChange);
        see("none", "One appears as soon as somebody locks it");
    }

    private void startPage(boolean mayChange) throws IOException {
        Path token = Files.writeString(directory.resolve("token"), TOKEN);
        ui = run("ui", "--listen=0", mayChange ? "--token-file=" + token : "--every=1s");
        patiently().until(() -> ui.out().contains(" shows the leases"));
        browser = Chromium.start(directory);
        started.add(0, browser::quit);
        browser.get(ui.out().replaceFirst("(?s) .*", ""));
    }

    private RunningCommand job(String key) {
        return job(key, "--ttl=8s");
    }

    private RunningCommand job(String key, String ttl) {
        RunningCommand job = run("exec", ttl, "--wait=10m", key, "--", "sleep", "600");
        see("rows", nameOf(job));
        return job;
    }

    /** A holder's name has its process id. */
    private static String nameOf(RunningCommand job) {
        return "-" + job.pid() + "-";
    }

    private String text(String id) {
        return browser.findElement(By.id(id)).getText();
    }

    private void see(String id, String... parts) {
        patiently().untilAsserted(() -> assertThat(text(id)).contains(parts));
    }

    private void click(String selector) {
        browser.findElement(By.cssSelector(selector)).click();
    }

    private void type(String id, String text) {
        browser.findElement(By.id(id)).clear();
        browser.findElement(By.id(id)).sendKeys(text);
    }

    /** For people who want to see the page, in target/ui: wide, and at a phone's width. */
    private void picture(String name) throws IOException {
        Path pictures = Files.createDirectories(Path.of("target", "ui"));
        for (int width : List.of(390, 1200)) {
            resize(width);
            Files.write(pictures.resolve(name + "-" + width + ".png"), browser.getScreenshotAs(OutputType.BYTES));
        }
    }

    private void resize(int width) {
        browser.executeCdpCommand(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", 760, "deviceScaleFactor", 1, "mobile", false));
    }

    private static Invocation top(String store, String... options) {
        return Invocation.of(Stream.concat(Stream.of("top", "--looks=1", store), Stream.of(options))
                .toArray(String[]::new));
    }

    /** The page and top tell of the grace period while a new job waits, and no longer when it has run. */
    private void seeGracePeriod(String readersUri, String name) throws Exception {
        see("grace", "Grace period", "restarted or taken over", "s more with a ttl of 15 s");
        RunningCommand next = run("exec", "--ttl=30s", "--wait=10m", "next", "--", "true");
        assertThat(top(readersUri).out()).containsPattern("Grace period: .*restarted or taken over.* s more with");
        assertThat(top(readersUri, "--json").err()).contains("\"warning\":\"GracePeriod\"", "\"ttlMillis\":30000");
        see("rows", "held", "report");
        String first = text("grace");
        patiently().until(() -> !text("grace").equals(first));
        picture(name);
        assertThat(next.isAlive()).isTrue();

        assertThat(next.exitCode()).isZero();
        patiently().until(() -> text("grace").isEmpty());
        assertThat(top(readersUri).out()).contains("report").doesNotContain("Grace period");
        assertThat(text("changes")).doesNotContain("report");
        assertThat(text("problem")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "reader:secret@"})
    void aRestartOfRedisShowsItsGracePeriodAndOnlyTheLeaseThatIsNotWrittenBack(String login) throws Exception {
        redis = new RedisLauncher(directory.resolve("redis"))
                .options("--user", "reader on >secret ~* &* +@all -@write")
                .start();
        started.add(redis);
        String pagesUri = redis.uri().replace("//", "//" + login);
        provider = pagesUri;
        openPage(false);
        provider = redis.uri();
        RunningCommand holder = job("report", "--ttl=30s");
        RunningCommand dead = job("backup", "--ttl=15s");

        Kill.send("KILL", dead.pid());
        Kill.send("STOP", holder.pid()); // so that the page finds the store empty
        redis.process().kill();
        see("problem", "The store has not answered", "cannot connect to 127.0.0.1:" + redis.port());
        redis.process().start();
        see("none", "Holders can still write theirs back");
        Kill.send("CONT", holder.pid());

        seeGracePeriod(pagesUri, "restart");
        see("changes", "ended", "backup", "the server has lost it");
        assertThat(text("watched")).doesNotContain("No loss");
        assertThat(holder.isAlive()).isTrue();
    }

    @Test
    void aFailoverOfPostgresqlShowsItsGracePeriodToALoginThatMayOnlyRead(
            @TempDir Path ofPrimary, @TempDir Path ofStandby) throws Exception {
        RunningServer primary = new PostgresLauncher(ofPrimary).start();
        started.add(primary);
        LeaseClient.open(primary.uri()).close();
        sql(primary, "create role reader login; grant select on leasehold to reader");
        provider = primary.uri();
        try (LeaseClient leases = LeaseClient.open(provider)) {
            leases.acquire("idle", Duration.ofMinutes(1)).close();
            leases.acquire("report", Duration.ofMinutes(1)).close(); // the standby keeps this older record
        }
        RunningCommand dead = run("exec", "--ttl=4s", "dead", "--", "sleep", "600");
        patiently().until(() -> top(provider).out().contains(nameOf(dead)));
        Kill.send("KILL", dead.pid());
        patiently().until(() -> top(provider).out().contains("(can be taken)"));
        RunningServer standby =
                PostgresLauncher.standby(ofStandby, primary.port()).start();
        started.add(standby);
        standby.process().stop(); // it lacks the grant that follows
        String both = primary.uri().replace("/postgres?", ",127.0.0.1:" + standby.port() + "/postgres?");
        String readersUri = both.replace("user=leases", "user=reader");
        provider = readersUri;
        startPage(false);
        provider = both;
        RunningCommand holder = job("report", "--ttl=30s");
        see("rows", "can be taken");
        click("#rows button[title=idle]");
        see("facts", "free. Nobody holds the key. The next caller gets the key.");

        Kill.send("STOP", holder.pid()); // so that the page is the first client of the new server
        primary.process().kill();
        standby.process().start();
        sql(standby, "select pg_promote()");
        see("facts", "A grace period can hold up the next caller", "s more");
        assertThat(text("facts")).doesNotContain("gets the key");
        assertThat(text("rows")).contains("overdue").doesNotContain("can be taken");
        assertThat(top(readersUri).out()).contains("overdue").doesNotContain("can be taken");
        picture("failover-dialog");
        Kill.send("CONT", holder.pid());
        click("#close");

        seeGracePeriod(readersUri, "failover");
        assertThat(holder.isAlive()).isTrue();
        assertThat(text("watched")).contains("No loss was seen");
    }

    private static void sql(RunningServer server, String statements) throws SQLException {
        try (Connection connection = DriverManager.getConnection(server.uri());
                Statement statement = connection.createStatement()) {
            statement.execute(statements);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "redis"})
    void theNormalEndOfAShortLivedJobIsNoLoss(String store) throws Exception {
        watch(store, true);
        Path done = directory.resolve("done");
        RunningCommand job = run(
                "exec",
                "--short-lived",
                "order-4711",
                "--",
                "sh",
                "-c",
                "until [ -e " + done + " ]; do sleep 0.1; done");
        see("rows", "order-4711");
        click("#rows button");
        Files.createFile(done);
        assertThat(job.exitCode()).isZero();

        see("facts", "no record", "normal after the release of a short-lived key");
        click("#close");
        assertThat(text("watched")).contains("No loss was seen");
        assertThat(text("changes")).isEmpty();
        click("#all");
        see("changes", "released", "order-4711");
        assertThat(top(provider).out()).contains("0 keys");
        assertThat(text("updated")).startsWith("0 keys");
    }

    /** The pause outlasts the validity of 24 s. With its last heartbeat just before, it ends before the ttl, so that the job releases its key. */
    @ParameterizedTest
    @ValueSource(strings = {"job", "store"})
    void aJobThatHasLostItsLeaseInAPauseIsNotCalledReleased(String paused) throws Exception {
        watch("redis", true);
        RunningCommand job = job("report", "--ttl=30s");
        try (LeaseClient leases = LeaseClient.open(provider)) {
            long beat = leases.inspect("report").orElseThrow().beat();
            patiently().until(() -> leases.inspect("report").orElseThrow().beat() > beat);
        }
        long pid = paused.equals("job") ? job.pid() : redis.process().pid();
        Kill.send("STOP", pid);
        try {
            await().during(Duration.ofSeconds(25)).atMost(Duration.ofMinutes(1)).until(() -> Kill.isRunning(pid));
            assertThat(text("problem")).doesNotContain("io.leasehold", "Exception");
        } finally {
            Kill.send("CONT", pid);
        }
        assertThat(job.exitCode()).isEqualTo(79);

        see("changes", "report", nameOf(job));
        picture("paused-" + paused);
        click("#all");
        see("changes", "granted");
        assertThat(browser.findElements(By.cssSelector("#changes .state")))
                .map(WebElement::getText)
                .containsAnyOf("expired", "ended")
                .doesNotContain("released");
    }

    @Test
    void aKilledHolderWithAQuickWaiterIsListedWithItsKey() throws Exception {
        watch("file", true);
        Kill.send("KILL", job("crashed").pid());
        see("changes", "expired", "crashed");
        RunningCommand first = job("report");
        RunningCommand waiter = run("exec", "--wait=10m", "report", "--", "true");
        see("rows", nameOf(waiter));

        Kill.stop(List.of(ui.pid())); // so that all happens between two looks
        Kill.send("KILL", first.pid());
        assertThat(waiter.exitCode()).isZero();
        Kill.send("CONT", ui.pid());
        see("changes", "ended", "report", nameOf(first));
        assertThat(text("watched")).contains("may have been lost");
        assertThat(text("changes")).as("losses come first").containsSubsequence("expired", "crashed", "report");
    }

    @Test
    void theRevokedKeyOfAPausedHolderIsFreeWithoutAPromise() throws Exception {
        watch("file", true);
        Kill.stop(List.of(job("report").pid()));
        assertThat(Invocation.of("revoke", "--provider", provider, "--why=it hangs", "report")
                        .exitCode())
                .isZero();
        click("#rows button");
        see("facts", "free", "on some stores after watching it for one ttl");
        assertThat(top(provider).out()).contains("free", "(the next caller may wait one ttl)");
    }

    @Test
    void longKeysAndTheNamespaceCanBeReadOnAPhone() throws Exception {
        redis = new RedisLauncher(directory.resolve("redis")).start();
        started.add(redis);
        provider = redis.uri() + "?namespace=prod";
        openPage(false);
        resize(390);
        assertThat(text("provider")).isEqualTo(provider);
        String key = "k".repeat(501) + "/part-00001";
        Kill.send("KILL", job(key).pid());
        see("changes", "expired", "/part-00001");
        assertThat(browser.findElement(By.cssSelector("#changes [title]")).getDomAttribute("title"))
                .isEqualTo(key);
        picture("long-key");

        resize(390);
        click("#rows button");
        assertThat(text("command")).startsWith("leasehold revoke --provider '" + provider + "'");
        assertThat(topOf("facts")).isLessThan(200);
        redis.process().kill();
        see("lease-problem", "What you see is from");
        browser.executeScript("document.getElementById('lease').scrollTo(0, 9999)");
        assertThat(topOf("lease-key")).isNegative();
        assertThat(topOf("lease-problem")).isPositive();
        picture("long-key-dialog");
    }

    private double topOf(String id) {
        Object top = browser.executeScript("return document.getElementById('" + id + "').getBoundingClientRect().top");
        return Double.parseDouble(String.valueOf(top));
    }

    @Test
    void theSearchFollowsTheAddressAndSaysWhyItFindsNothing() throws Exception {
        watch("file", true);
        String page = browser.getCurrentUrl();
        try (LeaseClient leases = LeaseClient.open(provider);
                Lease held = leases.acquire("held-key", Duration.ofMinutes(1))) {
            leases.acquire("free-key", Duration.ofMinutes(1)).close();
            see("rows", held.key(), "free-key");
            browser.get(page + "#find=free-key&state=held");
            see("none", "No key fits in the state “held”. Other states have 1 row.");
        }
        ui.close();
        see("problem", "the search and the filters do not work");
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "redis"})
    void aKilledHolderIsALossAndTheDialogFollowsTheKey(String store) throws Exception {
        watch(store, true);
        RunningCommand first = job("report");
        RunningCommand second = job("report");
        click("#rows button");
        type("why", "meant for the first");

        Kill.send("KILL", first.pid());
        see("facts", "another lease than the one you opened", nameOf(second));
        assertThat(text("facts")).doesNotContain(nameOf(first), "Waiting");
        assertThat(browser.findElement(By.id("why")).getDomProperty("value")).isEmpty();
        click("#close");
        see("changes", "expired", nameOf(first));
        assertThat(text("watched")).doesNotContain("No loss");
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "redis"})
    void theRevokedKeyOfADeadHolderIsFree(String store) throws Exception {
        watch(store, true);
        RunningCommand job = job("report");
        click("#states [value=held]");
        click("#rows button");
        Kill.send("KILL", job.pid());
        see("facts", "overdue", "The next caller gets the key");
        assertThat(Invocation.of("list", "--provider", provider).out()).contains("overdue", "(can be taken)");

        type("who", "eve");
        type("why", "  ");
        type("token", TOKEN + Keys.ENTER);
        see("refused", "Nothing was changed. Give a reason");
        type("why", "it is dead" + Keys.ENTER);
        see("done", "revoked 'report'");
        see("changes", "revoked", "by eve: it is dead");

        browser.navigate().refresh();
        see("none", "No key fits");
        click("#states [value='']");
        see("rows", "free", "report");
        assertThat(Invocation.of("inspect", "--provider", provider, "report").out())
                .containsPattern("State +free");
    }

    @Test
    void aWaiterThatHasEndedIsMarkedAndAReadOnlyPageGivesTheCommand() throws Exception {
        watch("file", false);
        job("it's $HOME");
        Kill.send("KILL", job("it's $HOME").pid());
        see("rows", "(has ended)");
        click("#rows button");
        assertThat(text("command"))
                .isEqualTo("leasehold revoke --provider '" + provider + "' --why 'REASON' -- 'it'\\''s $HOME'");
    }

    @Test
    void onlyAJobThatIsStoppedAtItsLimitIsALoss() throws Exception {
        watch("file", true);
        RunningCommand inTime = run("exec", "--at-most-for=10s", "in-time", "--", "sleep", "8.6");
        RunningCommand stopped = run("exec", "--at-most-for=10s", "stopped", "--", "sleep", "600");
        see("rows", "of at most 10 s");
        assertThat(inTime.exitCode()).isZero();
        assertThat(stopped.exitCode()).isNotZero();
        see("changes", "stopped", "its limit of 10s");
        patiently().until(() -> !text("rows").contains("held"));
        assertThat(text("changes")).doesNotContain("in-time");
    }

    /** Files do not hang here, so the command that reads them does. */
    @ParameterizedTest
    @ValueSource(strings = {"file", "redis"})
    void oldDataStandStillUnderAWarningThatIsInView(String store) throws Exception {
        watch(store, true);
        try (LeaseClient leases = LeaseClient.open(provider)) {
            List<Lease> held = new ArrayList<>();
            for (int i = 0; i < 60; i++) {
                held.add(leases.acquire("job-" + i, Duration.ofMinutes(1)));
            }
            click("#sort [value=longest]");
            see("states", "held 60");
            patiently()
                    .until(() -> browser.findElement(By.cssSelector("#rows button"))
                            .getText()
                            .equals("job-0"));
            browser.executeScript("scrollTo(0, document.body.scrollHeight)");

            long hanging = redis == null ? ui.pid() : redis.process().pid();
            Kill.send("STOP", hanging);
            try {
                see("problem", "What you see is");
                assertThat(
                                browser.executeScript(
                                        "return scrollY > 500 && document.getElementById('problem').getBoundingClientRect().top >= 0"))
                        .isEqualTo(true);
                String old = text("rows");
                assertThat(old).doesNotContain("overdue", "\n0 s");
                await().during(Duration.ofSeconds(3)).until(() -> text("rows").equals(old));
            } finally {
                Kill.send("CONT", hanging);
            }
            patiently().until(() -> text("problem").isEmpty());
            held.forEach(Lease::close);
        }
    }
}
