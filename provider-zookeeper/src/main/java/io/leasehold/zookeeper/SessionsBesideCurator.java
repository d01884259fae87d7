package io.leasehold.zookeeper;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.apache.curator.ensemble.fixed.FixedEnsembleProvider;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the sessions that a URI gets, from the public configuration of the application's Curator client. That client's own session may stay on a silent
 * server for longer than a lease lasts.
 */
@NullMarked
final class SessionsBesideCurator {

    private static final Logger LOG = LoggerFactory.getLogger(ZooKeeperLeases.class);
    private static final String WHAT = "opening a session for leases";

    private SessionsBesideCurator() {}

    /** Blocks. Empty if our session does not connect, does not find the namespace, or lacks a login of the borrowed one. */
    static Optional<Connection> open(Connection borrowed, Layout layout, Duration timeout) throws InterruptedException {
        Deadline deadline = Connection.deadline(timeout);
        String atOpening = borrowed.servers().get();
        String chroot = atOpening.substring(hostsIn(atOpening).length());
        Supplier<String> servers = () -> hostsIn(borrowed.servers().get()) + chroot;
        Set<ACL> logins;
        Connection own;
        try {
            logins = loginsOf(borrowed, layout, deadline);
            own = session(borrowed, servers, ZooKeeperProviderFactory.DEFAULT_SESSION_TIMEOUT);
        } catch (LeaseUnavailableException | CompletionException | LinkageError e) { // an old Curator lacks a method
            return without(e.toString());
        }
        boolean isKept = false;
        try {
            if (creationOf(own, layout, deadline) != creationOf(borrowed, layout, deadline)) {
                return without("its connect string has lost the chroot, as with Curator 5.5");
            }
            isKept = loginsOf(own, layout, deadline).equals(logins);
            return isKept
                    ? Optional.of(own.withHeartbeatsOver(
                            () -> session(borrowed, servers, HeartbeatConnection.SESSION_TIMEOUT)))
                    : without("another session would lack its login");
        } catch (LeaseUnavailableException | CompletionException e) {
            return without(e.toString());
        } finally {
            if (!isKept) {
                own.onClose().run();
            }
        }
    }

    private static Optional<Connection> without(String reason) {
        LOG.warn(
                "leases use the session of the Curator client, so a silent server ends them unless its session timeout is below half the ttl: {}",
                reason);
        return Optional.empty();
    }

    /** Each new session asks the application's client for the servers, because that may follow a change of the ensemble. */
    private static Connection session(Connection borrowed, Supplier<String> servers, Duration timeout) {
        return Connection.owned(
                ZooKeeperProviderFactory.client(timeout, borrowed.current().getClientConfig())
                        .ensembleProvider(new FixedEnsembleProvider(servers.get()) {
                            @Override
                            public String getConnectionString() {
                                return servers.get();
                            }
                        }));
    }

    private static String hostsIn(String connectString) {
        return connectString.split("/", 2)[0];
    }

    /** Differs between two znodes with the same path below different chroots. */
    private static long creationOf(Connection connection, Layout layout, Deadline deadline)
            throws InterruptedException {
        return deadline.await(Requests.stat(connection.connected(WHAT, deadline), layout.root()))
                .getCzxid();
    }

    /** A client does not show its passwords, and servers before 3.7 do not tell who it is. But they put its logins into the ACL of a znode for its creator. */
    private static Set<ACL> loginsOf(Connection connection, Layout layout, Deadline deadline)
            throws InterruptedException {
        ZooKeeper zk = connection.connected(WHAT, deadline);
        String path = layout.root() + "/login-" + Guards.newId();
        CompletableFuture<?> created =
                Requests.all(zk, List.of(Op.create(path, new byte[0], Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL)));
        try {
            deadline.await(created);
        } catch (CompletionException e) {
            if (!Requests.is(Code.INVALIDACL, e)) {
                throw e;
            }
            return Set.of(); // it has no login
        }
        CompletableFuture<List<ACL>> acl = Requests.acl(zk, path);
        deadline.await(Requests.all(zk, List.of(Op.delete(path, ZnodeVersion.ANY))));
        return Set.copyOf(deadline.await(acl));
    }
}
