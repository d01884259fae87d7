package io.leasehold.cli.raft;

import io.leasehold.raft.member.RaftNodeConfig;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Reads the options that name a Raft member and its directory. */
final class RaftMemberOptions {

    @Option(names = "--config", paramLabel = "FILE", description = """
                A file with lines of the form name=value. Options and environment variables override it. Default: \
                $LEASEHOLD_RAFT_CONFIG.""")
    private @Nullable Path file;

    @Option(names = "--id", paramLabel = "ID", description = "The id of this member, as in --peers.")
    private @Nullable String id;

    @Option(names = "--peers", paramLabel = "LIST", description = "All members: id=host:port, separated by commas.")
    private @Nullable String peers;

    @Option(names = "--directory", paramLabel = "DIR", description = "The directory for the data of this member.")
    private @Nullable String directory;

    @Option(names = "--join", description = "Wait until 'leasehold raft add' adds this member to a running group.")
    private boolean join;

    @Option(names = "--set", paramLabel = "NAME=VALUE", description = """
                Any other setting. You may repeat this option.""")
    private Map<String, String> settings = new LinkedHashMap<>();

    RaftNodeConfig config() {
        Map<String, String> values = new LinkedHashMap<>(settings);
        Optional.ofNullable(id).ifPresent(value -> values.put("id", value));
        Optional.ofNullable(peers).ifPresent(value -> values.put("peers", value));
        Optional.ofNullable(directory).ifPresent(value -> values.put("directory", value));
        if (join) {
            values.put("start", "join");
        }
        Map<String, String> environment = new HashMap<>(System.getenv());
        if (file != null) {
            environment.put(RaftNodeConfig.FILE_VARIABLE, file.toString());
        }
        return RaftNodeConfig.fromEnvironment(environment, values);
    }
}
