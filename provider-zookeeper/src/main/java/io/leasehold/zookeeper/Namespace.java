package io.leasehold.zookeeper;

import io.leasehold.Capability;
import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.text.SharedPhrases;
import io.leasehold.recordstore.spi.Retries;
import io.leasehold.spi.Deadline;
import io.leasehold.zookeeper.Requests.Read;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Stat;

/** Makes the znodes above the records, and knows what they and the servers allow. Thread-safe. */
final class Namespace {

    private final Connection connection;
    private final Layout layout;
    private final NewZnodes newZnodes;
    private final Guards guards;
    private volatile List<ACL> acl;
    private volatile boolean isEnsemble = true;
    private volatile byte[] marker = Layout.MARKER;
    private volatile boolean wantsToForget;
    private volatile boolean forgetsKeys;
    private volatile boolean allowsChildren;

    Namespace(Connection connection, Layout layout, NewZnodes newZnodes, Guards guards) {
        this.connection = connection;
        this.layout = layout;
        this.newZnodes = newZnodes;
        this.guards = guards;
        this.acl = newZnodes.acl();
    }

    /** For new znodes. */
    List<ACL> acl() {
        return acl;
    }

    boolean isEnsemble() {
        return isEnsemble;
    }

    /** False with {@code forget-keys=off}. */
    boolean wantsToForget() {
        return wantsToForget;
    }

    /** Whether this client wants to delete records, and may. */
    boolean forgetsKeys() {
        return forgetsKeys;
    }

    boolean allowsChildren() {
        return allowsChildren;
    }

    /**
     * Makes the namespace if it is missing, and finds out what the servers give of what is declared (rules 13.4, 14.2). ZooKeeper's protocol does
     * not tell the version of a server, so the one feature that older servers lack is tried. After a passing error, everything is done
     * again, which does no harm.
     *
     * @param wantsToForget whether this client is to delete records. If so, the root gets {@link Layout#FORGETTING_MARKER}, and keeps it
     * @return what the servers do not give, each with the reason
     */
    Map<Capability, String> prepare(boolean wantsToForget, Duration timeout) throws InterruptedException {
        String what = "opening " + layout.root();
        Deadline deadline = Connection.deadline(timeout);
        this.wantsToForget = wantsToForget;
        marker = wantsToForget ? Layout.FORGETTING_MARKER : Layout.MARKER;
        connection.awaitFirst(what, deadline);
        try {
            return Retries.within(
                    deadline.left(),
                    Requests::isPassing,
                    left -> prepare(connection.connected(what, deadline), deadline));
        } catch (CompletionException e) {
            throw Requests.ofRead(what, e);
        }
    }

    private Map<Capability, String> prepare(ZooKeeper zk, Deadline deadline) throws InterruptedException {
        prepareRoot(zk, deadline);
        // All three at once, for a slow server. The root may be an open znode that an earlier client has filled with
        // protected buckets.
        CompletableFuture<List<ACL>> ofBucket = aclWithin(zk, layout.buckets().get(0));
        CompletableFuture<Read<byte[]>> configuration = Requests.configuration(zk);
        Map<Capability, String> missing = new EnumMap<>(Capability.class);
        if (!hasPersistentWatches(zk, deadline)) {
            missing.put(
                    Capability.PUSH_WATCH, "the server is older than ZooKeeper 3.6, which has no persistent watches");
        }
        acl = deadline.await(ofBucket);
        allowsChildren = NewZnodes.allowsChildren(acl);
        isEnsemble = isEnsemble(configuration, deadline);
        if (!isEnsemble) {
            missing.put(
                    Capability.SURVIVES_FAILOVER,
                    "the server " + SharedPhrases.NO_ENSEMBLE + ": it is no member of an ensemble");
        }
        if (wantsToForget) {
            obstacleToForgetting(zk, deadline).ifPresent(reason -> missing.put(Capability.FORGETS_KEYS, reason));
            forgetsKeys = !missing.containsKey(Capability.FORGETS_KEYS);
        }
        return missing;
    }

    private Optional<String> obstacleToForgetting(ZooKeeper zk, Deadline deadline) throws InterruptedException {
        if (!Arrays.equals(marker, Layout.FORGETTING_MARKER)) {
            return Optional.of("this client may not write the znode " + layout.root()
                    + ", which must say that records are deleted; needed: the permission WRITE there");
        }
        try {
            new Deletions(zk, guards, deadline).probe(layout.buckets().get(0), acl);
            return Optional.empty();
        } catch (CompletionException e) {
            if (deadline.isOver() || Requests.isPassing(e)) {
                throw e;
            }
            return Optional.of(String.valueOf(
                    Requests.ofRead("creating and deleting a znode", e).getMessage()));
        }
    }

    private CompletableFuture<List<ACL>> aclWithin(ZooKeeper zk, String path) {
        return newZnodes.followsNamespace()
                ? Requests.orIf(Code.NONODE, acl, Requests.acl(zk, path).thenApply(newZnodes::within))
                : CompletableFuture.completedFuture(acl);
    }

    /** A root that is there must be ours. One that is missing is made with all its buckets in one transaction. */
    private void prepareRoot(ZooKeeper zk, Deadline deadline) throws InterruptedException {
        String root = layout.root();
        List<Op> operations = new ArrayList<>();
        boolean hasBuckets = false;
        try {
            Read<byte[]> found = deadline.await(Requests.data(zk, root));
            if (Arrays.equals(found.content(), marker) || Arrays.equals(found.content(), Layout.FORGETTING_MARKER)) {
                marker = found.content();
                return;
            }
            hasBuckets = Arrays.equals(found.content(), Layout.MARKER);
            if (!hasBuckets && (found.content().length > 0 || found.stat().getNumChildren() > 0)) {
                throw new UnsafeBackendException(
                        "znode " + root,
                        "data or children of another application",
                        "no znode, an empty one, or another namespace");
            }
            acl = deadline.await(aclWithin(zk, root));
            operations.add(Op.setData(root, marker, found.stat().getVersion()));
        } catch (CompletionException e) {
            if (!Requests.is(Code.NONODE, e)) {
                throw e;
            }
            createParents(zk, root, deadline);
            operations.add(Op.create(root, marker, acl, CreateMode.PERSISTENT));
        }
        if (!hasBuckets) {
            layout.buckets()
                    .forEach(bucket -> operations.add(Op.create(bucket, new byte[0], acl, CreateMode.PERSISTENT)));
        }
        try {
            deadline.await(Requests.all(zk, operations));
        } catch (CompletionException e) {
            if (hasBuckets && Requests.is(Code.NOAUTH, e)) {
                marker = Layout.MARKER; // the namespace can be used as it is, without deletions
                return;
            }
            if (!Requests.is(Code.NODEEXISTS, e) && !Requests.is(Code.BADVERSION, e)) {
                throw e;
            }
            prepareRoot(zk, deadline); // another process was first, perhaps with the other marker
        }
    }

    void createParents(ZooKeeper zk, String path, Deadline deadline) throws InterruptedException {
        for (CompletableFuture<Stat> created : Layout.above(path).stream()
                .map(parent -> createParent(zk, parent))
                .toList()) {
            deadline.await(created);
        }
    }

    /** A server says NoAuth also if the znode is there already. A client may have rights on its own znode, and none above. */
    private CompletableFuture<Stat> createParent(ZooKeeper zk, String path) {
        CompletableFuture<Stat> created = createUnlessThere(zk, path);
        return Requests.exists(zk, path)
                .thenCompose(isThere -> isThere ? Requests.orIf(Code.NOAUTH, new Stat(), created) : created);
    }

    CompletableFuture<Stat> createUnlessThere(ZooKeeper zk, String path) {
        byte[] data = path.equals(layout.root()) ? marker : new byte[0];
        return Requests.orIf(Code.NODEEXISTS, new Stat(), Requests.create(zk, path, data, acl));
    }

    private boolean hasPersistentWatches(ZooKeeper zk, Deadline deadline) throws InterruptedException {
        String nowhere = layout.root() + "/probe-" + UUID.randomUUID();
        Future<?> watched = Requests.watch(zk, nowhere, event -> {});
        Future<?> unwatched = Requests.unwatch(zk, nowhere);
        try {
            deadline.await(watched);
            deadline.await(unwatched);
            return true;
        } catch (CompletionException e) {
            if (Requests.is(Code.UNIMPLEMENTED, e)) {
                return false;
            }
            throw e;
        }
    }

    /** A server that may not be asked is taken for a member of an ensemble. */
    private static boolean isEnsemble(CompletableFuture<Read<byte[]>> configuration, Deadline deadline)
            throws InterruptedException {
        try {
            return deadline.await(configuration).content().length > 0;
        } catch (CompletionException e) {
            if (deadline.isOver() || Requests.isPassing(e)) {
                throw e;
            }
            return true;
        }
    }
}
