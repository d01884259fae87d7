package io.leasehold.servers;

import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.ServerProcess.Readiness;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Starts one node of RabbitMQ without plugins, and an epmd that ends with it. Options are lines of {@code rabbitmq.conf}. */
public final class RabbitLauncher extends Launcher {

    /** The URI of the server names the user {@code guest}. */
    public RabbitLauncher(Path directory) {
        super(directory);
    }

    @Override
    String name(int port) {
        return "rabbitmq";
    }

    @Override
    List<String> prepare(int port) throws IOException {
        List<String> command = new ArrayList<>(List.of("sh", "-c", script("rabbitmq.sh"), data().toString()));
        for (int each : List.of(port, ServerProcess.freePort(), ServerProcess.freePort())) {
            command.add(Integer.toString(each));
        }
        command.addAll(options);
        return command;
    }

    @Override
    Readiness readiness(int port) {
        return Readiness.prints("Server startup complete");
    }

    @Override
    String uri(int port) {
        return "amqp://guest:guest@127.0.0.1:" + port;
    }
}
