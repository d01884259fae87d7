package io.leasehold.mongodb;

import com.mongodb.MongoException;
import io.leasehold.Capability;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.UnsafeBackendException;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.spi.BatchedReads;
import io.leasehold.recordstore.spi.BlockingStore;
import io.leasehold.recordstore.spi.Pages;
import io.leasehold.recordstore.spi.RequestRunner;
import io.leasehold.recordstore.spi.Retries;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.Document;

/** Keeps each record in one document, which a write replaces if it still has the expected version. Thread-safe. */
final class MongoRecordStore extends BlockingStore<Commands> {

    static final String THREAD = "leasehold-mongodb";

    /** So many of the largest records fit into one answer. */
    private static final int PAGE = 1_000;

    /** No key is above a prefix with this behind it. */
    private static final String HIGHEST =
            Character.toString(Character.MAX_CODE_POINT).repeat(LeaseSpec.MAX_KEY_BYTES / 4);

    private final Deployment deployment;
    private final Duration pollInterval;
    private final Concerns concerns;
    private final LinearizableReads reads;
    private final Optional<ChangeStream> changes;

    private MongoRecordStore(
            RequestRunner<Commands> requests, Duration timeout, Duration pollInterval, ProviderContext context) {
        super(requests);
        Commands commands = requests.client(); // this runs as the first request
        Deadline deadline = new Deadline(timeout, LeaseClock.system());
        this.pollInterval = pollInterval;
        this.deployment = Deployment.of(commands, deadline.left());
        this.concerns = new Concerns(deployment.kind() == Deployment.Kind.STANDALONE);
        this.reads = new LinearizableReads(requests, concerns);
        CollectionCheck.requirePlain(commands, deployment, deadline);
        boolean notifies = !deployment.limits().containsKey(Capability.PUSH_WATCH);
        Optional<String> refusal = notifies ? ChangeStream.refusal(commands, deadline) : Optional.empty();
        refusal.ifPresent(reason -> context.withdrawn(Capability.PUSH_WATCH, reason));
        this.changes =
                notifies && refusal.isEmpty() ? Optional.of(new ChangeStream(requests, context)) : Optional.empty();
    }

    /** Blocks until the server and the collection are checked. If it fails, it closes the runner. */
    static RecordStore open(
            RequestRunner<Commands> requests, Duration timeout, Duration pollInterval, ProviderContext context)
            throws InterruptedException {
        Retries.Request<RecordStore> opening = left -> new MongoRecordStore(requests, left, pollInterval, context);
        try {
            return Commands.await(
                    requests.start(timeout, (first, all) -> Retries.within(all, MongoErrors::mayPass, opening)));
        } catch (MongoException e) {
            boolean isSilent = e.getCause() instanceof TimeoutException;
            RuntimeException failure = isSilent ? requests.client().noPrimary(e) : e;
            requests.close();
            throw MongoErrors.isDenied(e) ? MongoErrors.denied(e) : failure;
        } catch (InterruptedException | RuntimeException | LinkageError e) {
            requests.close();
            throw e;
        }
    }

    @Override
    public StoreFeatures features(StoreFeatures declared) {
        StoreFeatures.Builder live =
                super.features(declared).toBuilder().pollInterval(pollInterval).repeatAfter(MongoErrors::mayPass);
        deployment.limits().forEach(live::without);
        return live.build();
    }

    /** A single server shows a write before its journal has it. */
    @Override
    public boolean showsUnconfirmedWrites(String key) {
        return deployment.kind() == Deployment.Kind.STANDALONE;
    }

    @Override
    public Optional<Stored> read(String key, Duration timeout) throws InterruptedException {
        return reads.await(requests().start(timeout, (commands, left) -> read(commands, key, left)), timeout);
    }

    @Override
    public Optional<Stored> readForHeartbeat(String key, Duration timeout) throws InterruptedException {
        return reads.await(
                requests().startHeartbeat(key, timeout, (commands, left) -> read(commands, key, left)), timeout);
    }

    @Override
    protected Optional<Stored> read(Commands commands, String key, Duration timeout) {
        return reads.find(commands, having(key), timeout).stream()
                .findFirst()
                .map(found -> LeaseDocument.read(key, found));
    }

    /** Unlike a linearizable read, this logs nothing and waits for no disk. A write on what a failover takes back never gets a majority. */
    @Override
    public Optional<Stored> peek(String key, Duration timeout) throws InterruptedException {
        if (deployment.kind() == Deployment.Kind.STANDALONE) {
            return Optional.empty(); // all its reads are cheap
        }
        List<Document> found = Commands.await(requests().start(timeout, (commands, left) -> {
            Document find = commands.command("find");
            find.putAll(having(key));
            return Commands.documents(commands.sendToPrimary(Concerns.cheapRead(find), left));
        }));
        return Optional.of(found.isEmpty() ? Stored.absent(key) : LeaseDocument.read(key, found.get(0)));
    }

    @Override
    public void readAll(List<String> keys, Duration timeout, Answers<Optional<Stored>> answers)
            throws InterruptedException {
        Deadline deadline = new Deadline(timeout, LeaseClock.system());
        BatchedReads.readAll(keys, PAGE, answers, page -> {
            Map<String, Supplier<Stored>> found = new HashMap<>();
            for (Document document : find(having(new Document("$in", page)), deadline.required("the read"))) {
                String key = document.getString(LeaseDocument.KEY);
                found.put(key, () -> LeaseDocument.read(key, document));
            }
            return found;
        });
    }

    @Override
    public Iterable<String> keys(String prefix, Duration timeout) {
        return () -> pages(prefix, () -> timeout);
    }

    @Override
    public Stream<String> scanKeys(
            String prefix, Supplier<Duration> timeouts, Consumer<InvalidLeaseRecordException> nameless) {
        return pages(prefix, timeouts).stream();
    }

    /** Each page is a query of its own, because a cursor would not outlast a slow caller or a failover. */
    private Pages<String> pages(String prefix, Supplier<Duration> timeouts) {
        return new Pages<>(new Pages.Source<>() {
            private Document range = new Document("$gte", prefix);
            private boolean isOver;

            @Override
            public Optional<List<String>> next() throws InterruptedException {
                if (isOver) {
                    return Optional.empty();
                }
                Document byKey = new Document(LeaseDocument.KEY, 1);
                Document query = having(range.append("$lte", prefix + HIGHEST))
                        .append("sort", byKey)
                        .append("projection", byKey)
                        .append("limit", PAGE);
                List<Document> page = Retries.within(timeouts.get(), MongoErrors::mayPass, left -> find(query, left));
                isOver = page.size() < PAGE;
                if (!isOver) {
                    range = new Document("$gt", page.get(PAGE - 1).get(LeaseDocument.KEY));
                }
                return Optional.of(page.stream()
                        .flatMap(found -> LeaseDocument.keyOf(found).stream())
                        .toList());
            }
        });
    }

    private static Document having(Object keys) {
        return new Document("filter", new Document(LeaseDocument.KEY, keys)).append("batchSize", PAGE + 1);
    }

    private List<Document> find(Document query, Duration timeout) throws InterruptedException {
        return reads.await(requests().start(timeout, (commands, left) -> reads.find(commands, query, left)), timeout);
    }

    @Override
    protected Written compareAndSet(
            Commands commands, String key, Version expected, LeaseRecord record, Duration timeout) {
        Version next = new Version(UUID.randomUUID().toString());
        Document document = LeaseDocument.of(key, next, record);
        // A replacement, because then the change stream brings the record without a further read.
        Document command = expected.equals(Version.ABSENT)
                ? commands.command("insert").append("documents", List.of(document))
                : commands.command("update").append("updates", List.of(LeaseDocument.update(key, expected, document)));
        return write(commands, command, timeout) > 0 ? Written.as(next) : Written.REFUSED;
    }

    /** Behind a router, the two documents may be on different shards. An imitation may run a batch in another way. */
    @Override
    public boolean canCreate(String key) {
        return deployment.kind() != Deployment.Kind.SHARDED
                && deployment.imitation().isEmpty();
    }

    @Override
    protected Written create(Commands commands, String key, LeaseRecord record, Version cleanup, Duration timeout) {
        Version next = new Version(UUID.randomUUID().toString());
        List<Document> batch = FirstGrantBatch.of(key, record, next, cleanup);
        Document command = commands.command("update").append("updates", batch).append("ordered", true);
        return write(commands, command, timeout) == batch.size() ? Written.as(next) : Written.REFUSED;
    }

    @Override
    protected boolean delete(Commands commands, String key, Version expected, Duration timeout) {
        return delete(commands, Map.of(key, expected), timeout) > 0;
    }

    @Override
    public void deleteAll(Map<String, Version> expected, Duration timeout) throws Exception {
        if (!expected.isEmpty()) {
            requests().send(timeout, (commands, left) -> delete(commands, expected, left));
        }
    }

    private long delete(Commands commands, Map<String, Version> expected, Duration timeout) {
        List<Document> deletes = expected.entrySet().stream()
                .map(one -> new Document("q", LeaseDocument.having(one.getKey(), one.getValue())).append("limit", 1))
                .toList();
        return write(commands, commands.command("delete").append("deletes", deletes), timeout);
    }

    /** Sends a write once, and returns how many documents it has matched or inserted. */
    private long write(Commands commands, Document command, Duration timeout) {
        Document answer = concerns.checked(command, commands.sendToPrimary(concerns.write(command), timeout));
        if (answer.get("writeConcernError") instanceof Document error) {
            MongoException cause = MongoErrors.of(error);
            throw new LeaseOutcomeUnknownException(
                    "no majority of MongoDB has confirmed the write: " + cause.getMessage(), cause);
        }
        for (Document error : answer.getList("writeErrors", Document.class, List.of())) {
            MongoException cause = MongoErrors.of(error);
            if (cause.getCode() == MongoErrors.VALIDATION_FAILED) {
                throw new LeaseUnavailableException(
                        "the validator of " + commands.namespace() + " refuses the record; remove it", cause);
            }
            if (cause.getCode() != MongoErrors.DUPLICATE_KEY && cause.getCode() != MongoErrors.IMMUTABLE_FIELD) {
                throw cause;
            }
        }
        return answer.get("n", Number.class).longValue();
    }

    @Override
    public Watch watch(String key, Changes listener) {
        return changes.map(stream -> stream.watch(key, listener)).orElse(Watch.NONE);
    }

    @Override
    public List<String> advice(Duration timeout) throws InterruptedException {
        try {
            return Commands.await(requests().start(timeout, MongoRecordStore::examine));
        } catch (MongoException e) {
            throw new LeaseUnavailableException("MongoDB could not be examined: " + MongoErrors.reason(e), e);
        }
    }

    private static List<String> examine(Commands commands, Duration timeout) {
        Deadline deadline = new Deadline(timeout, LeaseClock.system());
        Deployment now = Deployment.of(commands, timeout);
        List<String> advice = new ArrayList<>(now.advice());
        try {
            CollectionCheck.requirePlain(commands, now, deadline);
        } catch (UnsafeBackendException e) {
            advice.add("new clients will refuse " + e.getMessage());
        }
        return advice;
    }

    @Override
    public void close() {
        changes.ifPresent(ChangeStream::close);
        super.close();
    }
}
