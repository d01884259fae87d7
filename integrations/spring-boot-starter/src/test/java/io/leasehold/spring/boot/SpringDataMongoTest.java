package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoCommandException;
import com.mongodb.MongoException;
import com.mongodb.TransactionOptions;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandStartedEvent;
import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.StaleTokenException;
import io.leasehold.mongodb.MongoFencingGate;
import io.leasehold.servers.MongoLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.spring.CurrentLease;
import io.leasehold.spring.FencedMongoTransactions;
import io.leasehold.spring.Leased;
import io.leasehold.spring.internal.scope.Holding;
import io.leasehold.spring.internal.scope.LeaseScope;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

@Tag("servers")
class SpringDataMongoTest {
    private static RunningServer server;
    private static MongoClient admin;

    private final String job = "job/" + UUID.randomUUID();
    private final String item = "item/" + UUID.randomUUID();
    private final MongoDatabase shop = admin.getDatabase("shop");
    private final MongoFencingGate gate = MongoFencingGate.on(shop);
    private final List<BsonDocument> commands = new CopyOnWriteArrayList<>();
    private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
    private Runnable beforeCommitIsSent = () -> {};
    private MongoClient client;
    private MongoTemplate mongo;
    private Calls calls;

    @EnableTransactionManagement
    @ImportAutoConfiguration(LeaseholdAutoConfiguration.class)
    static class Application {
        @Bean
        FencedMongoTransactions transactionManager(MongoDatabaseFactory factory) {
            return new FencedMongoTransactions(factory);
        }
    }

    static class Calls {
        @Leased("#{#key}")
        public void leased(String key, Runnable work) {
            work.run();
        }

        @Leased("#{#key}")
        @Transactional
        public void fenced(String key, Runnable work) {
            work.run();
        }

        @Transactional
        public void transaction(Runnable work) {
            work.run();
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void newTransaction(Runnable work) {
            work.run();
        }

        @Transactional(readOnly = true)
        public void readOnly(Runnable work) {
            work.run();
        }
    }

    @BeforeAll
    static void startServer(@TempDir Path directory) {
        server = new MongoLauncher(directory)
                .options("--replSet=shop", "--oplogSize=50", "--setParameter=enableTestCommands=1")
                .start();
        admin = MongoClients.create(server.uri() + "?directConnection=true");
        run("{replSetInitiate: {}}");
        await().until(() -> run("{hello: 1}").getBoolean("isWritablePrimary"));
        admin.getDatabase("shop").createCollection("invoices");
    }

    @AfterAll
    static void stopServer() {
        admin.close();
        server.close();
    }

    private static Document run(String command) {
        return admin.getDatabase("admin").runCommand(Document.parse(command));
    }

    @BeforeEach
    void start() {
        shop.getCollection("invoices").deleteMany(new Document());
        client = MongoClients.create(MongoClientSettings.builder()
                .applyConnectionString(new ConnectionString(
                        server.uri() + "?directConnection=true&appName=shop&w=0&readPreference=secondary"))
                .addCommandListener(new CommandListener() {
                    @Override
                    public void commandStarted(CommandStartedEvent event) {
                        commands.add(event.getCommand().clone());
                        if (event.getCommandName().equals("commitTransaction")) {
                            beforeCommitIsSent.run();
                        }
                    }
                })
                .build());
        MongoDatabaseFactory factory = new SimpleMongoClientDatabaseFactory(client, "shop");
        mongo = new MongoTemplate(factory);
        TestPropertyValues.of("leasehold.uri=local:billing").applyTo(context);
        context.registerBean(MongoDatabaseFactory.class, () -> factory);
        context.register(Application.class, Calls.class);
        context.refresh();
        calls = context.getBean(Calls.class);
    }

    @AfterEach
    void stop() {
        context.close();
        client.close();
    }

    private void save(String id) {
        mongo.insert(new Document("_id", id), "invoices");
    }

    private List<String> saved() {
        return shop.getCollection("invoices").distinct("_id", String.class).into(new ArrayList<>());
    }

    private void successorOf(String key) {
        gate.announce(new Fence(key, new FencingToken(2, 1), LeaseId.random()));
    }

    /** Whether a successor would have to wait. */
    private boolean isLocked(Fence fence) {
        try (ClientSession session = admin.startSession()) {
            session.startTransaction();
            gate.confirm(session, fence);
            return false;
        } catch (MongoCommandException e) {
            return e.hasErrorLabel(MongoException.TRANSIENT_TRANSACTION_ERROR_LABEL);
        }
    }

    private static void assertRefused(Runnable call) {
        assertThatThrownBy(call::run).isInstanceOf(StaleTokenException.class);
    }

    /** The scope is entered as for a call that its security check denies. The check reads in a transaction that joins, or in one of its own. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theLeaseOfADeniedCallKeepsNoBatchFromCommitting(boolean joins) throws Exception {
        Lease denied = context.getBean(LeaseClient.class).acquire(job);
        calls.transaction(() -> {
            if (!joins) {
                save("first");
            }
            try (denied) {
                Holding holding = new Holding(denied, () -> {});
                holding.awaitDeferredChecks(true);
                Runnable leave = LeaseScope.enter(denied, Optional.of(holding));
                Consumer<Runnable> check = joins ? calls::transaction : calls::newTransaction;
                check.accept(() -> mongo.findAll(Document.class, "invoices"));
                leave.run();
            }
            successorOf(job);
            save("last");
        });
        assertThat(saved()).contains("last");
    }

    @Test
    void aTransactionIsRolledBackIfASuccessorHasComeMeanwhile() {
        calls.fenced(job, () -> save("in time"));
        assertRefused(() -> calls.fenced(job, () -> {
            save("late");
            successorOf(job);
        }));
        assertRefused(() -> calls.transaction(() -> calls.fenced(job, () -> save("nested"))));
        calls.fenced(item, () -> save("afterwards"));
        assertThat(saved()).containsExactlyInAnyOrder("in time", "afterwards");
    }

    @Test
    void aSuccessorOfAnOuterLeaseIsNoticed() {
        assertRefused(() -> calls.leased(job, () -> {
            assertRefused(() -> calls.fenced(item, () -> {
                save("during");
                successorOf(job);
            }));
            calls.fenced(item, () -> save("after"));
        }));
        assertThat(saved()).isEmpty();
    }

    @Test
    void aLeaseThatIsOverWritesOnlyUntilItsSuccessorComes() throws InterruptedException {
        Lease over = context.getBean(LeaseClient.class).acquire(job);
        over.close();
        Runnable leave = CurrentLease.enter(over);
        try {
            calls.transaction(() -> save("harmless"));
            successorOf(job);
            assertRefused(() -> calls.transaction(() -> save("late")));
        } finally {
            leave.run();
        }
        assertThat(saved()).containsExactly("harmless");
    }

    @Test
    void joinedCallsAndNewTransactionsDoNotConflictWithTheirCaller() {
        calls.fenced(job, () -> {
            calls.newTransaction(() -> save("first"));
            calls.transaction(() -> save("joined"));
            calls.newTransaction(() -> {
                save("audit");
                calls.newTransaction(() -> save("deeper"));
            });
            calls.newTransaction(() -> save("second audit"));
            assertThat(saved()).containsExactlyInAnyOrder("first", "audit", "deeper", "second audit");
        });
        assertThat(saved()).hasSize(5);
    }

    @Test
    void aNewTransactionIsRefusedAndSoIsItsCaller() {
        assertRefused(() -> calls.fenced(job, () -> {
            save("outer");
            assertRefused(() -> calls.newTransaction(() -> {
                save("inner");
                successorOf(job);
            }));
        }));
        assertThat(saved()).isEmpty();
    }

    @Test
    void eachCommitKeepsASuccessorOutUntilItHasEnded() {
        List<Boolean> locked = new ArrayList<>();
        calls.fenced(job, () -> {
            Fence fence = CurrentLease.fence();
            beforeCommitIsSent = () -> locked.add(isLocked(fence));
            calls.transaction(() -> save("outer"));
            calls.newTransaction(() -> save("inner"));
            locked.add(isLocked(fence));
        });
        assertThat(locked).containsExactly(true, false, true);
    }

    @Test
    void aNewTransactionWhoseCommitMayStillArriveKeepsASuccessorOut() {
        calls.leased(job, () -> {
            assertThatThrownBy(() -> calls.transaction(() -> {
                        save("outer");
                        run(
                                "{configureFailPoint: 'failCommand', mode: {times: 1}, data: {appName: 'shop', failCommands: ['commitTransaction'], errorCode: 50}}");
                        calls.newTransaction(() -> save("inner"));
                    }))
                    .isInstanceOf(TransactionSystemException.class);
            assertThat(isLocked(CurrentLease.fence())).isTrue();
        });
        run("{killAllSessions: []}");
    }

    @Test
    void aLeaseInsideATransactionMustPrecedeItsFirstRequest() {
        calls.transaction(() -> calls.fenced(job, () -> save("in time")));
        for (Runnable nested : List.<Runnable>of(
                () -> calls.fenced(item, () -> save("joined")), () -> calls.leased(item, () -> save("plain")))) {
            assertThatThrownBy(() -> calls.transaction(() -> {
                        save("before");
                        nested.run();
                    }))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("snapshot from before it got the lease of '" + item);
        }
        assertThat(saved()).containsExactly("in time");
    }

    @Test
    void aLeaseMayBeginWithANewTransactionInsideAnother() {
        calls.fenced(job, () -> {
            save("list");
            calls.leased(item, () -> calls.newTransaction(() -> save("item")));
            calls.transaction(() -> save("summary"));
        });
        assertRefused(() -> calls.transaction(() -> {
            save("late");
            calls.leased(item, () -> {
                calls.newTransaction(() -> {});
                successorOf(item);
            });
        }));
        assertThat(saved()).containsExactlyInAnyOrder("list", "item", "summary");
    }

    @Test
    void workUnderTheLeaseOfAnInnerTransactionCannotJoinTheOlderOne() {
        assertThatThrownBy(() -> calls.transaction(() -> {
                    save("list");
                    calls.leased(item, () -> calls.newTransaction(() -> save("item")));
                    calls.leased(item, () -> calls.transaction(() -> save("from an old snapshot")));
                }))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("snapshot from before it got the lease of '" + item);
        assertThat(saved()).containsExactly("item");
    }

    @Test
    void callbacksMayBeginTransactionsAroundTheCommit() {
        calls.fenced(job, () -> {
            save("outer");
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    calls.newTransaction(() -> save("before"));
                }

                @Override
                public void afterCommit() {
                    calls.newTransaction(() -> save("after"));
                }
            });
        });
        assertThat(saved()).containsExactlyInAnyOrder("outer", "before", "after");
    }

    @Test
    void aReadOnlyTransactionIsFencedBecauseItCanWrite() {
        calls.leased(job, () -> {
            calls.readOnly(() -> save("in time"));
            assertRefused(() -> calls.readOnly(() -> {
                save("late");
                successorOf(job);
            }));
        });
        assertThat(saved()).containsExactly("in time");
    }

    @Test
    void aThreadWithoutALeaseCommitsOnAMajorityAndSendsNothingElse() {
        context.getBean(FencedMongoTransactions.class)
                .setOptions(TransactionOptions.builder()
                        .maxCommitTime(9L, TimeUnit.SECONDS)
                        .build());
        calls.transaction(() -> save("plain"));
        assertThat(commands).extracting(BsonDocument::getFirstKey).containsExactly("insert", "commitTransaction");
        assertThat(commands.get(1).getDocument("writeConcern").getString("w").getValue())
                .isEqualTo("majority");
    }

    @Test
    void neitherReplacedListenersNorASecondManagerSwitchTheGateOff() {
        TransactionTemplate plain = new TransactionTemplate(new MongoTransactionManager(
                context.getBean(MongoDatabaseFactory.class),
                TransactionOptions.builder().writeConcern(WriteConcern.W1).build()));
        assertThatThrownBy(() -> plain.executeWithoutResult(status -> calls.fenced(item, () -> save("joined"))))
                .hasMessageContaining("another transaction manager");
        context.getBean(FencedMongoTransactions.class).setTransactionExecutionListeners(List.of());
        assertThatThrownBy(() -> calls.fenced(job, () -> {
                    save("late");
                    successorOf(job);
                }))
                .hasCauseInstanceOf(StaleTokenException.class);
        assertThat(saved()).isEmpty();
    }
}
