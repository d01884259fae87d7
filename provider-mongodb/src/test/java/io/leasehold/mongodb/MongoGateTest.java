package io.leasehold.mongodb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.ClientSessionOptions;
import com.mongodb.ConnectionString;
import com.mongodb.ErrorCategory;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoWriteException;
import com.mongodb.ReadPreference;
import com.mongodb.TransactionOptions;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandStartedEvent;
import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.StaleTokenException;
import io.leasehold.UnsafeBackendException;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("servers")
class MongoGateTest {
    private static TestServers set;
    private static MongoClient client;

    private final MongoDatabase shop = client.getDatabase("shop");
    private final MongoCollection<Document> orders = shop.getCollection("orders");
    private final MongoFencingGate gate = MongoFencingGate.on(shop);
    private final String key = "order/" + UUID.randomUUID();
    private final Fence old = new Fence(key, new FencingToken(1, 9), LeaseId.random());
    private final Fence next = new Fence(key, new FencingToken(1, 10), LeaseId.random());

    @BeforeAll
    static void start(@TempDir Path directory) {
        set = TestServers.replicaSet(directory, 1);
        client = MongoClients.create(set.uri() + "?appName=shop");
    }

    @AfterAll
    static void stop() {
        client.close();
        set.close();
    }

    @BeforeEach
    void insert() {
        orders.insertOne(new Document("_id", key).append("n", 0));
    }

    private int count() {
        return orders.find(Filters.eq(key)).first().getInteger("n");
    }

    private void increment(Fence fence) {
        try (ClientSession session = client.startSession()) {
            gate.write(session, fence, () -> orders.updateOne(session, Filters.eq(key), Updates.inc("n", 1)));
        }
    }

    @Test
    void aTransactionThatBeganBeforeTheSuccessorCameIsRefused() {
        try (ClientSession session = client.startSession()) {
            assertThatThrownBy(() -> gate.write(session, old, () -> {
                        orders.updateOne(session, Filters.eq(key), Updates.inc("n", 10));
                        gate.announce(next);
                        return true;
                    }))
                    .isInstanceOf(StaleTokenException.class);
        }
        increment(next);
        assertThat(count()).isOne();
    }

    @Test
    void aConfirmationNeedsATransactionAndAnAnnouncement() {
        try (ClientSession session = client.startSession()) {
            assertThatThrownBy(() -> gate.confirm(session, old)).isInstanceOf(UnsafeBackendException.class);
            session.startTransaction();
            assertThatThrownBy(() -> gate.confirm(session, old)).isInstanceOf(LeaseUnavailableException.class);
        }
    }

    @Test
    void aLateWriteDiffersFromAFailedCondition() {
        FencedDocuments<Document> late = MongoFencingGate.documents(orders, old);
        FencedDocuments<Document> own = MongoFencingGate.documents(orders, next);
        assertThat(late.claim(key)).isPresent();
        assertThatThrownBy(() -> own.update(key, Updates.inc("n", 1))).isInstanceOf(LeaseUnavailableException.class);
        assertThat(own.claim(key)).contains(new Document("_id", key).append("n", 0));
        assertThat(own.update(key, Filters.eq("n", 7), Updates.inc("n", 1))).isFalse();
        assertThatThrownBy(() -> own.update(key, Updates.set("leaseholdFence", "an older one")))
                .isInstanceOf(IllegalArgumentException.class);
        own.replace(key, new Document("n", 5));
        assertThat(List.<ThrowingCallable>of(
                        () -> late.claim(key),
                        () -> late.update(key, Filters.eq("n", 7), Updates.inc("n", 1)),
                        () -> late.replace(key, new Document()),
                        () -> late.delete(key),
                        () -> late.insertNew(new Document("_id", key)),
                        () -> MongoFencingGate.documents(orders, new Fence(key, next.token(), LeaseId.random()))
                                .claim(key)))
                .allSatisfy(call -> assertThatThrownBy(call).isInstanceOf(StaleTokenException.class));
        assertThatThrownBy(() -> MongoFencingGate.documents(
                                orders, new Fence(key + "0", new FencingToken(2, 1), LeaseId.random()))
                        .claim(key))
                .hasMessageContaining("the same key");
        assertThat(count()).isEqualTo(5);
    }

    @Test
    void aDeletedDocumentIsInsertedOnce() {
        FencedDocuments<Document> own = MongoFencingGate.documents(orders, next);
        own.claim(key);
        own.delete(key);
        assertThat(own.claim(key)).isEmpty();
        own.insertNew(new Document("_id", key));
        assertThatThrownBy(() -> own.insertNew(new Document("_id", key))).isInstanceOf(MongoWriteException.class);
        assertThatThrownBy(() -> MongoFencingGate.documents(orders, old).insertNew(new Document("_id", key)))
                .isInstanceOf(StaleTokenException.class);
        own.update(key, Updates.inc("n", 1));
        assertThat(count()).isOne();
    }

    @Test
    void aClaimedDocumentIsWrittenWithOneRequest() {
        List<BsonDocument> commands = new CopyOnWriteArrayList<>();
        try (MongoClient counted = recording("", commands::add)) {
            FencedDocuments<Document> own =
                    MongoFencingGate.documents(counted.getDatabase("shop").getCollection("orders"), old);
            own.claim(key);
            own.update(key, Updates.inc("n", 1));
            assertThat(commands).extracting(BsonDocument::getFirstKey).containsExactly("findAndModify", "update");
        }
    }

    private static MongoClient recording(String options, Consumer<BsonDocument> beforeEachCommand) {
        return MongoClients.create(MongoClientSettings.builder()
                .applyConnectionString(new ConnectionString(set.uri() + options))
                .addCommandListener(new CommandListener() {
                    @Override
                    public void commandStarted(CommandStartedEvent event) {
                        beforeEachCommand.accept(event.getCommand().clone());
                    }
                })
                .build());
    }

    private static String logOf(Runnable action) {
        PrintStream before = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, UTF_8));
        try {
            action.run();
        } finally {
            System.setErr(before);
        }
        return log.toString(UTF_8);
    }

    /** The set has no secondary, so a request for one would fail. */
    @ParameterizedTest
    @ValueSource(strings = {"w=0", "w=1&journal=false"})
    void theDefaultsOfAClientAndASessionDoNotWeakenTheGate(String concern) {
        List<BsonDocument> commands = new CopyOnWriteArrayList<>();
        TransactionOptions weak = TransactionOptions.builder()
                .writeConcern(WriteConcern.W1)
                .readPreference(ReadPreference.secondary())
                .build();
        try (MongoClient careless = recording(
                        "?readPreference=secondary&readConcernLevel=available&serverSelectionTimeoutMS=5000&" + concern,
                        commands::add);
                ClientSession session = careless.startSession(ClientSessionOptions.builder()
                        .defaultTransactionOptions(weak)
                        .build())) {
            MongoCollection<Document> data = careless.getDatabase("shop").getCollection("orders");
            Thread worker = MongoFencingGate.on(careless.getDatabase("shop")).write(session, old, () -> {
                int n = data.find(session, Filters.eq(key)).first().getInteger("n");
                data.updateOne(session, Filters.eq(key), Updates.set("n", n + 1));
                return Thread.currentThread();
            });
            assertThat(worker).isSameAs(Thread.currentThread());
            FencedDocuments<Document> own = MongoFencingGate.documents(data, old);
            String id = key + "/single";
            assertThat(own.claim(id)).isEmpty();
            own.insertNew(new Document("_id", id));
            own.update(id, Updates.set("n", 1));
            own.replace(id, new Document());
            own.delete(id);
            assertThat(commands)
                    .filteredOn(command -> command.containsKey("commitTransaction")
                            || !(command.containsKey("find") || command.containsKey("autocommit")))
                    .hasSize(8)
                    .allSatisfy(command -> assertThat(command.getDocument("writeConcern"))
                            .containsEntry("w", new BsonString("majority"))
                            .containsEntry("j", BsonBoolean.TRUE));
        }
        assertThat(count()).isOne();
    }

    @Test
    void aConfirmationWarnsOnceOfATransactionThatAFailoverCanUndo() {
        gate.announce(old);
        Consumer<WriteConcern> commit = concern -> {
            try (ClientSession session = client.startSession()) {
                session.startTransaction(
                        TransactionOptions.builder().writeConcern(concern).build());
                MongoFencingGate.on(shop).confirm(session, old);
                session.commitTransaction();
            }
        };
        assertThat(logOf(() -> commit.accept(WriteConcern.MAJORITY))).doesNotContain("majority");
        assertThat(logOf(() -> Stream.of(WriteConcern.W1, WriteConcern.W1).forEach(commit)))
                .containsOnlyOnce("does not ask for the write concern majority");
    }

    @Test
    void aTransactionOfAKnownKeyMakesNoLinearizableRead() {
        gate.announce(old);
        List<BsonDocument> commands = new CopyOnWriteArrayList<>();
        try (MongoClient counted = recording("", commands::add);
                ClientSession session = counted.startSession()) {
            MongoDatabase database = counted.getDatabase("shop");
            for (Fence fence : List.of(old, next)) {
                MongoFencingGate.on(database)
                        .write(
                                session,
                                fence,
                                () -> database.getCollection("orders")
                                        .updateOne(session, Filters.eq(key), Updates.inc("n", 1)));
            }
            assertThat(commands)
                    .filteredOn(command -> command.containsKey("find"))
                    .extracting(command -> command.getDocument("readConcern")
                            .getString("level")
                            .getValue())
                    .containsExactly("majority", "majority");
        }
    }

    @Test
    void workThatForgetsItsSessionIsNotReportedAsRefused() {
        Fence third = new Fence(key, new FencingToken(1, 11), LeaseId.random());
        try (ClientSession session = client.startSession()) {
            BiConsumer<Fence, Fence> forget =
                    (fence, successor) -> assertThatThrownBy(() -> gate.write(session, fence, () -> {
                                gate.announce(successor);
                                return orders.updateOne(Filters.eq(key), Updates.inc("n", 1));
                            }))
                            .isInstanceOf(LeaseOutcomeUnknownException.class)
                            .hasCauseInstanceOf(StaleTokenException.class);
            assertThat(logOf(() -> forget.accept(old, next))).contains("has not used its session");
            forget.accept(next, third); // with a session that has been used before
        }
        assertThat(count()).isEqualTo(2);
    }

    @Test
    void workThatUsesItsSessionOnlyAfterTheSuccessorCameIsRefused() {
        try (ClientSession session = client.startSession()) {
            gate.write(session, old, () -> orders.updateOne(session, Filters.eq(key), Updates.inc("n", 1)));
            assertThatThrownBy(() -> gate.write(session, old, () -> {
                        gate.announce(next);
                        return orders.updateOne(session, Filters.eq(key), Updates.inc("n", 10));
                    }))
                    .isInstanceOf(StaleTokenException.class);
        }
        assertThat(count()).isOne();
    }

    @Test
    void onlyAWriteErrorThatRejectsTheWriteIsPassedOn() {
        FencedDocuments<Document> own = MongoFencingGate.documents(orders, old);
        own.claim(key);
        assertThat(List.<ThrowingCallable>of(
                        () -> own.update(key, Updates.push("n", 1)),
                        () -> own.update(key, Updates.set("n.deeper", 1)),
                        () -> own.update(key, Updates.set("_id", "another"))))
                .allSatisfy(call -> assertThatThrownBy(call).isInstanceOf(MongoWriteException.class));
        // A router reports a shard's lost answer in the same form: as a write error that says nothing about the write.
        set.run(0, "{configureFailPoint: 'failAllUpdates', mode: 'alwaysOn'}");
        try {
            assertThatThrownBy(() -> own.update(key, Updates.inc("n", 1)))
                    .isInstanceOf(LeaseOutcomeUnknownException.class)
                    .hasCauseInstanceOf(MongoWriteException.class);
        } finally {
            set.run(0, "{configureFailPoint: 'failAllUpdates', mode: 'off'}");
        }
    }

    @Test
    @Tag("slow")
    void aWriteThatTheDriverRepeatsInVainIsUnknownAndAppliedOnce() {
        FencedDocuments<Document> own = MongoFencingGate.documents(orders, old);
        own.claim(key);
        set.run(
                0,
                "{configureFailPoint: 'failCommand', mode: {times: 2}, data: {appName: 'shop', failCommands: ['update'], errorLabels: ['RetryableWriteError'], writeConcernError: {code: 91, errmsg: 'stops'}}}");
        assertThatThrownBy(() -> own.update(key, Updates.inc("n", 1))).isInstanceOf(LeaseOutcomeUnknownException.class);
        assertThat(count()).isOne();
    }

    @Test
    void aPrunedKeyRefusesItsOldHolderAndTakesANewOne() throws Exception {
        Fence forgotten;
        try (LeaseClient leases = LeaseClient.open(set.uri());
                Lease lease = leases.acquire(LeaseSpec.of("job/1").shortLived())) {
            forgotten = lease.fence();
            gate.announce(forgotten);
        }
        try (LeaseClient leases = LeaseClient.open(set.uri())) {
            assertThat(gate.prune(leases, "job/")).isOne();
            assertThatThrownBy(() -> gate.announce(forgotten)).isInstanceOf(StaleTokenException.class);
            assertThatThrownBy(() -> increment(forgotten)).isInstanceOf(StaleTokenException.class);
            assertThat(gate.highest("job/1")).isEmpty();
            try (Lease again = leases.acquire("job/1")) {
                gate.announce(again.fence());
                increment(again.fence());
            }
        }
        assertThat(count()).isOne();
    }

    @Test
    void theManualsExampleForOneDocumentLosesNothingToALateInsert() throws InterruptedException {
        MongoCollection<Document> customers = shop.getCollection("customers");
        try (LeaseClient leases = LeaseClient.open(set.uri())) {
            Lease late = leases.acquire(key);
            late.close();
            Consumer<BsonDocument> wakesUp = command -> {
                if (command.containsKey("insert")) {
                    GateExamples.addPoints(customers, late);
                }
            };
            try (Lease lease = leases.acquire(key);
                    MongoClient slow = recording("", wakesUp)) {
                assertThatThrownBy(() ->
                                GateExamples.addPoints(slow.getDatabase("shop").getCollection("customers"), lease))
                        .isInstanceOfSatisfying(
                                MongoWriteException.class,
                                e -> assertThat(e.getError().getCategory()).isEqualTo(ErrorCategory.DUPLICATE_KEY));
                GateExamples.addPoints(customers, lease);
            }
        }
        assertThat(customers.find().first()).containsEntry("points", 20L);
    }

    @Test
    void theManualsExampleForATransactionWorks() throws InterruptedException {
        MongoCollection<Document> accounts = client.getDatabase("bank").getCollection("accounts");
        accounts.insertOne(new Document("_id", "ann").append("balance", 12L));
        try (LeaseClient leases = LeaseClient.open(set.uri());
                Lease lease = leases.acquire(key)) {
            GateExamples.transferAll(client, lease);
        }
        assertThat(accounts.find())
                .extracting(account -> account.get("_id") + " " + account.get("balance"))
                .containsExactlyInAnyOrder("ann 0", "bob 12");
    }
}
