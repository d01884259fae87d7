package io.leasehold.zookeeper;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore.Changes;
import io.leasehold.recordstore.spi.KeyListeners;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The znode that other clients write when they grant a key to a waiter of this one. There are 256, so that vanished clients leave nothing behind. Clients
 * may share one: a letter is only a hint to read the record. Thread-safe.
 */
final class Mailbox {

    private static final int MAILBOXES = 256;

    private final Connection connection;
    private final Layout layout;
    private final Namespace namespace;
    private final Watches watches;
    private final Guards guards;
    private final String name = Integer.toString(ThreadLocalRandom.current().nextInt(MAILBOXES));
    private final KeyListeners waiters = new KeyListeners();
    private final AtomicBoolean isWatched = new AtomicBoolean();

    Mailbox(Connection connection, Layout layout, Namespace namespace, Watches watches, Guards guards) {
        this.connection = connection;
        this.layout = layout;
        this.namespace = namespace;
        this.watches = watches;
        this.guards = guards;
    }

    String name() {
        return name;
    }

    boolean isAwaited(String key) {
        return waiters.keys().contains(key);
    }

    /** The mailbox is watched from the first wait on, until the store closes. */
    Watch watch(String key, Changes changes) {
        Watch watch = waiters.add(key, changes);
        if (!isWatched.getAndSet(true)) {
            open();
        }
        return watch;
    }

    private void open() {
        Watch opened = watches.add(
                layout.mailboxOf(name),
                waiters::allMayHaveChanged,
                () -> waiters.keys().forEach(this::push));
        try {
            Future<?> unused = namespace
                    .createUnlessThere(connection.current(), layout.mailboxOf(name))
                    .whenComplete((made, failure) -> {
                        if (failure != null) {
                            close(opened);
                        }
                    });
        } catch (LeaseUnavailableException e) {
            close(opened);
        }
    }

    /**
     * Reads the record for its waiters, so that their threads wake only for a turn. The server has applied the release that it reports, so the read
     * need not wait for a quorum.
     */
    private void push(String key) {
        String path = layout.pathOf(key);
        if (watches.has(path)) {
            waiters.mayHaveChanged(key); // that watch has woken them, and they read the record themselves
            return;
        }
        String ofBucket = guards.ofBucket(path);
        try {
            Future<?> unused = Requests.dataAndChildren(connection.current(), path)
                    .whenComplete((znode, failure) -> {
                        if (failure == null) {
                            waiters.wrote(
                                    key, () -> JoinedWaiters.stored(key, znode.data(), znode.children(), ofBucket));
                        } else {
                            waiters.mayHaveChanged(key);
                        }
                    });
        } catch (LeaseUnavailableException e) {
            waiters.mayHaveChanged(key);
        }
    }

    /** Waiters look by themselves, and the next one opens the mailbox. */
    private void close(Watch opened) {
        opened.close();
        isWatched.set(false);
    }
}
