package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.JpaShop.Bill;
import io.leasehold.spring.JpaShop.Caller;
import io.leasehold.spring.OldEntitiesTest.Application;
import io.leasehold.spring.OldEntitiesTest.Till;
import java.lang.ref.WeakReference;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** The comparison of old entities keeps nothing that their session has dropped, and still knows the holder's own writes. */
@NullMarked
class OldEntitiesHeapTest {

    /** How many own updates the documents promise to remember for a snapshot. */
    private static final int REMEMBERED = 1_000;

    private static final int BILLS = REMEMBERED + 100;

    private boolean readsSnapshots;

    @AutoClose
    private final JpaShop shop = new JpaShop(this::posing, Map.of());

    @AutoClose
    private final Instance instance = Instance.of(
            UUID.randomUUID().toString(),
            context -> {
                context.getBeanFactory().registerSingleton("factory", shop.factory);
                context.registerBean(PlatformTransactionManager.class, () -> shop.transactions);
            },
            Application.class,
            Till.class);

    private final Till till = instance.bean(Till.class);

    /** Hibernate's copy of a bill refers to the customer, so that stays as long as the copy does. */
    private final List<WeakReference<Object>> customers = new ArrayList<>();

    @BeforeEach
    void createBills() {
        shop.reset();
        shop.elsewhere.execute(
                "insert into Bill (id, paid, customer_id) select x, 0, 1 from system_range(3, " + BILLS + ")");
        cacheQueryPlan();
    }

    /** Hibernate's cached plan of a query keeps the first entity that it was run with. In a snapshot, the comparison has another query. */
    private void cacheQueryPlan() {
        shop.as(Caller.TRANSACTION, () -> {
            Bill bill = shop.bill(2);
            till.pay(() -> bill.paid++);
        });
    }

    @ParameterizedTest
    @EnumSource
    void anOldEntityLeavesTheHeapWithItsRequest(Caller caller) {
        shop.as(caller, () -> {
            Bill bill = load(1);
            till.pay(() -> bill.paid++);
        });
        assertThat(shop.number("select paid from Bill where id = 1")).isOne();
        awaitAtMostInHeap(0);
    }

    @Test
    void soDoesOneThatTwoLeasesHaveMarkedInASnapshot() {
        readsSnapshots = true;
        cacheQueryPlan();
        shop.as(
                Caller.TRANSACTION,
                () -> till.pay(() -> {
                    Bill bill = load(1);
                    till.ship(() -> bill.state = "done");
                }));
        assertThat(billsDone()).isOne();
        awaitAtMostInHeap(0);
    }

    @Test
    void aBatchUnderOneLeaseKeepsNoRowThatItHasCleared() {
        shop.as(Caller.TRANSACTION, () -> {
            shop.bill(1);
            till.pay(() -> {
                finishAndClearEach(2, 50);
                inNewTransaction(() -> finishAndClearEach(51, 100));
                awaitAtMostInHeap(0);
            });
        });
        assertThat(billsDone()).isEqualTo(99);
    }

    @Test
    void aBatchWithALeaseForEachRowKeepsNoRowThatItHasCleared() {
        shop.as(Caller.TRANSACTION, () -> {
            LongStream.rangeClosed(1, 50).forEach(id -> {
                Bill bill = load(id);
                till.book(id, () -> beginElsewhereAndFinish(bill));
                flushAndClear();
            });
            awaitAtMostInHeap(0); // the transaction still holds all leases
        });
        assertThat(billsDone()).isEqualTo(50);
    }

    @Test
    void ownWritesToAnyNumberOfOldEntitiesAreNoChange() {
        shop.as(Caller.TRANSACTION, () -> {
            List<Bill> bills =
                    LongStream.rangeClosed(1, BILLS).mapToObj(shop::bill).toList();
            till.pay(() -> {
                System.gc();
                inNewTransaction(() -> bills.forEach(bill -> shop.bill(bill.id).state = "begun"));
                System.gc();
                bills.forEach(bill -> bill.state = "done");
            });
        });
        assertThat(billsDone()).isEqualTo(BILLS);
    }

    @Test
    void aSnapshotKeepsALimitedNumberOfRowsAndOnlyUntilItsTransactionEnds() {
        readsSnapshots = true;
        shop.as(
                Caller.TRANSACTION,
                () -> till.pay(() -> {
                    inNewTransaction(() -> finishAndClearEach(1, BILLS));
                    awaitAtMostInHeap(REMEMBERED);
                }));
        assertThat(billsDone()).isEqualTo(BILLS);
        awaitAtMostInHeap(0);
    }

    @Test
    void inASnapshotAnOwnWriteIsNoChangeEvenAfterALongBatch() {
        readsSnapshots = true;
        shop.as(
                Caller.TRANSACTION,
                () -> till.pay(() -> {
                    finishAndClearEach(2, BILLS);
                    beginElsewhereAndFinish(shop.bill(1));
                }));
        assertThat(billsDone()).isEqualTo(BILLS);
    }

    @Test
    void inASnapshotAnOwnWriteBeyondTheLimitIsRefused() {
        readsSnapshots = true;
        assertThatThrownBy(() -> shop.as(
                        Caller.TRANSACTION,
                        () -> till.pay(() -> {
                            inNewTransaction(() -> finishAndClearEach(2, REMEMBERED + 1));
                            beginElsewhereAndFinish(shop.bill(1));
                        })))
                .isInstanceOf(OptimisticLockingFailureException.class);
    }

    private Bill load(long id) {
        Bill bill = shop.bill(id);
        customers.add(new WeakReference<>(bill.customer));
        return bill;
    }

    private void finishAndClearEach(long first, long last) {
        for (long id = first; id <= last; id++) {
            load(id).state = "done";
            flushAndClear();
        }
    }

    private void flushAndClear() {
        shop.entities.flush();
        shop.entities.clear();
    }

    private void beginElsewhereAndFinish(Bill bill) {
        inNewTransaction(() -> load(bill.id).state = "begun");
        bill.state = "done";
    }

    private void inNewTransaction(Runnable work) {
        TransactionTemplate inner = new TransactionTemplate(shop.transactions);
        inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        inner.executeWithoutResult(status -> work.run());
    }

    private long billsDone() {
        return shop.number("select count(*) from Bill where state = 'done'");
    }

    private void awaitAtMostInHeap(int count) {
        assertThat(customers).hasSizeGreaterThan(count);
        await().untilAsserted(() -> {
            System.gc();
            // a weak map drops its dead entries only when it is used. This is another thread, and so another request
            shop.as(Caller.TRANSACTION, () -> {
                shop.bill(1);
                till.book(0, () -> {});
            });
            assertThat(customers.stream()
                            .filter(customer -> !customer.refersTo(null))
                            .count())
                    .as("the rows that stay in the heap")
                    .isLessThanOrEqualTo(count);
        });
    }

    /** With {@link #readsSnapshots}, H2 claims to be MariaDB at {@code REPEATABLE READ}. */
    private DataSource posing(DataSource h2) {
        return new DelegatingDataSource(h2) {
            @Override
            public Connection getConnection() throws SQLException {
                Connection real = super.getConnection();
                if (!readsSnapshots) {
                    return real;
                }
                DatabaseMetaData mariaDb = answering(
                        DatabaseMetaData.class, real.getMetaData(), Map.of("getDatabaseProductName", "MariaDB"));
                return answering(
                        Connection.class,
                        real,
                        Map.of(
                                "getMetaData",
                                mariaDb,
                                "getTransactionIsolation",
                                Connection.TRANSACTION_REPEATABLE_READ));
            }
        };
    }

    private static <T> T answering(Class<T> type, T real, Map<String, Object> answers) {
        ProxyFactory proxy = new ProxyFactory(type, (MethodInterceptor) call -> {
            Object answer = answers.get(call.getMethod().getName());
            return answer == null ? call.proceed() : answer;
        });
        proxy.setTarget(real);
        return type.cast(proxy.getProxy());
    }
}
