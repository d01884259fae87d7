package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.spring.JpaShop.Bill;
import io.leasehold.spring.JpaShop.Caller;
import io.leasehold.spring.JpaShop.Customer;
import io.leasehold.spring.JpaShop.Invoice;
import io.leasehold.spring.JpaShop.Price;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.LockModeType;
import java.math.BigDecimal;
import java.time.LocalDateTime;
import java.util.Arrays;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.hibernate.Interceptor;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.spi.EventType;
import org.hibernate.type.Type;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** A request has an entity, and then a leased method changes it. The drill in {@code tests/consumers} does the same on real servers. */
class OldEntitiesTest {

    @AutoClose
    private static final JpaShop SHOP = new JpaShop();

    @AutoClose
    private Instance instance;

    private Till till;

    @EnableTransactionManagement
    static class Application {}

    static class Till {
        @Leased("bill")
        @Transactional
        public void pay(Runnable work) {
            work.run();
        }

        @Leased("bill/#{#p0}")
        public void book(long id, Runnable work) {
            work.run();
        }

        @Leased("parcel")
        public void ship(Runnable work) {
            work.run();
        }
    }

    private static Instance start(JpaShop shop, Class<?>... beans) {
        return Instance.of(
                UUID.randomUUID().toString(),
                context -> {
                    context.getBeanFactory().registerSingleton("factory", shop.factory);
                    context.registerBean(PlatformTransactionManager.class, () -> shop.transactions);
                },
                beans);
    }

    @BeforeEach
    void start() {
        SHOP.reset();
        instance = start(SHOP, Application.class, Till.class);
        till = instance.bean(Till.class);
    }

    private void payAfterLookUp(JpaShop shop, Till leased, String meanwhile) {
        Bill bill = shop.bill(1);
        shop.elsewhere.execute(meanwhile);
        leased.pay(() -> bill.paid++);
    }

    private static long paid() {
        return SHOP.number("select paid from Bill where id = 1");
    }

    @ParameterizedTest
    @EnumSource
    void anUpdateThatWouldOverwriteThatOfTheLastHolderFailsAndItsRetryIsBooked(Caller caller) {
        assertThatThrownBy(() -> SHOP.as(caller, () -> payAfterLookUp(SHOP, till, "update Bill set paid = 10")))
                .isInstanceOf(OptimisticLockingFailureException.class)
                .hasMessageContainingAll(
                        "Till.pay would overwrite",
                        "Bill.paid",
                        "Retry",
                        "load the entity again in the retry",
                        "lock-an-entity.md");
        assertThat(paid()).isEqualTo(10);
        SHOP.as(caller, () -> payAfterLookUp(SHOP, till, "select 1"));
        assertThat(paid()).isEqualTo(11);
    }

    @ParameterizedTest
    @ValueSource(strings = {"state = 'cancelled'", "state = null", "town = 'Rye'", "customer_id = null"})
    void eachColumnThatItWritesCounts(String change) {
        assertThatThrownBy(() ->
                        SHOP.as(Caller.OPEN_IN_VIEW, () -> payAfterLookUp(SHOP, till, "update Bill set " + change)))
                .isInstanceOf(OptimisticLockingFailureException.class);
        assertThat(paid()).isZero();
    }

    @Test
    void anEntityFromAnEarlierLeaseOfTheRequestIsOldToo() {
        SHOP.as(Caller.OPEN_IN_VIEW, () -> {
            till.pay(() -> SHOP.bill(1).paid++);
            assertThatThrownBy(() -> payAfterLookUp(SHOP, till, "update Bill set paid = 10"))
                    .isInstanceOf(OptimisticLockingFailureException.class);
        });
        assertThat(paid()).isEqualTo(10);
    }

    static Stream<Named<Runnable>> newReads() {
        return Stream.of(
                Named.of("a refresh", () -> SHOP.entities.refresh(SHOP.bill(1), LockModeType.PESSIMISTIC_WRITE)),
                Named.of("a cleared context", SHOP.entities::clear));
    }

    @ParameterizedTest
    @MethodSource("newReads")
    void aNewReadUnderTheLeaseEndsTheDoubt(Runnable read) {
        SHOP.as(Caller.TRANSACTION, () -> {
            SHOP.bill(1);
            SHOP.elsewhere.execute("update Bill set paid = 10");
            till.pay(() -> {
                read.run();
                SHOP.bill(1).paid++;
            });
        });
        assertThat(paid()).isEqualTo(11);
    }

    @Test
    void onlyAnOldEntityWithoutAVersionCostsASelectAndThatLoadsNothing() {
        assertThat(statementsOf(() -> {}, () -> SHOP.bill(1).paid++)).isEqualTo(2);
        assertThat(statementsOf(() -> SHOP.bill(2), () -> SHOP.bill(1).paid++)).isEqualTo(2);
        assertThat(statementsOf(
                        () -> SHOP.entities.find(Invoice.class, 1L),
                        () -> SHOP.entities.find(Invoice.class, 1L).paid++))
                .isEqualTo(1);
        assertThat(statementsOf(
                        () -> SHOP.entities.find(Bill.class, 1L, LockModeType.PESSIMISTIC_WRITE),
                        () -> SHOP.bill(1).paid++))
                .isEqualTo(1);
        assertThat(statementsOf(() -> SHOP.bill(1), () -> SHOP.bill(1).paid++)).isEqualTo(2);
        assertThat(SHOP.statistics().getEntityLoadCount()).isZero();
    }

    private long statementsOf(Runnable before, Runnable method) {
        SHOP.as(Caller.TRANSACTION, () -> {
            before.run();
            SHOP.statistics().clear();
            till.pay(method);
        });
        return SHOP.statistics().getPrepareStatementCount();
    }

    @Test
    void anEmptyReferenceThatHibernateJoinsHidesNoChange() {
        createRoundedPrice(SHOP);
        SHOP.as(Caller.OPEN_IN_VIEW, () -> {
            Price price = SHOP.entities.find(Price.class, 0L);
            SHOP.elsewhere.execute("update Price set sales = 10");
            assertThatThrownBy(() -> till.pay(() -> price.sales++)).hasMessageContaining("Price.sales");
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 10})
    void theHoldersOwnWriteInAnotherTransactionIsNoChangeAndHidesNone(int paidElsewhere) {
        TransactionTemplate inner = new TransactionTemplate(SHOP.transactions);
        inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        Throwable refusal = catchThrowable(() -> SHOP.as(Caller.OPEN_IN_VIEW, () -> {
            Bill bill = SHOP.bill(1);
            SHOP.elsewhere.execute("update Bill set paid = " + paidElsewhere);
            till.pay(() -> {
                inner.executeWithoutResult(status -> SHOP.bill(1).state = "begun");
                bill.state = "done";
            });
        }));
        assertThat(refusal instanceof OptimisticLockingFailureException).isEqualTo(paidElsewhere > 0);
        assertThat(paid()).isEqualTo(paidElsewhere);
    }

    @Test
    void anEntityIsOldOnlyForTheLeasesThatCameAfterIt() {
        SHOP.as(Caller.OPEN_IN_VIEW, () -> {
            SHOP.bill(2);
            till.ship(() -> {
                Bill bill = SHOP.bill(1);
                SHOP.elsewhere.execute("update Bill set state = 'claimed' where id = 1");
                till.pay(() -> {});
                SHOP.as(Caller.TRANSACTION, () -> bill.state = "done");
            });
        });
        assertThat(SHOP.number("select count(*) from Bill where state = 'done'"))
                .isOne();
    }

    @Test
    void anUpdateAfterTheLeaseIsLeftAlone() {
        SHOP.as(Caller.OPEN_IN_VIEW, () -> {
            Bill bill = SHOP.bill(1);
            till.pay(() -> {});
            SHOP.elsewhere.execute("update Bill set paid = 10");
            SHOP.as(Caller.TRANSACTION, () -> bill.paid = 3);
        });
        assertThat(paid()).isEqualTo(3);
    }

    private static Price createRoundedPrice(JpaShop shop) {
        Price price = new Price();
        price.amount = new BigDecimal("10.005");
        price.changed = LocalDateTime.of(2030, 1, 1, 0, 0, 0, 123_456_789);
        shop.as(Caller.TRANSACTION, () -> shop.entities.persist(price));
        return price;
    }

    @Test
    void whatTheDatabaseHasRoundedIsNoChange() {
        SHOP.as(Caller.OPEN_IN_VIEW, () -> {
            Price price = createRoundedPrice(SHOP);
            till.pay(() -> price.sales++);
            till.pay(() -> price.sales++);
            SHOP.elsewhere.execute("update Price set amount = 10.02");
            assertThatThrownBy(() -> till.pay(() -> price.sales++)).hasMessageContaining("Price.amount");
        });
        assertThat(SHOP.number("select sales from Price")).isEqualTo(2);
    }

    @Test
    void aFormulaIsNoChangeAndADynamicUpdateLeavesOtherColumnsToOthers() {
        createRoundedPrice(SHOP);
        SHOP.as(Caller.OPEN_IN_VIEW, () -> {
            Price price = SHOP.entities.find(Price.class, 0L);
            Customer customer = SHOP.entities.find(Customer.class, 1L);
            SHOP.elsewhere.execute("update Customer set points = 7");
            till.pay(() -> {
                price.sales++;
                customer.setVisits(1);
            });
        });
        assertThat(SHOP.number("select sales from Price")).isOne();
        assertThat(SHOP.number("select visits + points from Customer")).isEqualTo(8);
    }

    @Test
    void whatAnInterceptorDecodesIsNoChange() {
        Interceptor decoder = new Interceptor() {
            @Override
            public boolean onLoad(Object entity, Object id, Object[] state, String[] names, Type[] types) {
                state[Arrays.asList(names).indexOf("state")] = "decoded";
                return true;
            }
        };
        try (JpaShop shop = new JpaShop(source -> source, Map.of("hibernate.session_factory.interceptor", decoder));
                Instance other = start(shop, Application.class, Till.class)) {
            shop.reset();
            shop.as(Caller.OPEN_IN_VIEW, () -> payAfterLookUp(shop, other.bean(Till.class), "select 1"));
            assertThat(shop.number("select paid from Bill where id = 1")).isOne();
        }
    }

    @Test
    void onlyAnApplicationWithALeasedMethodGetsTheListenerAndOnlyOnce() {
        try (JpaShop shop = new JpaShop()) {
            start(shop, Application.class).close();
            assertThat(listenersOf(shop.factory)).isZero();
            start(shop, Application.class, Till.class).close();
            assertThat(listenersOf(shop.factory)).isOne();
            start(shop, Application.class, Till.class).close();
            assertThat(listenersOf(shop.factory)).isOne();
        }
    }

    private static int listenersOf(EntityManagerFactory factory) {
        return factory.unwrap(SessionFactoryImplementor.class)
                .getEventEngine()
                .getListenerRegistry()
                .getEventListenerGroup(EventType.PRE_UPDATE)
                .count();
    }

    @Test
    void aFactoryThatIsNoBeanIsCoveredFromItsFirstCall() {
        try (JpaShop shop = new JpaShop();
                Instance other = Instance.of(
                        UUID.randomUUID().toString(),
                        context -> context.registerBean(PlatformTransactionManager.class, () -> shop.transactions),
                        Application.class,
                        Till.class)) {
            shop.reset();
            shop.as(Caller.OPEN_IN_VIEW, () -> {
                Price price = createRoundedPrice(shop);
                other.bean(Till.class).pay(() -> price.sales++);
                assertThatThrownBy(() -> payAfterLookUp(shop, other.bean(Till.class), "update Bill set paid = 10"))
                        .isInstanceOf(OptimisticLockingFailureException.class);
            });
        }
    }
}
