package io.leasehold.zookeeper;

import io.leasehold.spi.Deadline;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;

/** Deletes the znodes of records that still have the expected version, within one deadline. */
record Deletions(ZooKeeper zk, Guards guards, Deadline deadline) {

    /** Creates a znode with an id and deletes it in the same transaction, which fails if the client lacks a right for that. */
    void probe(String bucket, List<ACL> acl) throws InterruptedException {
        String id = Guards.newId();
        String path = bucket + "/@" + id; // no key has such a name
        deadline.await(Requests.all(
                zk,
                List.of(
                        Op.create(path, new byte[0], acl, CreateMode.PERSISTENT),
                        Op.create(path + "/" + id, new byte[0], acl, CreateMode.PERSISTENT),
                        Guards.cancel(path, id),
                        Op.delete(path, ZnodeVersion.ANY))));
    }

    /** Returns false if the znode has another version, or a waiter that was not seen. */
    boolean delete(String path, ZnodeVersion expected) throws InterruptedException {
        if (expected.hasUnseenWaiters() || expected.dataVersion() == ZnodeVersion.ANY) {
            return false;
        }
        try {
            guards.send(
                    zk,
                    path,
                    expected,
                    deadline,
                    version -> deadline.await(Requests.all(zk, operations(path, version))));
            return true;
        } catch (CompletionException e) {
            if (isRefused(e)) {
                return false;
            }
            throw e;
        }
    }

    /** Znodes with an id go in one transaction. The names of waiters could make that too large, and two guards of one bucket would break each other. */
    void deleteAll(Map<String, ZnodeVersion> expected) throws InterruptedException {
        List<List<Op>> together = new ArrayList<>();
        Map<String, ZnodeVersion> alone = new HashMap<>();
        expected.forEach((path, version) -> {
            if (Guards.isId(version.guard())
                    && version.waiters().isEmpty()
                    && version.dataVersion() != ZnodeVersion.ANY) {
                together.add(operations(path, version));
            } else {
                alone.put(path, version);
            }
        });
        if (!together.isEmpty()
                && !deadline.await(send(together.stream().flatMap(List::stream).toList()))) {
            // one znode that has changed refuses the whole transaction
            deadline.await(
                    CompletableFuture.allOf(together.stream().map(this::send).toArray(CompletableFuture[]::new)));
        }
        for (Map.Entry<String, ZnodeVersion> znode : alone.entrySet()) {
            boolean unused = delete(znode.getKey(), znode.getValue());
        }
    }

    /** Completes with false if the transaction is refused. */
    private CompletableFuture<Boolean> send(List<Op> operations) {
        return Requests.all(zk, operations).handle((results, failure) -> {
            if (failure != null && !isRefused(failure)) {
                throw new CompletionException(failure);
            }
            return failure == null;
        });
    }

    private static boolean isRefused(Throwable failure) {
        return Requests.isRefused(failure) || Requests.is(Code.NOTEMPTY, failure);
    }

    private static List<Op> operations(String path, ZnodeVersion version) {
        List<Op> operations = new ArrayList<>(List.of(Guards.cancel(path, version.guard())));
        version.waiterNames().forEach(waiter -> operations.add(Op.delete(path + "/" + waiter, ZnodeVersion.ANY)));
        operations.add(Op.delete(path, version.dataVersion()));
        return operations;
    }
}
