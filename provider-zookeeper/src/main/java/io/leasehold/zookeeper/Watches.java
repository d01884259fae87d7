package io.leasehold.zookeeper;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.Watch;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one persistent watch per znode, shared by all who want to know of it. ZooKeeper's client sets the watch again when it reconnects
 * within a session. It loses the events in between, so each reconnection is a hint. In a new session, and where a watch could not be
 * set, the next request of the store sets it (rule 9.4).
 *
 * <p>Hints come on the client's event thread, which also brings the answers to requests. So a hint must not wait for one.
 */
@SuppressWarnings("ReferenceEquality") // why: it asks for the same object
final class Watches {

    private static final Logger LOG = LoggerFactory.getLogger(Watches.class);

    private final Connection connection;
    private final Map<String, ZnodeWatch> watches = new HashMap<>();
    private volatile @Nullable ZooKeeper watching;
    private volatile boolean isIncomplete;

    Watches(Connection connection) {
        this.connection = connection;
    }

    /** Is told of a znode until its watch ends. */
    private static final class Hint implements Runnable {
        private final Runnable mayHaveChanged;
        private final Runnable wasWritten;
        private volatile boolean hasEnded;

        private Hint(Runnable mayHaveChanged, Runnable wasWritten) {
            this.mayHaveChanged = mayHaveChanged;
            this.wasWritten = wasWritten;
        }

        @Override
        public void run() {
            if (!hasEnded) {
                mayHaveChanged.run();
            }
        }

        private void written() {
            if (!hasEnded) {
                wasWritten.run();
            }
        }
    }

    Watch add(String path, Runnable mayHaveChanged) {
        return add(path, mayHaveChanged, mayHaveChanged);
    }

    /** Calls {@code wasWritten} instead of the hint if the server of this connection reports a write, and so has applied it. */
    Watch add(String path, Runnable mayHaveChanged, Runnable wasWritten) {
        Hint hint = new Hint(mayHaveChanged, wasWritten);
        boolean isFirst;
        synchronized (this) {
            ZnodeWatch watch = watches.computeIfAbsent(path, ZnodeWatch::new);
            isFirst = watch.hints.isEmpty();
            watch.hints.add(hint);
            if (isFirst) {
                try {
                    watch.set(connection.current());
                } catch (LeaseUnavailableException e) {
                    isIncomplete = true;
                }
            }
        }
        if (!isFirst) {
            hint.run(); // the watch is set already
        }
        return () -> {
            hint.hasEnded = true;
            remove(path, hint);
        };
    }

    synchronized boolean has(String path) {
        return watches.containsKey(path);
    }

    private synchronized void remove(String path, Hint hint) {
        ZnodeWatch watch = watches.get(path);
        if (watch != null && watch.hints.remove(hint) && watch.hints.isEmpty()) {
            watches.remove(path);
            watch.unset();
        }
    }

    /** Called with each client that is used. Sets the watches that are not set on it. */
    void keepUp(ZooKeeper zk) {
        if (zk == watching && !isIncomplete) {
            return;
        }
        synchronized (this) {
            watching = zk;
            isIncomplete = false;
            watches.values().stream().filter(watch -> watch.setOn != zk).forEach(watch -> watch.set(zk));
        }
    }

    synchronized void close() {
        watches.values().forEach(ZnodeWatch::unset);
        watches.clear();
    }

    private final class ZnodeWatch implements Watcher {
        private final String path;
        private final List<Hint> hints = new CopyOnWriteArrayList<>();

        /** The client that the watch is set on, or is being set on. Guarded by the monitor of all watches, as are the methods that use it. */
        private @Nullable ZooKeeper setOn;

        private ZnodeWatch(String path) {
            this.path = path;
        }

        private void set(ZooKeeper zk) {
            setOn = zk;
            Future<?> unused = Requests.watch(zk, path, this).whenComplete((done, failure) -> {
                if (failure == null) {
                    hints.forEach(Runnable::run);
                } else {
                    LOG.debug("{} is not watched", path, failure);
                    lost(zk);
                }
            });
        }

        private void unset() {
            if (setOn != null) {
                Future<?> unused = Requests.unwatch(setOn, path);
            }
        }

        private void lost(@Nullable ZooKeeper zk) {
            synchronized (Watches.this) {
                if (setOn == zk) {
                    setOn = null;
                    isIncomplete = true;
                }
            }
        }

        @Override
        public void process(WatchedEvent event) {
            switch (event.getType()) {
                case None -> {
                    if (event.getState() == KeeperState.SyncConnected) {
                        hints.forEach(Runnable::run);
                    }
                }
                case NodeDataChanged -> hints.forEach(Hint::written);
                case NodeChildrenChanged -> {} // a waiter has joined beside the record
                case DataWatchRemoved, ChildWatchRemoved, PersistentWatchRemoved -> {
                    lost(setOn); // by us, or by another user of the same client
                    hints.forEach(Runnable::run);
                }
                default -> hints.forEach(Runnable::run);
            }
        }
    }
}
