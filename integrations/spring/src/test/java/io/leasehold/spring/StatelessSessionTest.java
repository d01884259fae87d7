package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.JpaShop.Invoice;
import java.util.UUID;
import org.hibernate.SessionFactory;
import org.hibernate.StatelessSession;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.hibernate.SharedSessionCreator;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionTemplate;

/** A caller reads through the stateless session that Spring injects, and then calls a leased method. */
@NullMarked
class StatelessSessionTest {

    @AutoClose
    private static final JpaShop SHOP = new JpaShop();

    @AutoClose
    private final Instance instance = Instance.of(
            UUID.randomUUID().toString(),
            context -> context.getBeanFactory().registerSingleton("factory", SHOP.factory),
            Mailer.class);

    static class Mailer {
        @Leased("invoice/#{#id}")
        public String send(long id) {
            return "sent under " + CurrentLease.fence().key();
        }
    }

    @ParameterizedTest
    @CsvSource({"JPA, REQUIRED", "JPA, SUPPORTS", "JPA, NOT_SUPPORTED", "JDBC, REQUIRED"})
    void theMethodRunsUnderItsLease(String manager, Propagation propagation) {
        SHOP.reset();
        StatelessSession session =
                SharedSessionCreator.createSharedStatelessSession(SHOP.factory.unwrap(SessionFactory.class));
        TransactionTemplate transactions = new TransactionTemplate(
                manager.equals("JPA")
                        ? SHOP.transactions
                        : new JdbcTransactionManager(SHOP.transactions.getDataSource()));
        transactions.setPropagationBehavior(propagation.value());

        String answer = transactions.execute(_ -> instance.bean(Mailer.class).send(session.get(Invoice.class, 1L).id));

        assertThat(answer).isEqualTo("sent under invoice/1");
    }
}
