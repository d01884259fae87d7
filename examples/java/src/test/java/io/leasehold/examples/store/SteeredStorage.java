package io.leasehold.examples.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.leasehold.examples.store.StoreProcess.Flaw;
import io.leasehold.examples.support.Commands;
import io.leasehold.manifest.ManifestStore;
import io.leasehold.tck.FaultProxy;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The storage of a writer under test. It can stop at {@code list}, before a {@code commit}, and after the {@code lost-answer} of a commit. Every fifth write of
 * the manifest also loses its answer. On a server, a proxy drops that answer and resets the connection.
 */
final class SteeredStorage implements Storage {

    private static final int WRITES_PER_LOST_ANSWER = 5;
    private static final Pattern FINAL_ANSWER = Pattern.compile("HTTP/1.1 [2-5]");

    private final Storage storage;
    private final ManifestStore manifest;
    private final Optional<FaultProxy> proxy;
    private final Commands commands;
    private final Flaw flaw;
    private boolean isCommitNext;
    private int writes;

    SteeredStorage(String data, Commands commands, Flaw flaw) throws IOException {
        this.storage = Storage.open(data);
        this.commands = commands;
        this.flaw = flaw;
        if (data.startsWith("s3:")) {
            int port = data.lastIndexOf(':') + 1;
            FaultProxy toServer =
                    FaultProxy.to(new InetSocketAddress("127.0.0.1", Integer.parseInt(data.substring(port))));
            this.proxy = Optional.of(toServer);
            this.manifest = Storage.open(
                            data.substring(0, port) + toServer.address().getPort())
                    .manifestStore();
        } else {
            this.proxy = Optional.empty();
            this.manifest = storage.manifestStore();
        }
    }

    @Override
    public void write(String segment, byte[] bytes) throws IOException {
        storage.write(segment, bytes);
        isCommitNext = true;
    }

    @Override
    public byte[] read(String segment) throws IOException {
        return storage.read(segment);
    }

    @Override
    public List<String> list() throws IOException {
        commands.reach("list");
        return storage.list();
    }

    @Override
    public void delete(String segment) throws IOException {
        storage.delete(segment);
    }

    @Override
    public ManifestStore manifestStore() {
        return new SteeredManifest();
    }

    private final class SteeredManifest implements ManifestStore {
        @Override
        public String location() {
            return manifest.location();
        }

        @Override
        public Optional<Stored> read(Duration timeout) throws Exception {
            return manifest.read(timeout);
        }

        @Override
        public void requireConditions(Duration timeout) throws Exception {
            manifest.requireConditions(timeout);
        }

        @Override
        public Optional<String> replace(String expected, byte[] bytes, Duration timeout) throws Exception {
            boolean isCommit = isCommitNext;
            isCommitNext = false;
            if (isCommit) {
                commands.reach("commit");
            }
            // without the fence, a write goes over whatever is there
            String condition = flaw == Flaw.NO_FENCE ? manifest.version(timeout) : expected;
            boolean stops = isCommit && commands.stopsAt("lost-answer");
            if (!stops && ++writes % WRITES_PER_LOST_ANSWER != 0) {
                return manifest.replace(condition, bytes, timeout);
            }
            Exception failure = replaceWithoutAnswer(condition, bytes, timeout);
            System.out.println("lost an answer");
            if (stops) {
                commands.reach("lost-answer");
            }
            throw failure;
        }

        private Exception replaceWithoutAnswer(String expected, byte[] bytes, Duration timeout) {
            var unused = proxy.map(toServer -> toServer.drop(
                    FaultProxy.Direction.TO_CLIENT,
                    answer ->
                            FINAL_ANSWER.matcher(new String(answer, ISO_8859_1)).find()));
            try {
                Optional<String> answer = manifest.replace(expected, bytes, timeout);
                if (proxy.isPresent()) {
                    throw new AssertionError("the proxy has let an answer through: " + answer);
                }
                return new IOException("the answer is lost");
            } catch (Exception e) {
                return e;
            } finally {
                proxy.ifPresent(FaultProxy::heal);
            }
        }
    }
}
