package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseLostException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** An interrupt from outside reaches the caller, as the thread's flag or as an exception. */
class InterruptsTest {

    private final Instance instance = Instance.of(UUID.randomUUID().toString(), Jobs.class);
    private final Jobs jobs = instance.bean(Jobs.class);
    private final LeaseClient client = instance.bean(LeaseClient.class);

    static class Jobs {
        @Leased(value = "k", waitFor = "1m")
        void plain() {}

        @Leased(value = "k", waitFor = "1m", ttl = "1s", interrupt = false)
        Object declaring(Callable<?> work) throws Exception {
            return work.call();
        }
    }

    @AfterEach
    void close() {
        instance.close();
    }

    @Test
    void theFlagStaysUnlessTheMethodMayThrowTheException() throws Exception {
        Lease taken = client.acquire("k");
        Thread.currentThread().interrupt();
        assertThatThrownBy(jobs::plain)
                .isInstanceOf(IllegalStateException.class)
                .hasCauseInstanceOf(InterruptedException.class);
        assertThat(Thread.currentThread().isInterrupted()).isTrue();

        assertThatThrownBy(() -> jobs.declaring(() -> 1)).isInstanceOf(InterruptedException.class);
        assertThat(Thread.interrupted()).isFalse();
        taken.close();
    }

    @Test
    void aLostLeaseDoesNotHideIt() {
        assertThatThrownBy(() -> jobs.declaring(() -> {
                    client.admin().revoke("k", new RevokeOrder("ann", "test", Urgency.NOW), Duration.ofSeconds(5));
                    CurrentLease.find()
                            .orElseThrow()
                            .ended()
                            .toCompletableFuture()
                            .join();
                    throw new InterruptedException();
                }))
                .isInstanceOf(LeaseLostException.class);
        assertThat(Thread.interrupted()).isTrue();
    }
}
