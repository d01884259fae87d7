package io.leasehold.zookeeper;

import static io.leasehold.zookeeper.ZnodeVersion.ANY;

import io.leasehold.Capability;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseRecord.Waiter;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.recordstore.spi.Pages;
import io.leasehold.recordstore.spi.Retries;
import io.leasehold.spi.Deadline;
import io.leasehold.spi.LeaseRules;
import io.leasehold.zookeeper.Requests.Read;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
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
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Stat;

/**
 * Compares and sets persistent znodes, one per key. Nothing else of ZooKeeper is relied on: neither sessions nor ephemeral znodes nor
 * their clocks. A heartbeat is a write, so a quorum answers it. A write is sent again only if the server has turned it away.
 * {@link Guards} keep it from a later znode of the same name.
 *
 * <p>If somebody waits for a key already, the next waiters join beside its record, as children of the znode. So they never get into the way
 * of the holder's release. Whoever reads the record sees them at the end of the queue, and whoever writes it next takes them over.
 *
 * <p>ZooKeeper answers reads from the server that a client is connected to. This server may be behind what others have written. So each read
 * from a member of an ensemble follows an empty transaction on the same connection, which a quorum has to answer. A {@code sync} would not do: the
 * leader answers it without having applied all that others were told. Where there is one server, a {@code sync} precedes the first read of a
 * session, and the first after a write without an answer.
 */
final class ZooKeeperRecordStore implements RecordStore {

    /** Of a million keys, about 60,000 are then in memory. */
    private static final int BUCKETS_PER_PAGE = 16;

    private static final int MAILBOXES = 256;

    private static final int BEFORE_ANY = -2;

    /** The sequence number at the end of a child's name. */
    private static final int SEQUENCE_DIGITS = 10;

    final Connection connection;
    private final HeartbeatConnection heartbeats;
    private final Layout layout;
    private final NewZnodes newZnodes;
    private final Watches watches;
    private final Guards guards = new Guards();
    private final String mailbox = Integer.toString(ThreadLocalRandom.current().nextInt(MAILBOXES));
    private final Map<String, List<Changes>> waiting = new ConcurrentHashMap<>();
    private final AtomicBoolean isMailboxWatched = new AtomicBoolean();
    private final AtomicBoolean mayBeBehind = new AtomicBoolean(true);
    private final AtomicBoolean isClosed = new AtomicBoolean();
    private volatile List<ACL> acl;
    private volatile boolean isEnsemble = true;
    private volatile long syncedSession;
    private volatile byte[] marker = Layout.MARKER;
    private volatile boolean forgetsKeys;
    private volatile boolean allowsChildren;

    /** Closes the connection when it is closed. {@link #prepare} comes first. */
    ZooKeeperRecordStore(Connection connection, Layout layout, NewZnodes newZnodes) {
        this.heartbeats = new HeartbeatConnection(connection.forHeartbeats());
        this.connection = connection;
        this.watches = new Watches(connection);
        this.layout = layout;
        this.newZnodes = newZnodes;
        this.acl = newZnodes.acl();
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
        String guard = forgetsKeys ? Guards.newId() : guards.ofBucket(path);
        Stat created;
        try {
            created = deadline.await(create(zk, path, guard, json, conditions));
        } catch (CompletionException e) {
            if (!Requests.is(Code.NONODE, e) || !Requests.isAbout(path, e)) {
                throw e;
            }
            createParents(zk, path, deadline); // which somebody has deleted
            created = deadline.await(create(zk, path, guard, json, conditions));
        }
        return ZnodeVersion.of(created, guard, "");
    }

    private CompletableFuture<Stat> create(ZooKeeper zk, String path, String guard, byte[] json, List<Op> conditions) {
        if (conditions.isEmpty() && !Guards.isId(guard)) {
            return Requests.create(zk, path, json, acl);
        }
        List<Op> operations = new ArrayList<>(List.of(Op.create(path, new byte[0], acl, CreateMode.PERSISTENT)));
        operations.addAll(conditions);
        if (Guards.isId(guard)) {
            operations.add(Op.create(path + "/" + guard, new byte[0], acl, CreateMode.PERSISTENT));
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
            all.add(Op.setData(mailboxPath(nextMailbox), new byte[0], ANY));
        }
        List<OpResult> results;
        try {
            results = deadline.await(Requests.all(zk, all));
        } catch (CompletionException e) {
            if (!Requests.isAbout(mailboxPath(nextMailbox), e)) {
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
        if (!allowsChildren
                || expected.equals(Version.ABSENT)
                || queue.size() - 1 <= ZnodeVersion.of(expected).waiterNames().size()) {
            return compareAndSet(key, expected, record, timeout);
        }
        String path = layout.pathOf(key);
        Op join = Op.create(
                path + "/" + nameOf(key, record.term(), queue.get(queue.size() - 1)),
                new byte[0],
                acl,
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

    /** The name of a child is a record with only the term and the waiter, so that one request reads all waiters. */
    private static String nameOf(String key, long term, Waiter waiter) {
        LeaseRecord joined = LeaseRecord.neverUsed(key).toBuilder()
                .term(term)
                .queue(List.of(waiter))
                .build();
        String json = new String(RecordCodec.encode(joined), StandardCharsets.UTF_8);
        StringBuilder name = new StringBuilder(json.length());
        for (int i = 0; i < json.length(); i++) {
            char c = json.charAt(i);
            if (c == '/' || c > '~') {
                name.append("\\u").append(HexFormat.of().toHexDigits(c));
            } else {
                name.append(c);
            }
        }
        return name.toString();
    }

    private static Stored stored(String key, Read<byte[]> znode, List<String> children, String ofBucket) {
        LeaseRecord record = RecordCodec.decode(key, Guards.recordIn(znode.content()));
        String guard = children.stream().filter(Guards::isId).findFirst().orElse(ofBucket);
        List<String> inOrder = children.stream()
                .filter(name -> !name.equals(guard))
                .sorted(Comparator.comparing(name -> name.substring(Math.max(0, name.length() - SEQUENCE_DIGITS))))
                .toList();
        for (String name : inOrder) {
            byte[] json = name.substring(0, Math.max(0, name.length() - SEQUENCE_DIGITS))
                    .getBytes(StandardCharsets.UTF_8);
            record = LeaseRules.withJoined(record, RecordCodec.decode(key, json));
        }
        return new Stored(
                record,
                ZnodeVersion.of(znode.stat(), guard, String.join("/", inOrder)).toVersion());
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
        if (!forgetsKeys) {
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
                waiting.containsKey(key) ? Optional.of(Requests.children(zk, path)) : Optional.empty();
        CompletableFuture<Optional<Stored>> stored = record.thenCompose(znode -> {
            List<String> id = Guards.idIn(znode.content()).stream().toList();
            if (znode.stat().getNumChildren() == id.size()) {
                return CompletableFuture.completedFuture(Optional.of(stored(key, znode, id, ofBucket)));
            }
            return early.orElseGet(() -> Requests.children(zk, path))
                    .thenCompose(children ->
                            children.stat().getMzxid() == znode.stat().getMzxid() // else somebody wrote between the two
                                    ? CompletableFuture.completedFuture(
                                            Optional.of(stored(key, znode, children.content(), ofBucket)))
                                    : read(zk, key));
        });
        return orIf(Code.NONODE, Optional.empty(), stored);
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
        if (!mayBeBehind.getAndSet(false) && !isNewSession && !isEnsemble) {
            return CompletableFuture.completedFuture(true);
        }
        syncedSession = zk.getSessionId();
        CompletableFuture<?> caughtUp =
                isEnsemble ? Requests.all(zk, List.of(Op.check(layout.root(), ANY))) : Requests.sync(zk, layout.root());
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
                        .map(bucket -> orIf(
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

    /** The answer, or something else if the server refuses the request for that reason. */
    private static <T> CompletableFuture<T> orIf(Code refusal, T other, CompletableFuture<T> answer) {
        return answer.exceptionallyCompose(failure -> Requests.is(refusal, failure)
                ? CompletableFuture.completedFuture(other)
                : CompletableFuture.failedFuture(failure));
    }

    @Override
    public Watch watch(String key, Changes changes) {
        return watches.add(layout.pathOf(key), changes::mayHaveChanged);
    }

    /** There are 256, so that vanished clients leave nothing behind. Clients may share one: a letter is only a hint to read the record. */
    @Override
    public String mailbox() {
        return mailbox;
    }

    private String mailboxPath(String name) {
        return layout.root() + "/mail-" + name;
    }

    /** The mailbox is watched from the first wait on, until the store closes. */
    @Override
    public Watch watchMailbox(String key, Changes changes) {
        waiting.compute(key, (same, known) -> {
            List<Changes> all = known == null ? new CopyOnWriteArrayList<>() : known;
            all.add(changes);
            return all;
        });
        if (!isMailboxWatched.getAndSet(true)) {
            openMailbox();
        }
        return () -> waiting.computeIfPresent(key, (same, all) -> all.remove(changes) && all.isEmpty() ? null : all);
    }

    private void openMailbox() {
        Watch opened = watches.add(
                mailboxPath(mailbox),
                () -> waiting.values().forEach(ZooKeeperRecordStore::hint),
                () -> waiting.forEach(this::push));
        try {
            Future<?> unused = createUnlessThere(connection.current(), mailboxPath(mailbox))
                    .whenComplete((made, failure) -> {
                        if (failure != null) {
                            closeMailbox(opened);
                        }
                    });
        } catch (LeaseUnavailableException e) {
            closeMailbox(opened);
        }
    }

    private static void hint(List<Changes> waiters) {
        waiters.forEach(Changes::mayHaveChanged);
    }

    /**
     * Reads the record for its waiters, so that their threads wake only for a turn. The server has applied the release that it reports, so the read
     * need not wait for a quorum.
     */
    private void push(String key, List<Changes> waiters) {
        String path = layout.pathOf(key);
        if (watches.has(path)) {
            hint(waiters); // that watch has woken them, and they read the record themselves
            return;
        }
        String ofBucket = guards.ofBucket(path);
        try {
            Future<?> unused = Requests.dataAndChildren(connection.current(), path)
                    .whenComplete((znode, failure) -> {
                        if (failure == null) {
                            waiters.forEach(waiter ->
                                    waiter.wrote(() -> stored(key, znode.data(), znode.children(), ofBucket)));
                        } else {
                            hint(waiters);
                        }
                    });
        } catch (LeaseUnavailableException e) {
            hint(waiters);
        }
    }

    /** Waiters look by themselves, and the next one opens the mailbox. */
    private void closeMailbox(Watch opened) {
        opened.close();
        isMailboxWatched.set(false);
    }

    /** Ends the watches, and the connection if it is ours, within two seconds. */
    @Override
    public void close() {
        if (isClosed.compareAndSet(false, true)) {
            watches.close();
            heartbeats.closeWith(connection);
        }
    }

    /**
     * Makes the namespace if it is missing, and finds out what the servers give of what is declared (rules 13.4, 14.2). ZooKeeper's protocol does
     * not tell the version of a server, so the one feature that older servers lack is tried. After a passing error, everything is done
     * again, which does no harm.
     *
     * @param startsForgetting whether the operator says that no client of the first release is left. The namespace keeps that
     * @return what the servers do not give, each with the reason
     */
    Map<Capability, String> prepare(boolean startsForgetting, Duration timeout) throws InterruptedException {
        String what = "opening " + layout.root();
        Deadline deadline = Connection.deadline(timeout);
        marker = startsForgetting ? Layout.FORGETTING_MARKER : Layout.MARKER;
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
            missing.put(Capability.SURVIVES_FAILOVER, "the server stands alone: it is no member of an ensemble");
        }
        Optional<String> obstacle = obstacleToForgetting(zk, deadline);
        obstacle.ifPresent(reason -> missing.put(Capability.FORGETS_KEYS, reason));
        forgetsKeys = obstacle.isEmpty();
        return missing;
    }

    private Optional<String> obstacleToForgetting(ZooKeeper zk, Deadline deadline) throws InterruptedException {
        if (!Arrays.equals(marker, Layout.FORGETTING_MARKER)) {
            return Optional.of("clients of the first release may use " + layout.root()
                    + " and would repeat the tokens of a forgotten key; set forget-keys=on when none is left");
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
                ? orIf(Code.NONODE, acl, Requests.acl(zk, path).thenApply(newZnodes::within))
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
            if (!Requests.is(Code.NODEEXISTS, e) && !Requests.is(Code.BADVERSION, e)) {
                throw e;
            }
            prepareRoot(zk, deadline); // another process was first, perhaps with the other marker
        }
    }

    private void createParents(ZooKeeper zk, String path, Deadline deadline) throws InterruptedException {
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
                .thenCompose(isThere -> isThere ? orIf(Code.NOAUTH, new Stat(), created) : created);
    }

    private CompletableFuture<Stat> createUnlessThere(ZooKeeper zk, String path) {
        byte[] data = path.equals(layout.root()) ? marker : new byte[0];
        return orIf(Code.NODEEXISTS, new Stat(), Requests.create(zk, path, data, acl));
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
