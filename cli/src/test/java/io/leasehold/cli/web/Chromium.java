package io.leasehold.cli.web;

import io.leasehold.servers.Programs;
import java.io.File;
import java.nio.file.Path;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;

/** Starts Debian's Chromium without a window. */
final class Chromium {

    private Chromium() {}

    static ChromeDriver start(Path directory) {
        ChromeOptions options = new ChromeOptions();
        options.setBinary(Programs.ofDebian("chromium", "chromium"));
        options.addArguments(
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--user-data-dir=" + directory.resolve("browser"));
        if (System.getProperty("user.name").equals("root")) {
            options.addArguments("--no-sandbox"); // Chromium has no sandbox for root
        }
        return new ChromeDriver(
                new ChromeDriverService.Builder()
                        .usingDriverExecutable(new File(Programs.ofDebian("chromedriver", "chromium-driver")))
                        .usingAnyFreePort()
                        .build(),
                options);
    }
}
