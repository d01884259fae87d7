package io.leasehold.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.leasehold.servers.EtcdLauncher;
import java.nio.file.Path;
import java.util.List;

final class EtcdStore extends EntryStore {

    /** Records name the cluster's id, which etcd derives from this address. A cluster of one never connects to it. */
    private static final String PEER = "http://127.0.0.1:1";

    private static final ByteSequence ALL = ByteSequence.from(new byte[1]);

    private final String url = "http://127.0.0.1:" + port;

    EtcdStore(Path work) {
        super(work);
    }

    @Override
    public String start() {
        return run(new EtcdLauncher(work)
                .options("--initial-advertise-peer-urls=" + PEER, "--initial-cluster=n1=" + PEER));
    }

    @Override
    List<Entry> read() throws Exception {
        try (Client client = Client.builder().endpoints(url).build()) {
            return client
                    .getKVClient()
                    .get(ALL, GetOption.builder().withRange(ALL).build())
                    .get()
                    .getKvs()
                    .stream()
                    .map(pair -> Entry.of(
                            pair.getKey().toString(UTF_8), pair.getValue().getBytes()))
                    .toList();
        }
    }

    @Override
    void clear() throws Exception {
        try (Client client = Client.builder().endpoints(url).build()) {
            client.getKVClient()
                    .delete(ALL, DeleteOption.builder().withRange(ALL).build())
                    .get();
        }
    }

    @Override
    void write(List<Entry> entries) throws Exception {
        try (Client client = Client.builder().endpoints(url).build()) {
            for (Entry entry : entries) {
                client.getKVClient()
                        .put(ByteSequence.from(entry.name(), UTF_8), ByteSequence.from(entry.value()))
                        .get();
            }
        }
    }
}
