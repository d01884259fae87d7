package io.leasehold.zookeeper;

import static io.leasehold.zookeeper.ZnodeVersion.ANY;

import io.leasehold.Capability;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseRecord.Waiter;
import io.leasehold.UnsafeBackendException;
import io.leasehold.Watch;
import io.leasehold.internal.text.SharedPhrases;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.recordstore.spi.Pages;
import io.leasehold.recordstore.spi.Retries;
import io.leasehold.spi.Deadline;
import io.leasehold.zookeeper.Requests.Read;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.OpResult.CreateResult;
import org.apache.zookeeper.OpResult.SetDataResult;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

/**
 * Compares and sets persistent znodes, one per key. Nothing else of ZooKeeper is relied on: neither sessions nor ephemeral znodes nor
 * their clocks. A heartbeat is a write, so a quorum answers it. A write is sent again only if the server has turned it away.
 * {@link Guards} keep it from a later znode of the same name. {@link JoinedWaiters} stand beside the record.
 *
 * <p>ZooKeeper answers reads from the server that a client is connected to. This server may be behind what others have written. So each read
 * from a member of an ensemble follows an empty transaction on the same connection, which a quorum has to answer. A {@code sync} would not do: the
 * leader answers it without having applied all that others were told. Where there is one server, a {@code sync} precedes the first read of a
 * session, and the first after a write without an answer.
 */
final class ZooKeeperRecordStore implements RecordStore {

    /** Of a million keys, about 60,000 are then in memory. */
    private static final int BUCKETS_PER_PAGE = 16;

    private static final int BEFORE_ANY = -2;

    final Connection connection;
    private final HeartbeatConnection heartbeats;
    private final Layout layout;
    private final Watches watches;
    private final Guards guards = new Guards();
    private final Namespace namespace;
    private final Mailbox mailbox;
    private final AtomicBoolean mayBeBehind = new AtomicBoolean(true);
    private final AtomicBoolean isClosed = new AtomicBoolean();
    private volatile long syncedSession;

    /** Closes the connection when it is closed. {@link #prepare} comes first. */
    ZooKeeperRecordStore(Connection connection, Layout layout, NewZnodes newZnodes) {
        this.heartbeats = new HeartbeatConnection(connection.forHeartbeats());
        this.connection = connection;
        this.watches = new Watches(connection);
        this.layout = layout;
        this.namespace = new Namespace(connection, layout, newZnodes, guards);
        this.mailbox = new Mailbox(connection, layout, namespace, watches, guards);
    }

    /** See {@link Namespace#prepare}. */
    Map<Capability, String> prepare(boolean wantsToForget, Duration timeout) throws InterruptedException {
        return namespace.prepare(wantsToForget, timeout);
    }

    /** A setting is no fault of the servers, so it is not reported to the context, which would log it. */
    @Override
    public StoreFeatures features(StoreFeatures declared) {
        return namespace.wantsToForget()
                ? declared
                : declared.toBuilder()
                        .without(Capability.FORGETS_KEYS, SharedPhrases.CLEANUP_IS_OFF)
                        .build();
    }

    @Override
    public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
            throws InterruptedException {
        byte[] json = RecordCodec.encode(record);
        String path = layout.pathOf(key);
        Request<Written> request = (zk, deadline) -> written(
                expected.equals(Version.ABSENT)
                        ? create(zk, path, json, List.of(), deadline)
                        : guards.send(
                                zk,
                                path,
                                ZnodeVersion.of(expected),
                                deadline,
                                seen -> replace(zk, path, seen, json, record.mailbox(), deadline)));
        boolean isHeartbeat = new Write(key, expected, record).isHeartbeat();
        Optional<ZooKeeper> patient = isHeartbeat ? heartbeats.begin() : Optional.empty();
        return patient.isPresent() ? heartbeat(key, timeout, patient.get(), request) : write(key, timeout, request);
    }

    private Written heartbeat(String key, Duration timeout, ZooKeeper patient, Request<Written> request)
            throws InterruptedException {
        Written answer =
                send("writing '" + key + "'", timeout, Written.REFUSED, deadline -> request.send(patient, deadline));
        heartbeats.answered();
        return answer;
    }

    private static Written written(ZnodeVersion version) {
        return Written.as(version.toVersion());
    }

    private interface Request<T> {
        T send(ZooKeeper zk, Deadline deadline) throws InterruptedException;
    }

    private Written write(String key, Duration timeout, Request<Written> request) throws InterruptedException {
        return change("writing '" + key + "'", timeout, Written.REFUSED, request);
    }

    private <T> T change(String what, Duration timeout, T ifRefused, Request<T> request) throws InterruptedException {
        long sent = HeartbeatConnection.now();
        T answer = send(what, timeout, ifRefused, deadline -> request.send(connected(what, deadline), deadline));
        heartbeats.usualAnswered(sent, true);
        return answer;
    }

    private interface Change<T> {
        T send(Deadline deadline) throws InterruptedException;
    }

    private <T> T send(String what, Duration timeout, T ifRefused, Change<T> change) throws InterruptedException {
        Deadline deadline = Connection.deadline(timeout);
        try {
            return Retries.within(timeout, Requests::isTurnedAway, left -> change.send(deadline));
        } catch (CompletionException e) {
            if (Requests.isRefused(e)) {
                return ifRefused;
            }
            mayBeBehind.set(true);
            throw Requests.ofWrite(what, e);
        }
    }

    @Override
    public boolean canCreate(String key) {
        return true;
    }

    /** Nobody deletes the znode of the cleanup, so its data version needs no guard. */
    @Override
    public Written create(String key, LeaseRecord record, Version cleanup, Duration timeout)
            throws InterruptedException {
        byte[] json = RecordCodec.encode(record);
        String path = layout.pathOf(key);
        String cleanupPath = layout.pathOf(LeaseAdmin.CLEANUP);
        Op unchanged = Op.check(cleanupPath, condition(cleanupPath, ZnodeVersion.of(cleanup)));
        return write(key, timeout, (zk, deadline) -> {
            try {
                return written(create(zk, path, json, List.of(unchanged), deadline));
            } catch (CompletionException e) {
                if (!Requests.isRefused(e)) {
                    throw e;
                }
                return refusedFor(zk, Requests.isAbout(cleanupPath, e) ? LeaseAdmin.CLEANUP : key, deadline);
            }
        });
    }

    /** The refused transaction has brought the server up to date, so this read needs no other one before it. */
    private Written refusedFor(ZooKeeper zk, String key, Deadline deadline) throws InterruptedException {
        try {
            return new Written(Optional.empty(), deadline.await(read(zk, key)));
        } catch (CompletionException e) {
            return Written.REFUSED; // the caller reads the record, and meets the error
        }
    }

    private ZnodeVersion create(ZooKeeper zk, String path, byte[] json, List<Op> conditions, Deadline deadline)
            throws InterruptedException {
        String guard = namespace.forgetsKeys() ? Guards.newId() : guards.ofBucket(path);
        Stat created;
        try {
            created = deadline.await(create(zk, path, guard, json, conditions));
        } catch (CompletionException e) {
            if (!Requests.is(Code.NONODE, e) || !Requests.isAbout(path, e)) {
                throw e;
            }
            namespace.createParents(zk, path, deadline); // which somebody has deleted
            created = deadline.await(create(zk, path, guard, json, conditions));
        }
        return ZnodeVersion.of(created, guard, "");
    }

    private CompletableFuture<Stat> create(ZooKeeper zk, String path, String guard, byte[] json, List<Op> conditions) {
        if (conditions.isEmpty() && !Guards.isId(guard)) {
            return Requests.create(zk, path, json, namespace.acl());
        }
        List<Op> operations =
                new ArrayList<>(List.of(Op.create(path, new byte[0], namespace.acl(), CreateMode.PERSISTENT)));
        operations.addAll(conditions);
        if (Guards.isId(guard)) {
            operations.add(Op.create(path + "/" + guard, new byte[0], namespace.acl(), CreateMode.PERSISTENT));
        }
        // within a transaction, older servers tell the zxid only of a setData
        operations.add(Op.setData(path, Guards.dataOf(guard, json), ANY));
        return Requests.all(zk, operations)
                .thenApply(results -> ((SetDataResult) results.get(results.size() - 1)).getStat());
    }

    /**
     * Writes the record, takes over the waiters that the writer has seen beside it, and tells the waiter that it grants the key to, in one
     * transaction.
     */
    private ZnodeVersion replace(
            ZooKeeper zk, String path, ZnodeVersion seen, byte[] json, String nextMailbox, Deadline deadline)
            throws InterruptedException {
        int dataVersion = condition(path, seen);
        if (seen.hasUnseenWaiters()) {
            throw Requests.refusal(path);
        }
        byte[] data = Guards.dataOf(seen.guard(), json);
        List<Op> operations = new ArrayList<>(List.of(Guards.check(path, seen.guard())));
        for (String child : seen.waiterNames()) {
            operations.add(Op.delete(path + "/" + child, ANY));
        }
        operations.add(Op.setData(path, data, dataVersion));
        if (dataVersion == BEFORE_ANY) { // else the next write would have to expect the version that means "any"
            operations.add(Op.setData(path, data, ANY));
        }
        Stat written = commit(zk, operations, nextMailbox, deadline);
        if (written.getCzxid() > seen.transaction()) {
            throw new UnsafeBackendException(
                    "znode " + path,
                    "deleted and created anew by somebody, so that a write for the deleted one replaced its data",
                    "records that nobody deletes; raise the term");
        }
        boolean hasWaiters = written.getNumChildren() > Guards.children(seen.guard());
        return ZnodeVersion.of(written, seen.guard(), hasWaiters ? ZnodeVersion.UNSEEN : "");
    }

    private static int condition(String path, ZnodeVersion seen) {
        if (seen.dataVersion() == ANY) {
            throw new UnsafeBackendException(
                    "znode " + path, "data version -1, which no write can be conditional on", "any other");
        }
        return seen.dataVersion();
    }

    /** If the mailbox is not there, the record is written without it. The waiter finds out by itself. */
    private Stat commit(ZooKeeper zk, List<Op> operations, String nextMailbox, Deadline deadline)
            throws InterruptedException {
        List<Op> all = new ArrayList<>(operations);
        if (!nextMailbox.isEmpty()) {
            all.add(Op.setData(layout.mailboxOf(nextMailbox), new byte[0], ANY));
        }
        List<OpResult> results;
        try {
            results = deadline.await(Requests.all(zk, all));
        } catch (CompletionException e) {
            if (!Requests.isAbout(layout.mailboxOf(nextMailbox), e)) {
                throw e;
            }
            results = deadline.await(Requests.all(zk, operations));
        }
        return ((SetDataResult) results.get(operations.size() - 1)).getStat();
    }

    /**
     * Adds the last waiter of a record beside it, if the record itself has other waiters: then no release can free the key without a look at
     * the children. The condition on the record's version refuses a request that comes after its waiter has left.
     */
    @Override
    public Written join(String key, Version expected, LeaseRecord record, Duration timeout)
            throws InterruptedException {
        List<Waiter> queue = record.queue();
        if (!namespace.allowsChildren()
                || expected.equals(Version.ABSENT)
                || queue.size() - 1 <= ZnodeVersion.of(expected).waiterNames().size()) {
            return compareAndSet(key, expected, record, timeout);
        }
        String path = layout.pathOf(key);
        Op join = Op.create(
                path + "/" + JoinedWaiters.nameOf(key, record.term(), queue.get(queue.size() - 1)),
                new byte[0],
                namespace.acl(),
                CreateMode.PERSISTENT_SEQUENTIAL);
        return write(
                key,
                timeout,
                (zk, deadline) -> guards.send(zk, path, ZnodeVersion.of(expected), deadline, seen -> {
                    List<Op> operations =
                            List.of(Guards.check(path, seen.guard()), Op.check(path, seen.dataVersion()), join);
                    String child = ((CreateResult)
                                    deadline.await(Requests.all(zk, operations)).get(2))
                            .getPath();
                    return written(seen.withWaiter(child.substring(child.lastIndexOf('/') + 1)));
                }));
    }

    @Override
    public boolean delete(String key, Version expected, Duration timeout) throws InterruptedException {
        requireForgetting();
        return !expected.equals(Version.ABSENT)
                && change(
                        "deleting '" + key + "'",
                        timeout,
                        false,
                        (zk, deadline) -> new Deletions(zk, guards, deadline)
                                .delete(layout.pathOf(key), ZnodeVersion.of(expected)));
    }

    @Override
    public void deleteAll(Map<String, Version> expected, Duration timeout) throws InterruptedException {
        requireForgetting();
        Map<String, ZnodeVersion> znodes = expected.entrySet().stream()
                .filter(record -> !record.getValue().equals(Version.ABSENT))
                .collect(Collectors.toMap(
                        record -> layout.pathOf(record.getKey()), record -> ZnodeVersion.of(record.getValue())));
        change("deleting " + znodes.size() + " records", timeout, false, (zk, deadline) -> {
            new Deletions(zk, guards, deadline).deleteAll(znodes);
            return true;
        });
    }

    private void requireForgetting() {
        if (!namespace.forgetsKeys()) {
            throw new UnsupportedOperationException("this client may not delete records in " + layout.root());
        }
    }

    @Override
    public Optional<Stored> read(String key, Duration timeout) throws InterruptedException {
        return ask("reading '" + key + "'", timeout, (zk, caughtUp) -> after(caughtUp, read(zk, key)));
    }

    /** Reads a znode and its children. Whoever waits for the key asks for both at once. */
    private CompletableFuture<Optional<Stored>> read(ZooKeeper zk, String key) {
        String path = layout.pathOf(key);
        String ofBucket = guards.ofBucket(path);
        CompletableFuture<Read<byte[]>> record = Requests.data(zk, path);
        Optional<CompletableFuture<Read<List<String>>>> early =
                mailbox.isAwaited(key) ? Optional.of(Requests.children(zk, path)) : Optional.empty();
        CompletableFuture<Optional<Stored>> stored = record.thenCompose(znode -> {
            List<String> id = Guards.idIn(znode.content()).stream().toList();
            if (znode.stat().getNumChildren() == id.size()) {
                return CompletableFuture.completedFuture(Optional.of(JoinedWaiters.stored(key, znode, id, ofBucket)));
            }
            return early.orElseGet(() -> Requests.children(zk, path))
                    .thenCompose(children ->
                            children.stat().getMzxid() == znode.stat().getMzxid() // else somebody wrote between the two
                                    ? CompletableFuture.completedFuture(
                                            Optional.of(JoinedWaiters.stored(key, znode, children.content(), ofBucket)))
                                    : read(zk, key));
        });
        return Requests.orIf(Code.NONODE, Optional.empty(), stored);
    }

    private interface Question<T> {
        CompletableFuture<T> send(ZooKeeper zk, CompletableFuture<?> caughtUp);
    }

    /** A read changes nothing, so it is sent again after a passing error while there is time. */
    private <T> T ask(String what, Duration timeout, Question<T> question) throws InterruptedException {
        Deadline deadline = Connection.deadline(timeout);
        try {
            return Retries.within(timeout, Requests::isPassing, left -> {
                ZooKeeper zk = connected(what, deadline);
                long sent = HeartbeatConnection.now();
                T answer = deadline.await(question.send(zk, catchUp(zk)));
                heartbeats.usualAnswered(sent, false);
                return answer;
            });
        } catch (CompletionException e) {
            throw Requests.ofRead(what, e);
        }
    }

    /** An answer counts only if the server has caught up before. A server may throttle that request, and still answer the read behind it. */
    private static <T> CompletableFuture<T> after(CompletableFuture<?> caughtUp, CompletableFuture<T> answer) {
        return caughtUp.thenCompose(done -> answer);
    }

    private ZooKeeper connected(String what, Deadline deadline) throws InterruptedException {
        if (isClosed.get()) {
            throw new IllegalStateException("the store at " + connection + " is closed");
        }
        ZooKeeper zk = connection.connected(what, deadline);
        watches.keepUp(zk);
        return zk;
    }

    /** A sync that fails has to be repeated. A transaction that the quorum refuses has served its purpose. */
    private CompletableFuture<?> catchUp(ZooKeeper zk) {
        boolean isNewSession = zk.getSessionId() != syncedSession;
        if (!mayBeBehind.getAndSet(false) && !isNewSession && !namespace.isEnsemble()) {
            return CompletableFuture.completedFuture(true);
        }
        syncedSession = zk.getSessionId();
        CompletableFuture<?> caughtUp = namespace.isEnsemble()
                ? Requests.all(zk, List.of(Op.check(layout.root(), ANY)))
                : Requests.sync(zk, layout.root());
        return caughtUp.handle((done, failure) -> {
            if (failure != null) {
                mayBeBehind.set(true);
                if (Requests.isPassing(failure)) {
                    throw new CompletionException(failure);
                }
            }
            return true;
        });
    }

    /** A key that was answered before its connection broke is answered again, which counts for nothing. */
    @Override
    public void readAll(List<String> keys, Duration timeout, Answers<Optional<Stored>> answers)
            throws InterruptedException {
        try {
            ask(
                    "reading " + keys.size() + " records",
                    timeout,
                    (zk, caughtUp) -> CompletableFuture.allOf(keys.stream()
                            .map(key -> answer(key, after(caughtUp, read(zk, key)), answers))
                            .toArray(CompletableFuture[]::new)));
        } catch (LeaseException e) {
            keys.forEach(key -> answers.failed(key, e));
        }
    }

    /** A record that cannot be read fails by itself. */
    private static CompletableFuture<?> answer(
            String key, CompletableFuture<Optional<Stored>> read, Answers<Optional<Stored>> answers) {
        return read.whenComplete((stored, failure) -> {
            if (failure == null) {
                answers.answered(key, stored);
            } else if (failure.getCause() instanceof InvalidLeaseRecordException unreadable) {
                answers.failed(key, unreadable);
            }
        });
    }

    @Override
    public Collection<String> keys(String prefix, Duration timeout) throws InterruptedException {
        return keysIn(layout.buckets(), prefix, timeout);
    }

    @Override
    public Stream<String> scanKeys(
            String prefix, Supplier<Duration> timeouts, Consumer<InvalidLeaseRecordException> nameless) {
        List<String> buckets = layout.buckets();
        Iterator<List<String>> groups = IntStream.iterate(0, i -> i < buckets.size(), i -> i + BUCKETS_PER_PAGE)
                .mapToObj(i -> buckets.subList(i, Math.min(buckets.size(), i + BUCKETS_PER_PAGE)))
                .iterator();
        Pages.Source<String> source = () -> groups.hasNext()
                ? Optional.of(List.copyOf(keysIn(groups.next(), prefix, timeouts.get())))
                : Optional.empty();
        return new Pages<>(source).stream();
    }

    /** Asks these buckets at once. Passes over znodes that no key has. */
    private Set<String> keysIn(List<String> buckets, String prefix, Duration timeout) throws InterruptedException {
        Set<String> keys = ConcurrentHashMap.newKeySet();
        ask(
                "listing '" + prefix + "'",
                timeout,
                (zk, caughtUp) -> CompletableFuture.allOf(buckets.stream()
                        .map(bucket -> Requests.orIf(
                                        Code.NONODE,
                                        List.<String>of(),
                                        after(caughtUp, Requests.children(zk, bucket))
                                                .thenApply(Read::content))
                                .thenAccept(names -> names.stream()
                                        .flatMap(name -> layout.keyOf(bucket, name).stream())
                                        .filter(key -> key.startsWith(prefix))
                                        .forEach(keys::add)))
                        .toArray(CompletableFuture[]::new)));
        return keys;
    }

    @Override
    public Watch watch(String key, Changes changes) {
        return watches.add(layout.pathOf(key), changes::mayHaveChanged);
    }

    @Override
    public String mailbox() {
        return mailbox.name();
    }

    @Override
    public Watch watchMailbox(String key, Changes changes) {
        return mailbox.watch(key, changes);
    }

    /** Ends the watches, and the connection if it is ours, within two seconds. */
    @Override
    public void close() {
        if (isClosed.compareAndSet(false, true)) {
            watches.close();
            heartbeats.closeWith(connection);
        }
    }
}
