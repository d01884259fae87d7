package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.shedlock.LeaseholdLockProvider;
import io.leasehold.spring.Leased;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** An application goes on unchanged after an operator has raised the lowest term. */
class RecoveryTest {

    private final String uri = "local:" + UUID.randomUUID();
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
            .withPropertyValues("leasehold.uri=" + uri)
            .withBean(Jobs.class);

    static class Jobs {
        @Leased("report")
        long report(Lease lease) {
            return lease.token().term();
        }

        @Leased(value = "exports", permits = 2)
        long export(Lease lease) {
            return lease.token().term();
        }

        @Leased(value = "order/#{#id}", shortLived = true)
        long order(long id, Lease lease) {
            return lease.token().term();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void methodsAndShedLockUseTheNewTerm(boolean isRestarted) throws Exception {
        try (LeaseClient operator = LeaseClient.open(uri)) {
            application.run(context -> {
                requireTerm(context, 1);
                operator.admin().raiseLowestTerm(2, Duration.ofSeconds(30), damage -> {});
                if (!isRestarted) {
                    requireTerm(context, 2);
                }
            });
            application.run(context -> requireTerm(context, 2));
        }
    }

    private static void requireTerm(ApplicationContext context, long term) throws InterruptedException {
        LeaseClient client = context.getBean(LeaseClient.class);
        new LeaseholdLockProvider(client)
                .lock(new LockConfiguration(Instant.now(), "mail", Duration.ofMinutes(1), Duration.ZERO))
                .orElseThrow()
                .unlock();
        assertThat(client.inspect("mail").orElseThrow().grantedTerm()).isEqualTo(term);
        Jobs jobs = context.getBean(Jobs.class);
        assertThat(new long[] {jobs.report(null), jobs.export(null), jobs.order(term, null)})
                .containsOnly(term);
    }
}
