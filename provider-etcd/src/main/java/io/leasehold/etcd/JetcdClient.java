package io.leasehold.etcd;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Txn;
import io.etcd.jetcd.Watch.Listener;
import io.etcd.jetcd.cluster.MemberListResponse;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.WatchOption;
import io.leasehold.Watch;
import java.util.concurrent.CompletableFuture;

/** Sends requests through the jetcd client of an application. */
record JetcdClient(Client client) implements EtcdClient {

    @Override
    public CompletableFuture<GetResponse> get(ByteSequence key, GetOption option) {
        return client.getKVClient().get(key, option);
    }

    @Override
    public Txn txn() {
        return client.getKVClient().txn();
    }

    @Override
    public CompletableFuture<MemberListResponse> members() {
        return client.getClusterClient().listMember();
    }

    @Override
    public CompletableFuture<StatusResponse> status(String target) {
        return client.getMaintenanceClient().statusMember(target);
    }

    @Override
    public Watch watch(ByteSequence key, long revision, Listener listener) {
        WatchOption option = WatchOption.builder()
                .withRevision(revision)
                .withCreateNotify(true)
                .withRequireLeader(true)
                .build();
        return client.getWatchClient().watch(key, option, listener)::close;
    }

    @Override
    public void close() {
        // The client stays the application's.
    }
}
