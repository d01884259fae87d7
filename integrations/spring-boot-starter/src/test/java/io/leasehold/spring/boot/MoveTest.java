package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.move.StoreMove;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class MoveTest {

    @Test
    void onePropertyHoldsEachKeyInBothStores() throws InterruptedException {
        try (LeaseClient old = LeaseClient.open("local:spring-move-old");
                LeaseClient next = LeaseClient.open("local:spring-move-new")) {
            StoreMove.between(old, next).begin();
            new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
                    .withPropertyValues(
                            "leasehold.uri=local:spring-move-old", "leasehold.moving-to=local:spring-move-new")
                    .run(context -> {
                        try (Lease lease = context.getBean(LeaseClient.class).acquire("orders")) {
                            assertThat(old.inspect("orders").orElseThrow().token())
                                    .contains(lease.token());
                            assertThat(next.inspect("orders").orElseThrow().leaseId())
                                    .contains(lease.fence().leaseId());
                        }
                    });
        }
    }
}
