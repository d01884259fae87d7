package io.leasehold.raft.member.internal.service;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.leasehold.LeaseClock;
import io.leasehold.raft.member.internal.base.Threads;
import io.leasehold.raft.member.internal.storage.RecordTable;
import io.leasehold.raft.member.internal.storage.RecordTable.Change;
import io.leasehold.raft.protocol.Event;
import io.leasehold.raft.protocol.WatchOrder;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies clients of changes to keys on this member, in the order of the log. The thread that applies entries passes on changes of watched keys.
 * Everything else runs on one thread of this class, so it needs no locks. If a client or that thread is too slow, events are dropped, and the
 * watches are notified.
 */
public final class Watches implements AutoCloseable, RecordTable.Listener {

    private static final Logger LOG = LoggerFactory.getLogger(Watches.class);
    private static final int MAX_EVENTS = 10_000;
    private static final int MAX_WATCHES = 100_000;

    private final LeaseClock clock;
    private final RecordTable table;
    private final ThreadPoolExecutor thread = Threads.one("watches");
    private final Map<String, Set<KeyWatch>> byKey = new ConcurrentHashMap<>();
    private final Map<String, Set<KeyWatch>> byMailbox = new ConcurrentHashMap<>();
    private final Map<String, Set<KeyWatch>> byPrefix = new ConcurrentHashMap<>();
    private final Set<Client> clients = new HashSet<>();
    private final AtomicInteger count = new AtomicInteger();
    private final AtomicBoolean isLosing = new AtomicBoolean();

    public Watches(LeaseClock clock, RecordTable table) {
        this.clock = clock;
        this.table = table;
    }

    /** How many watches there are. */
    public int count() {
        return count.get();
    }

    @Override
    public void changed(Change change) {
        if (byKey.containsKey(change.key()) || byMailbox.containsKey(change.mailbox()) || !byPrefix.isEmpty()) {
            if (thread.getQueue().size() < MAX_EVENTS) {
                thread.execute(() -> notifyWatches(change));
            } else {
                replaced();
            }
        }
    }

    @Override
    public void replaced() {
        if (isLosing.compareAndSet(false, true)) {
            thread.execute(() -> {
                isLosing.set(false); // before the revision is read: later changes are sent again
                clients.forEach(Client::lose);
            });
        }
    }

    private void notifyWatches(Change change) {
        notifyWatches(byKey.getOrDefault(change.key(), Set.of()), change);
        notifyWatches(byMailbox.getOrDefault(change.mailbox(), Set.of()), change);
        byPrefix.forEach((prefix, watches) -> {
            if (change.key().startsWith(prefix)) {
                notifyWatches(watches, change);
            }
        });
    }

    private void notifyWatches(Set<KeyWatch> watches, Change change) {
        if (!watches.isEmpty()) {
            Event event = Event.newBuilder()
                    .setKind(change.kind())
                    .setRevision(change.revision())
                    .setStored(change.value().stored(change.key(), clock.nanoTime()))
                    .build();
            watches.forEach(watch -> watch.client.enqueue(watch, event));
        }
    }

    /** Serves the watches of one client, on one stream. It reads an order when the one before is done. */
    StreamObserver<WatchOrder> serve(ServerCallStreamObserver<Event> events) {
        Client client = new Client(events);
        events.setOnReadyHandler(() -> thread.execute(client::send));
        events.setOnCancelHandler(() -> thread.execute(client::end));
        events.disableAutoRequest();
        thread.execute(() -> clients.add(client));
        events.request(1);
        return client;
    }

    private static final class KeyWatch {
        private final Client client;
        private final long id;
        private final Map<String, Set<KeyWatch>> place;
        private final String name;

        /** Changes up to here were made before the client read the keys. */
        private long since;

        KeyWatch(Client client, long id, Map<String, Set<KeyWatch>> place, String name) {
            this.client = client;
            this.id = id;
            this.place = place;
            this.name = name;
        }
    }

    private final class Client implements StreamObserver<WatchOrder> {
        private final ServerCallStreamObserver<Event> events;
        private final Map<Long, KeyWatch> watches = new HashMap<>();
        private final Deque<Event> queue = new ArrayDeque<>();
        private boolean hasLost;

        Client(ServerCallStreamObserver<Event> events) {
            this.events = events;
        }

        @Override
        public void onNext(WatchOrder order) {
            thread.execute(() -> {
                if (clients.contains(this)) {
                    obey(order);
                    events.request(1);
                }
            });
        }

        private void obey(WatchOrder order) {
            switch (order.getWhatCase()) {
                case KEY -> begin(order.getWatch(), byKey, order.getKey());
                case PREFIX -> begin(order.getWatch(), byPrefix, order.getPrefix());
                case MAILBOX -> begin(order.getWatch(), byMailbox, order.getMailbox());
                case END -> end(order.getWatch());
                case WHAT_NOT_SET -> LOG.debug("a client wants to watch something that this version does not know");
            }
        }

        private void begin(long id, Map<String, Set<KeyWatch>> place, String name) {
            end(id); // a client may use a number again
            if (count.get() == MAX_WATCHES) {
                events.onError(Status.RESOURCE_EXHAUSTED
                        .withDescription("this member has " + MAX_WATCHES + " watches, and takes no more")
                        .asRuntimeException());
                end();
                return;
            }
            KeyWatch watch = new KeyWatch(this, id, place, name);
            count.incrementAndGet();
            watches.put(id, watch);
            place.computeIfAbsent(name, unused -> new HashSet<>()).add(watch);
            announce(watch, Event.Kind.BEGUN);
            send();
        }

        /** The watch is in place before the revision is read: so every later change is sent. */
        private void announce(KeyWatch watch, Event.Kind kind) {
            watch.since = table.revision();
            queue.add(Event.newBuilder()
                    .setWatch(watch.id)
                    .setKind(kind)
                    .setRevision(watch.since)
                    .build());
        }

        private void enqueue(KeyWatch watch, Event event) {
            if (hasLost || event.getRevision() <= watch.since) {
                return;
            }
            if (queue.size() >= MAX_EVENTS) {
                lose();
            } else {
                queue.add(event.toBuilder().setWatch(watch.id).build());
                send();
            }
        }

        /** What is in the queue is dropped, too: the client reads everything anyway. */
        private void lose() {
            hasLost = true;
            queue.clear();
            send();
        }

        private void send() {
            while (events.isReady()) {
                if (hasLost) {
                    hasLost = false;
                    watches.values().forEach(watch -> announce(watch, Event.Kind.MISSED));
                }
                Event next = queue.poll();
                if (next == null) {
                    return;
                }
                events.onNext(next);
            }
        }

        private void end(long id) {
            KeyWatch watch = watches.remove(id);
            if (watch != null) {
                count.decrementAndGet();
                watch.place.computeIfPresent(
                        watch.name, (same, all) -> all.remove(watch) && all.isEmpty() ? null : all);
            }
        }

        private void end() {
            clients.remove(this);
            List.copyOf(watches.keySet()).forEach(this::end);
            queue.clear();
        }

        @Override
        public void onError(Throwable reason) {
            LOG.debug("a client's watches ended", reason);
            thread.execute(this::end);
        }

        @Override
        public void onCompleted() {
            thread.execute(() -> {
                if (clients.contains(this)) {
                    end();
                    events.onCompleted();
                }
            });
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
