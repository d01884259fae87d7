package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.spring.JpaShop.Bill;
import io.leasehold.spring.JpaShop.Caller;
import io.leasehold.spring.JpaShop.Customer;
import io.leasehold.spring.JpaShop.Line;
import io.leasehold.spring.JpaShop.Total;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.hibernate.Hibernate;
import org.hibernate.HibernateException;
import org.hibernate.Session;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** A permission loads entities before the lease, and the last holder changes their rows before this call gets the key. */
class PermissionReadsTest {

    private static final String LAST_HOLDER_PAYS = "update Bill set paid = paid + 1 where id = 1";

    @AutoClose
    private static final JpaShop SHOP = new JpaShop();

    private Instance instance;
    private Till till;
    private Access access;

    @EnableMethodSecurity
    @EnableTransactionManagement
    static class Application {}

    public static class Access {
        Runnable early = () -> {};
        BooleanSupplier verdict = () -> true;

        public boolean allows() {
            boolean isAllowed = verdict.getAsBoolean();
            if (CurrentLease.find().isEmpty()) {
                early.run();
            }
            return isAllowed;
        }
    }

    static class Till {
        @PreAuthorize("@access.allows()")
        @Leased(value = "bill", ifTaken = Leased.IfTaken.THROW)
        @Transactional
        public void run(Runnable work) {
            work.run();
        }
    }

    @BeforeEach
    void start() {
        start(SHOP);
    }

    private void start(JpaShop shop) {
        shop.reset();
        instance = Instance.of(
                UUID.randomUUID().toString(),
                context -> {
                    context.registerBean(PlatformTransactionManager.class, () -> shop.transactions);
                    context.registerBean("access", Access.class);
                },
                Application.class,
                Till.class);
        till = instance.bean(Till.class);
        access = instance.bean(Access.class);
    }

    @AfterEach
    void stop() {
        instance.close();
    }

    private void permissionReads(Runnable reads, String lastHolder) {
        access.early = () -> {
            reads.run();
            SHOP.elsewhere.execute(lastHolder);
        };
    }

    private void pay() {
        till.run(() -> SHOP.bill(1).paid++);
    }

    private static long paid() {
        return SHOP.number("select paid from Bill where id = 1");
    }

    @ParameterizedTest
    @EnumSource
    void noPaymentIsLostAndNothingIsWarnedOf(Caller caller) {
        permissionReads(() -> SHOP.bill(1), LAST_HOLDER_PAYS);
        assertThat(Warnings.during(() -> SHOP.as(caller, this::pay))).isEmpty();
        assertThat(paid()).isEqualTo(2);
    }

    @Test
    void norIfThePermissionItselfOpensThePersistenceContext() {
        TransactionTemplate supports = new TransactionTemplate(SHOP.transactions);
        supports.setPropagationBehavior(TransactionDefinition.PROPAGATION_SUPPORTS);
        supports.executeWithoutResult(status -> {
            AtomicReference<Bill> kept = new AtomicReference<>();
            permissionReads(() -> kept.set(SHOP.bill(1)), LAST_HOLDER_PAYS);
            till.run(() -> assertThat(kept.get().paid).isEqualTo(1));
        });
    }

    @ParameterizedTest
    @EnumSource
    void anEntityThatThePermissionHasKeptStaysManaged(Caller caller) {
        AtomicReference<Bill> kept = new AtomicReference<>();
        permissionReads(() -> kept.set(SHOP.bill(1)), LAST_HOLDER_PAYS);
        SHOP.as(caller, () -> till.run(() -> kept.get().paid++));
        assertThat(paid()).isEqualTo(2);
    }

    @ParameterizedTest
    @EnumSource
    void aProxyKeepsItsIdentity(Caller caller) {
        access.verdict = () -> {
            Customer ofBill = SHOP.bill(1).customer;
            return ofBill.equals(SHOP.entities.find(Customer.class, 1L));
        };
        permissionReads(() -> {}, "update Customer set visits = 7");
        SHOP.as(
                caller,
                () -> till.run(
                        () -> assertThat(SHOP.bill(1).customer.getVisits()).isEqualTo(7)));
    }

    /** A fenced connection shuts the last holder out before its first statement under a lease. */
    @Test
    void theEntitiesAreReadInTheScopeOfTheLease() {
        access.early = () -> SHOP.entities.find(Customer.class, 1L);
        SHOP.as(Caller.OPEN_IN_VIEW, () -> {
            till.run(() -> {});
            assertThat(SHOP.entities.find(Customer.class, 1L).wasSetUnderLease).isTrue();
        });
    }

    @Test
    void aReadOnlyEntityStaysSo() {
        permissionReads(() -> SHOP.entities.unwrap(Session.class).setReadOnly(SHOP.bill(1), true), LAST_HOLDER_PAYS);
        SHOP.as(
                Caller.OPEN_IN_VIEW,
                () -> till.run(() -> assertThat(SHOP.bill(1).paid++).isEqualTo(1)));
        assertThat(paid()).isEqualTo(1);
    }

    @ParameterizedTest
    @EnumSource
    void aDeletedEntityIsDroppedAndTheTransactionStillCommits(Caller caller) {
        permissionReads(
                () -> assertThat(SHOP.bill(1).lines).hasSize(2),
                "delete from Line where id = 1; update Line set amount = 5;" + LAST_HOLDER_PAYS);
        SHOP.as(
                caller,
                () -> till.run(() -> {
                    assertThat(SHOP.entities.find(Line.class, 1L)).isNull();
                    assertThat(SHOP.bill(1).lines)
                            .extracting(line -> line.amount)
                            .containsExactly(5L);
                    SHOP.bill(1).paid++;
                }));
        assertThat(paid()).isEqualTo(2);
    }

    static Stream<Arguments> changes() {
        return Stream.of(
                change("a field", bill -> bill.state = "seen", "Bill where state = 'seen'"),
                change("an embeddable", bill -> bill.address.town = "Rye", "Bill where town = 'Rye'"),
                change("a collection", bill -> bill.tags.add("seen"), "Bill_tags"),
                change("an element", bill -> bill.stops.get(0).town = "Rye", "Bill_stops where town = 'Rye'"),
                change("a child", bill -> bill.lines.iterator().next().amount = 9, "Line where amount = 9"),
                change("a new child", bill -> bill.lines.add(newLine(bill)), "Line where id = 3"),
                change(
                        "a new entity",
                        bill -> SHOP.entities.unwrap(Session.class).persist(newLine(bill)),
                        "Line where id = 3"),
                change("a removal", bill -> SHOP.entities.unwrap(Session.class).remove(SHOP.bill(2)), "Bill"));
    }

    private static Arguments change(String name, Consumer<Bill> change, String oneRow) {
        return Arguments.of(Named.of(name, change), oneRow);
    }

    private static Line newLine(Bill bill) {
        Line line = new Line();
        line.id = 3;
        line.bill = bill;
        return line;
    }

    @ParameterizedTest
    @MethodSource("changes")
    void whatThePermissionHasChangedIsSavedAndTheRestIsReadAgain(Consumer<Bill> change, String oneRow) {
        permissionReads(
                () -> {
                    SHOP.entities.find(Customer.class, 1L);
                    change.accept(SHOP.bill(1));
                },
                "update Customer set visits = 7");
        SHOP.as(
                Caller.TRANSACTION,
                () -> till.run(
                        () -> assertThat(SHOP.bill(1).customer.getVisits()).isEqualTo(7)));
        assertThat(SHOP.number("select count(*) from " + oneRow)).isEqualTo(1);
    }

    @Test
    void aPersistenceContextThatWasInUseIsLeftToTheWarning() {
        permissionReads(() -> SHOP.bill(1), LAST_HOLDER_PAYS);
        String log = Warnings.during(() -> SHOP.as(Caller.OPEN_IN_VIEW, () -> {
            SHOP.bill(2);
            pay();
        }));
        assertThat(log).contains("Till.run has changed", "Bill");
        assertThat(SHOP.statistics().getEntityLoadCount()).isEqualTo(2);
    }

    @Test
    void theQueriesAreBoundedAndLoadNoLazyCollection() {
        SHOP.elsewhere.execute("insert into Bill (id, paid) select x, 0 from system_range(3, 1000)");
        permissionReads(
                () -> {
                    SHOP.bill(1);
                    SHOP.entities.createQuery("from Bill", Bill.class).getResultList();
                    SHOP.statistics().clear();
                },
                LAST_HOLDER_PAYS);
        SHOP.as(
                Caller.OPEN_IN_VIEW,
                () -> till.run(() -> {
                    assertThat(SHOP.statistics().getEntityLoadCount()).isEqualTo(100);
                    assertThat(SHOP.statistics().getCollectionLoadCount()).isZero();
                    SHOP.bill(1).paid++;
                }));
        assertThat(paid()).isEqualTo(2);
    }

    @ParameterizedTest
    @EnumSource
    void anEntityWithoutATableIsLeftAlone(Caller caller) {
        permissionReads(
                () -> {
                    SHOP.entities
                            .createNativeQuery("select 1 as id", Total.class)
                            .getResultList();
                    SHOP.bill(1);
                },
                LAST_HOLDER_PAYS);
        SHOP.as(caller, () -> {
            pay();
            assertThat(SHOP.entities.find(Total.class, 1L)).isNotNull();
        });
        assertThat(paid()).isEqualTo(2);
    }

    @Test
    void aLoadedSetIsLoadedAgainWithTheNewHashesOfItsElements() {
        permissionReads(
                () -> {
                    SHOP.entities.find(Line.class, 1L);
                    SHOP.entities
                            .createQuery("from Bill b join fetch b.lines", Bill.class)
                            .getResultList();
                },
                "update Line set amount = 5");
        SHOP.as(
                Caller.OPEN_IN_VIEW,
                () -> till.run(() -> {
                    Bill bill = (Bill) Hibernate.unproxy(SHOP.bill(1));
                    assertThat(Hibernate.isInitialized(bill.lines)).isTrue();
                    bill.lines.remove(SHOP.entities.find(Line.class, 1L));
                }));
        assertThat(SHOP.number("select count(*) from Line")).isEqualTo(1);
    }

    @Test
    void soIsOneWhoseElementsHaveLoadedCollections() {
        permissionReads(
                () -> SHOP.bill(1).lines.forEach(line -> Hibernate.initialize(line.notes)),
                "update Line set amount = 5");
        SHOP.as(
                Caller.OPEN_IN_VIEW,
                () -> till.run(() -> SHOP.bill(1).lines.remove(SHOP.entities.find(Line.class, 1L))));
        assertThat(SHOP.number("select count(*) from Line")).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"from Bill", "from Bill b join fetch b.receipt"})
    void anOwnerForgetsItsDeletedChild(String query) {
        SHOP.elsewhere.execute("insert into Receipt (id, bill_id) values (1, 1)");
        permissionReads(() -> SHOP.entities.createQuery(query, Bill.class).getResultList(), "delete from Receipt");
        SHOP.as(
                Caller.OPEN_IN_VIEW,
                () -> till.run(() -> assertThat(SHOP.bill(1).receipt).isNull()));
    }

    @Test
    void aNewEntityThatHasOutlastedAReadingTransactionIsSaved() {
        TransactionTemplate reading = new TransactionTemplate(SHOP.transactions);
        reading.setReadOnly(true);
        access.early = () -> {
            ((Session) SHOP.entities.getDelegate()).persist(newLine(SHOP.bill(1)));
            reading.executeWithoutResult(status -> SHOP.bill(2));
        };
        SHOP.as(Caller.OPEN_IN_VIEW, () -> till.run(() -> SHOP.entities.find(Line.class, 3L).amount = 9));
        assertThat(SHOP.number("select amount from Line where id = 3")).isEqualTo(9);
    }

    @Test
    void ifAQueryFailsTheMethodDoesNotRunAndTheKeyIsFree() throws Exception {
        access.early = () -> {
            SHOP.bill(1);
            SHOP.entities.unwrap(Session.class).doWork(Connection::close);
        };
        assertThatThrownBy(() -> SHOP.as(Caller.OPEN_IN_VIEW, this::pay)).isInstanceOf(HibernateException.class);
        assertThat(paid()).isZero();
        assertThat(instance.bean(LeaseClient.class).tryAcquire("bill")).isPresent();
    }

    @Test
    void thePermissionUnderTheLeaseSeesTheNewRowAndAStrangerTakesNoKey() throws Exception {
        access.verdict = () -> SHOP.bill(1).state.equals("open");
        permissionReads(() -> {}, "update Bill set state = 'closed'");
        assertThatThrownBy(() -> SHOP.as(Caller.OPEN_IN_VIEW, this::pay)).isInstanceOf(AccessDeniedException.class);
        try (Lease busy = instance.bean(LeaseClient.class).acquire("bill")) {
            assertThatThrownBy(() -> SHOP.as(Caller.OPEN_IN_VIEW, this::pay)).isInstanceOf(AccessDeniedException.class);
            assertThat(busy.isHeld()).isTrue();
        }
    }

    @Test
    void aPoolWithoutAutoCommitKeepsNoSnapshotFromBeforeTheTransaction() {
        try (JpaShop shop = new JpaShop(
                source -> new DelegatingDataSource(source) {
                    @Override
                    public Connection getConnection() throws SQLException {
                        Connection connection = super.getConnection();
                        connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
                        connection.setAutoCommit(false);
                        return connection;
                    }
                },
                Map.of())) {
            instance.close();
            start(shop);
            access.early = () -> {
                shop.bill(1);
                shop.elsewhere.execute(LAST_HOLDER_PAYS);
            };
            shop.as(
                    Caller.OPEN_IN_VIEW,
                    () -> till.run(() -> {
                        assertThat(shop.bill(1).paid).isEqualTo(1);
                        shop.elsewhere.execute("update Bill set paid = 5 where id = 2");
                        assertThat(shop.bill(2).paid)
                                .as("a row that only the method reads")
                                .isEqualTo(5);
                    }));
        }
    }
}
