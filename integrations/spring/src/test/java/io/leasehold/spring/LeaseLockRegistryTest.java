package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseClient;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LeaseLockRegistryTest {

    @Test
    void aKeyIsLockedOnOneInstanceAndManyKeysShareFewLeases() throws Exception {
        String uri = "local:" + UUID.randomUUID();
        try (LeaseClient one = LeaseClient.open(uri);
                LeaseClient two = LeaseClient.open(uri)) {
            LeaseLockRegistry here = new LeaseLockRegistry(one, "messages/", 4);
            LeaseLockRegistry there = new LeaseLockRegistry(two, "messages/", 4);
            Lock lock = here.obtain("order 7");
            lock.lock();
            assertThat(CompletableFuture.supplyAsync(
                                    () -> there.obtain("order 7").tryLock())
                            .join())
                    .isFalse();
            lock.unlock();
            for (int i = 0; i < 100; i++) {
                Lock each = here.obtain("message " + i);
                each.lock();
                each.unlock();
            }
            assertThat(one.admin().list("messages/", Duration.ofSeconds(5))).hasSizeLessThanOrEqualTo(4);
        }
        assertThatThrownBy(() -> new LeaseLockRegistry(LeaseClient.open(uri), "k", 0))
                .hasMessageContaining("0");
    }

    @Test
    void withALeaseForEachKeyOnlyTheSameKeyIsBlocked() {
        String uri = "local:" + UUID.randomUUID();
        try (LeaseClient one = LeaseClient.open(uri);
                LeaseClient two = LeaseClient.open(uri)) {
            LeaseLockRegistry here = new LeaseLockRegistry(one, "messages/");
            LeaseLockRegistry there = new LeaseLockRegistry(two, "messages/");
            for (String key : List.of("leader", "two\nlines", "x".repeat(999))) {
                here.obtain(key).lock();
                assertThat(here.obtain(key).tryLock())
                        .as("the same thread again")
                        .isTrue();
                here.obtain(key).unlock();
                assertThat(there.obtain(key).tryLock()).isFalse();
                assertThat(IntStream.range(0, 300).mapToObj(there::obtain)).allSatisfy(lock -> {
                    assertThat(lock.tryLock()).isTrue();
                    lock.unlock();
                });
                here.obtain(key).unlock();
                assertThatThrownBy(() -> here.obtain(key).unlock()).isInstanceOf(IllegalMonitorStateException.class);
            }
            assertThat(one.held()).isEmpty();
        }
    }

    @Test
    void locksGoOnAfterTheLowestTermWasRaised() throws Exception {
        try (LeaseClient restored = LeaseClient.open("local:" + UUID.randomUUID())) {
            restored.admin().raiseLowestTerm(2, Duration.ofSeconds(30), damage -> {});
            for (LeaseLockRegistry locks :
                    List.of(new LeaseLockRegistry(restored, "own/"), new LeaseLockRegistry(restored, "shared/", 4))) {
                Lock lock = locks.obtain("one");
                assertThat(lock.tryLock()).isTrue();
                assertThat(restored.held())
                        .extracting(lease -> lease.token().term())
                        .containsExactly(2L);
                lock.unlock();
            }
        }
    }
}
