package io.leasehold.cli.raft;

import io.leasehold.cli.RunningCommand;
import io.leasehold.tck.Redeployment;
import io.leasehold.tck.ServerProcess;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class RaftRedeploymentTest {

    @Test
    void r12_1_anApplicationServerCanUnloadAClientOfAGroup(@TempDir Path directory) {
        String address = "127.0.0.1:" + ServerProcess.freePort();
        RunningCommand member = RunningCommand.start(
                directory, "raft", "start", "--id", "n1", "--peers", "n1=" + address, "--directory", directory + "/n1");
        try (member) {
            // The command's class path has etcd's Netty, so the server needs the manual's option.
            Redeployment.requireUnloaded("raft://" + address + "?connect-timeout=1m");
        }
    }
}
