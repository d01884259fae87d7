package io.leasehold.spring.boot;

import io.leasehold.spring.boot.Bank.Account;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.concurrent.CompletableFuture;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.support.TransactionTemplate;

/** An application of {@link AotTest} that changes an entity which it has read before the lease. */
@Configuration(proxyBeanMethods = false)
@AutoConfigurationPackage
@Import(Bank.Jobs.class)
@ImportAutoConfiguration({
    LeaseholdAutoConfiguration.class,
    DataSourceAutoConfiguration.class,
    HibernateJpaAutoConfiguration.class,
    TransactionAutoConfiguration.class
})
public class AotJpaApplication {
    public static void main(String[] arguments) {
        try (ConfigurableApplicationContext context = SpringApplication.run(
                AotJpaApplication.class, "--spring.datasource.url=jdbc:h2:mem:bank", "--leasehold.strict=true")) {
            EntityManager entities =
                    SharedEntityManagerCreator.createSharedEntityManager(context.getBean(EntityManagerFactory.class));
            TransactionTemplate transactions = context.getBean(TransactionTemplate.class);
            transactions.executeWithoutResult(status -> entities.persist(new Account()));
            Bank.Jobs jobs = context.getBean(Bank.Jobs.class);
            Runnable deposit =
                    () -> transactions.executeWithoutResult(status -> entities.find(Account.class, 0).balance++);
            try {
                transactions.executeWithoutResult(status -> {
                    Account early = entities.find(Account.class, 0);
                    CompletableFuture.runAsync(() -> jobs.under("account", deposit))
                            .join();
                    jobs.under("account", () -> early.balance += 10);
                });
            } catch (OptimisticLockingFailureException e) {
                System.out.println(e.getMessage());
            }
            System.out.println("balance: " + entities.find(Account.class, 0).balance);
        }
    }
}
