package io.leasehold.etcd;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Txn;
import io.etcd.jetcd.Watch.Listener;
import io.etcd.jetcd.cluster.MemberListResponse;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.etcd.jetcd.options.GetOption;
import io.leasehold.Watch;
import java.util.concurrent.CompletableFuture;

/** The requests that the provider sends to etcd. Thread-safe; no method waits for an answer. */
interface EtcdClient extends AutoCloseable {

    CompletableFuture<GetResponse> get(ByteSequence key, GetOption option);

    Txn txn();

    CompletableFuture<MemberListResponse> members();

    /** Asks one member, over a connection of its own. */
    CompletableFuture<StatusResponse> status(String target);

    /**
     * Watches one key at a member that has a leader. The first response says that the watch was created.
     *
     * @param revision the first one of interest, or 0 for what happens from now on
     */
    Watch watch(ByteSequence key, long revision, Listener listener);

    /** Ends the connection, if it is the provider's own. */
    @Override
    void close();
}
