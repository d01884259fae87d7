package io.leasehold.shedlock;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testing.TestLeases;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LeaseholdLockProviderTest {

    private final TestLeases leases = TestLeases.open();
    private final LeaseholdLockProvider one = new LeaseholdLockProvider(leases.client());
    private final LeaseholdLockProvider two = new LeaseholdLockProvider(leases.another("two"));

    @AfterEach
    void close() {
        leases.close();
    }

    private static LockConfiguration lock(Duration atLeast) {
        return new LockConfiguration(Instant.now(), "report", Duration.ofMinutes(10), atLeast);
    }

    @Test
    void oneInstanceHasTheLockForAsLongAsTheJobRuns() {
        SimpleLock lock = one.lock(lock(Duration.ZERO)).orElseThrow();
        leases.advance(Duration.ofHours(1)); // longer than lockAtMostFor
        assertThat(two.lock(lock(Duration.ZERO))).isEmpty();
        lock.unlock();
        assertThat(two.lock(lock(Duration.ZERO))).isPresent();
    }

    @Test
    void aShortJobKeepsTheLockForLockAtLeastFor() {
        one.lock(lock(Duration.ofMinutes(1))).orElseThrow().unlock();
        assertThat(two.lock(lock(Duration.ZERO))).isEmpty();
        leases.advance(Duration.ofMinutes(1).plusSeconds(1));
        assertThat(two.lock(lock(Duration.ZERO))).isPresent();
    }

    @Test
    void theJobKnowsItsLease() {
        List<String> current = new ArrayList<>();
        LeaseholdLockProvider provider = new LeaseholdLockProvider(leases.client(), lease -> {
            current.add(lease.key());
            return current::clear;
        });
        SimpleLock lock = provider.lock(lock(Duration.ZERO)).orElseThrow();
        SimpleLock extended = lock.extend(Duration.ofMinutes(10), Duration.ZERO).orElseThrow();
        assertThat(current).containsExactly("report");
        extended.unlock();
        assertThat(current).isEmpty();
    }

    @Test
    void aLockThatWasLostCannotBeExtended() {
        SimpleLock lock = one.lock(lock(Duration.ZERO)).orElseThrow();
        Optional<SimpleLock> extended = lock.extend(Duration.ofMinutes(10), Duration.ZERO);
        assertThat(extended).isPresent();
        leases.takeOver("report");
        assertThat(extended.get().extend(Duration.ofMinutes(10), Duration.ZERO)).isEmpty();
    }

    @Test
    void anExtensionKeepsItsLockAtLeastFor() {
        SimpleLock lock = one.lock(lock(Duration.ZERO)).orElseThrow();
        lock.extend(Duration.ofMinutes(1), Duration.ofMinutes(1)).orElseThrow().unlock();
        assertThat(two.lock(lock(Duration.ZERO))).isEmpty();
        leases.advance(Duration.ofSeconds(61));
        assertThat(two.lock(lock(Duration.ZERO))).isPresent();
    }

    @Test
    void onRequestALockEndsAfterLockAtMostForUnlessItIsExtended() {
        SimpleLock lock = one.withLockAtMostFor().lock(lock(Duration.ZERO)).orElseThrow();
        leases.advance(Duration.ofMinutes(9));
        SimpleLock extended = lock.extend(Duration.ofMinutes(10), Duration.ZERO).orElseThrow();
        leases.advance(Duration.ofMinutes(9));
        assertThat(two.lock(lock(Duration.ZERO))).isEmpty();
        leases.advance(Duration.ofSeconds(64));
        assertThat(two.lock(lock(Duration.ZERO))).isPresent();
        assertThat(extended.extend(Duration.ofMinutes(10), Duration.ZERO)).isEmpty();
    }

    @Test
    void aJobWhoseExtensionHasFailedStillLeavesItsLease() {
        List<String> current = new ArrayList<>();
        SimpleLock lock = new LeaseholdLockProvider(leases.client(), lease -> {
                    current.add(lease.key());
                    return current::clear;
                })
                .lock(lock(Duration.ZERO))
                .orElseThrow();
        leases.takeOver("report");
        assertThat(lock.extend(Duration.ofMinutes(10), Duration.ZERO)).isEmpty();
        assertThat(current).as("its writes are still fenced").containsExactly("report");
        lock.unlock();
        assertThat(current).isEmpty();
    }
}
