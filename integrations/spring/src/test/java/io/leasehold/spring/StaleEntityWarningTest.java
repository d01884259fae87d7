package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.JpaShop.Bill;
import io.leasehold.spring.JpaShop.Caller;
import io.leasehold.spring.JpaShop.Customer;
import io.leasehold.spring.JpaShop.Invoice;
import jakarta.persistence.LockModeType;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.hibernate.Session;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** One developer tries the application alone, so nothing is lost yet. */
class StaleEntityWarningTest {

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

        @Leased("other")
        public void ship(Runnable work) {
            work.run();
        }
    }

    @BeforeEach
    void start() {
        SHOP.reset();
        instance = Instance.of(
                UUID.randomUUID().toString(),
                context -> context.registerBean(PlatformTransactionManager.class, () -> SHOP.transactions),
                Application.class,
                Till.class);
        till = instance.bean(Till.class);
    }

    private String logOf(Caller caller, Runnable before, Runnable method) {
        return Warnings.during(() -> SHOP.as(caller, () -> {
            before.run();
            till.pay(method);
        }));
    }

    @ParameterizedTest
    @EnumSource
    void eachMethodIsReportedOnceWithTheEntityTheCureAndThePage(Caller caller) {
        assertThat(logOf(caller, () -> {}, () -> SHOP.bill(1).paid++)).isEmpty();
        assertThat(logOf(caller, () -> SHOP.bill(1), () -> SHOP.bill(1).paid++))
                .hasLineCount(1)
                .contains("WARN", "Till.pay has changed " + Bill.class.getName() + ",")
                .contains("open-in-view=false", "@Version", "docs/how-to/lock-an-entity.md");
        assertThat(logOf(caller, () -> SHOP.bill(1), () -> SHOP.bill(1).paid++)).isEmpty();
        assertThat(SHOP.number("select paid from Bill where id = 1")).isEqualTo(3);
        assertThat(Warnings.during(() -> SHOP.as(caller, () -> {
                    Bill bill = SHOP.bill(1);
                    till.ship(() -> bill.state = "shipped");
                })))
                .contains("Till.ship");
    }

    static Stream<Named<Consumer<Bill>>> changes() {
        return Stream.of(
                Named.of("an embeddable", bill -> bill.address.town = "Rye"),
                Named.of("an association", bill -> bill.customer = null),
                Named.of("a field, with a flush", bill -> {
                    bill.paid++;
                    SHOP.entities.flush();
                }),
                Named.of("a field, after a lock that reads nothing", bill -> {
                    SHOP.entities.lock(bill, LockModeType.PESSIMISTIC_WRITE);
                    bill.paid++;
                }));
    }

    @ParameterizedTest
    @MethodSource("changes")
    void otherChangesAreReportedToo(Consumer<Bill> change) {
        assertThat(logOf(Caller.TRANSACTION, () -> SHOP.bill(1), () -> change.accept(SHOP.bill(1))))
                .contains("Till.pay has changed");
    }

    static Stream<Arguments> rightPrograms() {
        Runnable lookUp = () -> SHOP.bill(1);
        Runnable pay = () -> SHOP.bill(1).paid++;
        return Stream.of(
                program("only reads it", lookUp, lookUp),
                program("sets an equal value", lookUp, () -> SHOP.bill(1).state = new StringBuilder("open").toString()),
                program("changes another", () -> SHOP.bill(2), pay),
                program(
                        "has only a reference",
                        () -> SHOP.entities.getReference(Bill.class, 1L),
                        () -> SHOP.entities
                                .createQuery("from Bill where id = 1", Bill.class)
                                .getResultList()),
                program("the caller changed it", pay, () -> SHOP.entities.flush()),
                program(
                        "it has a version",
                        () -> SHOP.entities.find(Invoice.class, 1L),
                        () -> SHOP.entities.find(Invoice.class, 1L).paid++),
                program(
                        "it is read-only",
                        () -> SHOP.entities.unwrap(Session.class).setReadOnly(SHOP.bill(1), true),
                        pay),
                program(
                        "the caller locked it",
                        () -> SHOP.entities.find(Bill.class, 1L, LockModeType.PESSIMISTIC_WRITE),
                        pay),
                program(
                        "the caller made it",
                        () -> {
                            Bill bill = new Bill();
                            bill.id = 3;
                            SHOP.entities.persist(bill);
                        },
                        () -> SHOP.bill(3).paid++),
                program("refreshes it", lookUp, () -> {
                    SHOP.entities.flush();
                    SHOP.entities.refresh(SHOP.bill(1), LockModeType.PESSIMISTIC_WRITE);
                    pay.run();
                }),
                program("clears the context", lookUp, () -> {
                    SHOP.entities.clear();
                    pay.run();
                }));
    }

    private static Arguments program(String name, Runnable before, Runnable method) {
        return Arguments.of(Named.of(name, before), Named.of("the method", method));
    }

    @ParameterizedTest
    @MethodSource("rightPrograms")
    void aRightProgramIsNotReported(Runnable before, Runnable method) {
        assertThat(logOf(Caller.TRANSACTION, before, method)).isEmpty();
    }

    @Test
    void itLoadsNothing() {
        SHOP.as(Caller.OPEN_IN_VIEW, () -> {
            Bill bill = SHOP.bill(1);
            SHOP.statistics().clear();
            assertThat(Warnings.during(
                            () -> till.ship(() -> bill.customer = SHOP.entities.getReference(Customer.class, 2L))))
                    .contains("Till.ship has changed");
            assertThat(SHOP.statistics().getPrepareStatementCount()).isZero();
        });
    }

    @Test
    void aGetterThatThrowsFailsNoCall() {
        SHOP.as(Caller.OPEN_IN_VIEW, () -> {
            Customer customer = SHOP.entities.find(Customer.class, 1L);
            till.ship(() -> customer.isBroken = true);
            till.ship(() -> customer.isBroken = false);
            assertThat(customer.isBroken).isFalse();
        });
    }

    @Test
    void aBatchCostsNoMoreThanItsFirstEntities() {
        SHOP.elsewhere.execute("insert into Customer (id, visits) select x, 0 from system_range(2, 2000)");
        SHOP.as(Caller.OPEN_IN_VIEW, () -> {
            List<Customer> all =
                    SHOP.entities.createQuery("from Customer", Customer.class).getResultList();
            all.forEach(customer -> customer.reads = 0);
            till.ship(() -> {});
            assertThat(all).filteredOn(customer -> customer.reads > 0).hasSize(256);
        });
    }
}
