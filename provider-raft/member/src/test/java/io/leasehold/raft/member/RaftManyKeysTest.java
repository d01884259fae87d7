package io.leasehold.raft.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.leasehold.raft.RaftMember;
import io.leasehold.raft.protocol.Answer;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.Put;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a member with many keys needs: memory, the time of a snapshot and of a restart, and how long a write waits meanwhile. */
@Tag("slow")
@Tag("capacity")
class RaftManyKeysTest {

    private static final int KEYS = Integer.getInteger("leasehold.keys", 10_000_000);
    private static final Duration PATIENCE = Duration.ofMinutes(10);
    private static final ByteString RECORD = ByteString.copyFrom(new byte[200]);

    private final List<RaftMember> members = Ports.members(1);
    private final AtomicReference<Throwable> failure = new AtomicReference<>();

    @TempDir
    private Path directory;

    private RaftLeaseNode start() throws Exception {
        RaftLeaseNode node = RaftLeaseNode.start(RaftNodeConfig.of(Map.of(
                "id", "n1",
                "peers", members.get(0).toString(),
                "directory", directory.resolve("n1").toString(),
                "snapshot-every", "1000000000",
                "snapshot-interval", "24h")));
        node.awaitReady(PATIENCE);
        return node;
    }

    @Test
    void aSnapshotHoldsNobodyUp() throws Exception {
        try (RaftLeaseNode node = start()) {
            long start = System.nanoTime();
            fill(node);
            say("%,d keys with records of %d bytes, written in %d s", KEYS, RECORD.size(), secondsSince(start));
            say("longest write without a snapshot: %d ms", longestWriteWhile(node, () -> Thread.sleep(20_000)));
            long snapshot = System.nanoTime();
            long longest = longestWriteWhile(node, () -> node.group().snapshot(PATIENCE));
            say(
                    "longest write while a snapshot is written: %d ms; the snapshot took %d s",
                    longest, secondsSince(snapshot));
            say("heap: %,d bytes a key", usedHeap() / KEYS); // last, as the collection takes longer than an election
        }
        long start = System.nanoTime();
        try (RaftLeaseNode node = start()) {
            say("ready after a restart: %d s", secondsSince(start));
            assertThat(node.status()).contains("\"keys\":" + (KEYS + 1));
        }
    }

    private static void say(String form, Object... values) {
        System.out.println(String.format(form, values));
    }

    private static long secondsSince(long start) {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start);
    }

    private static long usedHeap() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    private void fill(RaftLeaseNode node) throws InterruptedException {
        int most = 10_000;
        Semaphore underWay = new Semaphore(most);
        for (int i = 0; i < KEYS; i++) {
            underWay.acquire();
            node.consensus().submit(put("orders/customer-" + i, 0)).whenComplete((answer, reason) -> {
                if (reason != null) {
                    failure.compareAndSet(null, reason);
                }
                underWay.release();
            });
        }
        underWay.acquire(most);
        assertThat(failure.get()).isNull();
    }

    private static Command put(String key, long expected) {
        return Command.newBuilder()
                .setPut(Put.newBuilder()
                        .setKey(key)
                        .setExpected(expected)
                        .setRecord(RECORD)
                        .setTtlMs(3_600_000))
                .build();
    }

    private interface Work {
        void run() throws Exception;
    }

    /** One client writes one key again and again. Returns milliseconds. */
    private long longestWriteWhile(RaftLeaseNode node, Work work) throws Exception {
        AtomicBoolean done = new AtomicBoolean();
        long[] longest = new long[1];
        CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
            long version = 0;
            while (!done.get()) {
                long start = System.nanoTime();
                Answer answer = node.consensus().submit(put("pulse", version)).join();
                longest[0] = Math.max(longest[0], System.nanoTime() - start);
                version = answer.getStoredCount() == 0
                        ? answer.getVersion()
                        : answer.getStored(0).getVersion();
            }
        });
        work.run();
        done.set(true);
        writer.join();
        return TimeUnit.NANOSECONDS.toMillis(longest[0]);
    }
}
