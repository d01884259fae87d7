package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.spring.CurrentLease;
import io.leasehold.spring.Leased;
import io.leasehold.testing.TestLeases;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.jdbc.test.autoconfigure.JdbcTest;
import org.springframework.context.annotation.Configuration;

/** A slice test, as an application has them. */
@JdbcTest(
        properties = {
            "leasehold.fenced-transactions=true",
            "spring.liquibase.enabled=false",
            "spring.flyway.enabled=false"
        })
@AutoConfigureTestLeases
class FirstTestsTest {

    @Autowired
    private TestLeases leases;

    @Autowired
    private Shop shop;

    @Configuration
    static class Shop {
        @Leased(value = "prices", atLeastFor = "9m")
        boolean refreshPrices() {
            return CurrentLease.find().isPresent();
        }

        @Leased(value = "order/#{#id}", waitFor = "30s")
        boolean ship(long id) {
            return true;
        }
    }

    @RepeatedTest(2)
    void eachMethodRunsTheJob() {
        assertThat(shop.refreshPrices()).isTrue();
    }

    @Test
    void theOrderIsBusy() {
        try (Lease other = leases.takeOver("order/7")) {
            assertThatThrownBy(() -> shop.ship(7)).isInstanceOf(LeaseHeldByOtherException.class);
        }
    }
}
