package io.leasehold.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseSpec;
import io.leasehold.testing.TestLeases;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LeaseReadWriteLockTest {

    private static final LeaseSpec NAME = LeaseSpec.of("name");

    private final TestLeases leases = TestLeases.open();
    private final LeaseClient client = leases.client();
    private final LeaseClient otherClient = leases.another("other");
    private final LeaseReadWriteLock lock = ReadWriteLeases.of(client, NAME).asLock();
    private final Lock read = lock.readLock();
    private final Lock write = lock.writeLock();
    private final LeaseReadWriteLock other =
            ReadWriteLeases.of(otherClient, NAME).asLock();

    @AfterEach
    void close() {
        leases.close();
    }

    private static boolean isFree(Lock lock) {
        boolean isLocked = lock.tryLock();
        if (isLocked) {
            lock.unlock();
        }
        return isLocked;
    }

    @Test
    void aThreadLocksAgainWhatItHoldsAndAnotherThreadDoesNot() {
        write.lock();
        assertThat(write.tryLock()).isTrue();
        assertThat(lock.writeHoldCount()).isEqualTo(2);
        assertThat(client.held()).map(Lease::fence).containsExactly(lock.fence());
        assertThat(CompletableFuture.supplyAsync(() -> isFree(write) || isFree(read))
                        .join())
                .isFalse();
        write.unlock();
        assertThat(isFree(other.readLock())).isFalse();
        write.unlock();
        assertThat(isFree(other.writeLock())).isTrue();
        assertThatThrownBy(write::unlock).isInstanceOf(IllegalMonitorStateException.class);
        assertThatThrownBy(lock::fence).isInstanceOf(IllegalMonitorStateException.class);
    }

    @Test
    void aReaderReadsAgainAlthoughAWriterWaits() throws Exception {
        assertThat(read.tryLock()).isTrue();
        try (Lease waitingWriter = otherClient.acquire("name/~readwrite/writer-0")) {
            assertThat(isFree(other.readLock())).as("behind %s", waitingWriter).isFalse();
            assertThat(read.tryLock()).isTrue();
            assertThat(lock.readHoldCount()).isEqualTo(2);
        }
    }

    @Test
    void aWriterReadsAndDowngrades() {
        write.lock();
        read.lock();
        assertThat(write.tryLock()).isTrue();
        write.unlock();
        write.unlock();
        assertThat(isFree(other.writeLock())).isFalse();
        assertThat(isFree(other.readLock())).isTrue();
        read.unlock();
        assertThat(isFree(other.writeLock())).isTrue();
    }

    @Test
    void anUpgradeFailsAtOnceAndKeepsNoReaderOut() throws Exception {
        assertThat(read.tryLock()).isTrue();
        assertThat(write.tryLock(1, TimeUnit.HOURS)).isFalse();
        assertThatThrownBy(write::lock)
                .isInstanceOf(IllegalMonitorStateException.class)
                .hasMessageContaining("cannot upgrade");
        assertThat(isFree(other.readLock())).isTrue();
        assertThat(lock.readHoldCount()).isOne();
    }

    @Test
    void theLastUnlockTellsOfALoss() {
        Lock limited = ReadWriteLeases.of(client, NAME.atMostFor(Duration.ofSeconds(1)))
                .asLock()
                .readLock();
        assertThat(limited.tryLock()).isTrue();
        leases.advance(Duration.ofSeconds(2));
        assertThatThrownBy(limited::lock).isInstanceOf(LeaseLostException.class);
        assertThatThrownBy(limited::unlock).isInstanceOf(LeaseLostException.class);
        assertThat(isFree(other.writeLock())).isTrue();
    }
}
