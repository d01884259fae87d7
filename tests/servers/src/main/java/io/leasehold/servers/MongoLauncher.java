package io.leasehold.servers;

import io.leasehold.tck.ServerProcess.Readiness;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Starts one server of MongoDB. Options are its flags. With {@code --replSet}, the caller has to initiate the set, and with {@code --configdb} it is a router. */
public final class MongoLauncher extends Launcher {

    /** Sets up a single server. */
    public MongoLauncher(Path directory) {
        super(directory);
    }

    @Override
    String name(int port) {
        return options.stream().anyMatch(option -> option.startsWith("--configdb")) ? "mongos" : "mongod";
    }

    @Override
    List<String> prepare(int port) {
        List<String> command = new ArrayList<>(List.of(
                Programs.find(
                        name(port),
                        "build/install-servers provider-mongodb, and put target/conda-mongod/bin on the PATH"),
                "--bind_ip=127.0.0.1",
                "--port=" + port,
                "--nounixsocket",
                "--quiet",
                "--setParameter=diagnosticDataCollectionEnabled=false"));
        if (name(port).equals("mongod")) {
            Directories.create(data());
            command.addAll(List.of(
                    "--dbpath=" + data(),
                    "--wiredTigerCacheSizeGB=0.25",
                    "--setParameter=shutdownTimeoutMillisForSignaledShutdown=0"));
        }
        command.addAll(options);
        return command;
    }

    @Override
    Readiness readiness(int port) {
        return Readiness.port(port);
    }

    @Override
    String uri(int port) {
        return "mongodb://127.0.0.1:" + port + "/leases";
    }
}
