package io.leasehold.tck.internal.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import org.junit.jupiter.api.Test;

class ForgettingStoreTest {

    @Test
    void aLeaseOutlivesTheForgettingOfOtherKeys() throws InterruptedException {
        try (ForgettingStore store = new ForgettingStore();
                Lease held = store.client().acquire("order/held")) {
            store.use("order/free");

            store.forget("order/");

            assertThat(store.client().inspect("order/free")).isEmpty();
            assertThat(held.isHeld()).isTrue();
        }
    }
}
