package io.leasehold.cli.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.cli.Invocation;
import io.leasehold.cli.Kill;
import io.leasehold.cli.RunningCommand;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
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
import org.openqa.selenium.WebDriverException;
import org.openqa.selenium.chrome.ChromeDriver;

/** Somebody who is on call watches the page in Chromium while jobs are killed and the store hangs. */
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
        Path token = Files.writeString(directory.resolve("token"), TOKEN);
        ui = run("ui", "--listen=0", mayChange ? "--token-file=" + token : "--every=1s");
        patiently().until(() -> ui.out().contains(" shows the leases"));
        browser = Chromium.start(directory);
        started.add(0, browser::quit);
        browser.get(ui.out().replaceFirst("(?s) .*", ""));
        see("none", "One appears as soon as somebody locks it");
    }

    private RunningCommand job(String key) {
        RunningCommand job = run("exec", "--ttl=8s", "--wait=10m", key, "--", "sleep", "600");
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
