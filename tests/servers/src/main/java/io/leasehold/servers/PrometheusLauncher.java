package io.leasehold.servers;

import io.leasehold.tck.ServerProcess.Readiness;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Starts Prometheus. Options are its flags. */
public final class PrometheusLauncher extends Launcher {

    private final String configuration;

    /** Takes the text of {@code prometheus.yml}. Files that it names are relative to the directory. */
    public PrometheusLauncher(Path directory, String configuration) {
        super(directory);
        this.configuration = configuration;
    }

    @Override
    String name(int port) {
        return "prometheus";
    }

    @Override
    List<String> prepare(int port) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Programs.ofDebian("prometheus", "prometheus"),
                "--config.file=" + Files.writeString(directory.resolve("prometheus.yml"), configuration),
                "--storage.tsdb.path=" + data(),
                "--web.listen-address=127.0.0.1:" + port));
        command.addAll(options);
        return command;
    }

    @Override
    Readiness readiness(int port) {
        return Readiness.prints("Server is ready to receive web requests");
    }

    @Override
    String uri(int port) {
        return "http://127.0.0.1:" + port;
    }

    /** Has a name of its own, because the server that Prometheus watches may share the directory. */
    @Override
    Path data() {
        return directory.resolve("prometheus");
    }
}
