package io.leasehold.compatibility;

import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.ServerProcess.Readiness;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.springframework.util.FileSystemUtils;

/** A group of one member. Its directory is saved after a crash, with a snapshot and a log behind it. */
final class RaftStore implements Store {

    private final String address = "127.0.0.1:" + ServerProcess.freePort();
    private final String uri = "raft://" + address;
    private final Path work;
    private final Build build;
    private ServerProcess member;

    RaftStore(Path work, Build build) {
        this.work = work;
        this.build = build;
    }

    Path directory() {
        return work.resolve("n1");
    }

    List<String> command() {
        return build.java(
                Build.MAIN, "raft", "start", "--id=n1", "--peers=n1=" + address, "--directory=" + directory());
    }

    @Override
    public String start() {
        member = ServerProcess.builder("member", work, command())
                .ready(Readiness.prints("n1 is ready"), Duration.ofMinutes(1))
                .start();
        return uri;
    }

    @Override
    public String startWith(Path saved) throws IOException {
        close();
        FileSystemUtils.deleteRecursively(directory());
        Zip.load(saved.resolve(Zip.STORE), directory());
        return start();
    }

    @Override
    public void checkpoint() throws Exception {
        build.leasehold("raft", "snapshot", "--provider", uri).requireSuccess();
    }

    @Override
    public void save(Path saved) throws IOException {
        member.kill();
        Zip.save(directory(), saved.resolve(Zip.STORE));
    }

    @Override
    public void close() {
        if (member != null) {
            member.close();
        }
    }
}
