package io.leasehold.servers;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.tck.ServerProcess.Readiness;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** Starts Azurite, the emulator of Azure Blob Storage. The first client of its URI creates the container. Options are those of {@code azurite-blob}. */
public final class AzuriteLauncher extends Launcher {

    /** The only storage account. */
    public static final String ACCOUNT = "local";

    /** The key of the account. It is also in the file {@code account-key} of the directory. */
    public static final String KEY = Base64.getEncoder().encodeToString("the key of an emulator".getBytes(UTF_8));

    private final String container;

    /** Names the container of the URI. */
    public AzuriteLauncher(Path directory, String container) {
        super(directory);
        this.container = container;
        environment.put("AZURITE_ACCOUNTS", ACCOUNT + ":" + KEY);
    }

    @Override
    String name(int port) {
        return "azurite";
    }

    @Override
    List<String> prepare(int port) throws IOException {
        Directories.create(data());
        Files.writeString(directory.resolve("account-key"), KEY);
        List<String> command = new ArrayList<>(List.of(
                Programs.find(
                        "azurite-blob",
                        "build/install-servers provider-azure-blob, and put target/npm/node_modules/.bin on the PATH"),
                "--disableTelemetry",
                "--silent",
                "--skipApiVersionCheck", // the SDK is newer than the emulator
                "--blobHost=127.0.0.1",
                "--blobPort=" + port,
                "--location=" + data()));
        command.addAll(options);
        return command;
    }

    @Override
    Readiness readiness(int port) {
        return Readiness.prints("successfully listens");
    }

    @Override
    String uri(int port) {
        return "azure-blob://%s/%s?endpoint=%s://127.0.0.1:%s/%1$s&account-key-file=%s&create=true"
                .formatted(
                        ACCOUNT,
                        container,
                        options.contains("--cert") ? "https" : "http",
                        port,
                        directory.resolve("account-key"));
    }
}
