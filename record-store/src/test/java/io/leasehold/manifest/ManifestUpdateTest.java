package io.leasehold.manifest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LeaseId;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.StaleTokenException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ManifestUpdateTest {
    private final Store store = new Store();
    private final FencedManifest manifest = FencedManifest.of(store, Duration.ofMillis(100));
    private final ExecutorService threads = Executors.newCachedThreadPool();

    private static final class Store implements ManifestStore {
        final ManifestStore memory = ManifestStore.inMemory();
        final AtomicBoolean interruptsOnce = new AtomicBoolean();
        final AtomicBoolean dropsNextWrite = new AtomicBoolean();
        final AtomicInteger writes = new AtomicInteger();
        volatile CompletableFuture<Boolean> isAnswered = CompletableFuture.completedFuture(true);

        @Override
        public String location() {
            return "test";
        }

        @Override
        public Optional<Stored> read(Duration timeout) throws Exception {
            return answer(memory.read(timeout));
        }

        @Override
        public Optional<String> replace(String expected, byte[] bytes, Duration timeout) throws Exception {
            if (dropsNextWrite.getAndSet(false)) {
                throw new InterruptedException();
            }
            writes.incrementAndGet();
            return answer(memory.replace(expected, bytes, timeout));
        }

        private <T> T answer(T answer) throws Exception {
            if (interruptsOnce.getAndSet(false)) {
                throw new InterruptedException();
            }
            if (!isAnswered.join()) {
                throw new IOException("lost");
            }
            return answer;
        }
    }

    @AfterEach
    void close() {
        threads.shutdownNow();
        manifest.close();
    }

    private FencedManifest.Writer enter(long generation) throws InterruptedException {
        return manifest.enter(new Fence("db", new FencingToken(1, generation), LeaseId.random()));
    }

    private static byte[] longer(byte[] content) {
        return Arrays.copyOf(content, content.length + 1);
    }

    /** Returns when the caller waits. */
    private Future<Long> queue(FencedManifest.Writer writer, UnaryOperator<byte[]> change) {
        FutureTask<Long> call = new FutureTask<>(() -> writer.update(change));
        Thread unused = startWaiting(call);
        return call;
    }

    private static Thread startWaiting(Runnable call) {
        Thread thread = new Thread(call);
        thread.start();
        await().until(() -> thread.getState() == Thread.State.WAITING);
        return thread;
    }

    @Test
    void threadsLoseNoUpdate() throws Exception {
        FencedManifest.Writer writer = enter(1);
        threads.invokeAll(Collections.<Callable<Long>>nCopies(1_000, () -> writer.update(ManifestUpdateTest::longer)));
        assertThat(manifest.read().content()).hasSize(1_000);
    }

    @Test
    void changesThatArriveTogetherShareAWriteAndFailAlone() throws Exception {
        FencedManifest.Writer writer = enter(1);
        store.isAnswered = new CompletableFuture<>();
        store.writes.set(0);
        Future<Long> first = queue(writer, ManifestUpdateTest::longer);
        Future<Long> second = queue(writer, ManifestUpdateTest::longer);
        Future<Long> broken = queue(writer, content -> {
            content[0] = 9;
            throw new ArithmeticException();
        });
        Future<Long> huge = queue(writer, content -> new byte[FencedManifest.MAX_CONTENT_BYTES + 1]);
        Future<Long> last = queue(writer, ManifestUpdateTest::longer);
        store.isAnswered.complete(true);
        assertThat(last.get()).isEqualTo(second.get()).isGreaterThan(first.get());
        assertThatThrownBy(broken::get).hasCauseInstanceOf(ArithmeticException.class);
        assertThatThrownBy(huge::get).hasCauseInstanceOf(IllegalArgumentException.class);
        assertThat(manifest.read().content()).containsExactly(0, 0, 0);
        assertThat(store.writes).hasValue(2);
    }

    @Test
    void aChangeRunsOnItsCallersThreadAndMayAskTheWriter() throws Exception {
        FencedManifest.Writer writer = enter(1);
        store.isAnswered = new CompletableFuture<>();
        store.writes.set(0);
        Future<Long> first = queue(writer, ManifestUpdateTest::longer);
        List<Future<Long>> others = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            Object order = new Object();
            FutureTask<Long> call = new FutureTask<>(() -> {
                synchronized (order) {
                    return writer.update(content -> {
                        assertThat(Thread.holdsLock(order)).isTrue();
                        assertThat(unchecked(writer::content)).hasSize(1);
                        assertThatThrownBy(() -> writer.commit(content)).isInstanceOf(IllegalStateException.class);
                        assertThatThrownBy(() -> writer.update(same -> same)).isInstanceOf(IllegalStateException.class);
                        return longer(content);
                    });
                }
            });
            Thread unused = startWaiting(call);
            others.add(call);
        }
        store.isAnswered.complete(true);
        for (Future<Long> other : others) {
            assertThat(other.get()).isGreaterThan(first.get());
        }
        assertThat(manifest.read().content()).hasSize(4);
        assertThat(store.writes).hasValue(2);
    }

    private static <T> T unchecked(Callable<T> call) {
        try {
            return call.call();
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void aCallerThatIsInterruptedBeforeItsTurnHoldsNobodyUp() throws Exception {
        FencedManifest.Writer writer = enter(1);
        store.isAnswered = new CompletableFuture<>();
        Future<Long> first = queue(writer, ManifestUpdateTest::longer);
        CountDownLatch isChanging = new CountDownLatch(1);
        CompletableFuture<Void> goOn = new CompletableFuture<>();
        Future<Long> slow = queue(writer, content -> {
            isChanging.countDown();
            goOn.join();
            return longer(content);
        });
        List<FutureTask<Long>> later = List.of(
                new FutureTask<>(() -> writer.update(ManifestUpdateTest::longer)),
                new FutureTask<>(() -> writer.update(ManifestUpdateTest::longer)));
        List<Thread> callers =
                later.stream().map(ManifestUpdateTest::startWaiting).toList();
        store.isAnswered.complete(true);
        isChanging.await();
        callers.forEach(Thread::interrupt);
        await().until(() -> later.stream().anyMatch(Future::isDone)); // the other one may be the one that writes
        goOn.complete(null);

        assertThat(slow.get()).isGreaterThan(first.get());
        int applied = 2;
        for (Future<Long> call : later) {
            try {
                assertThat(call.get()).isEqualTo(slow.get());
                applied++;
            } catch (ExecutionException e) {
                assertThat(e).hasCauseInstanceOf(InterruptedException.class);
            }
        }
        assertThat(manifest.read().content()).hasSizeBetween(applied, 3);
    }

    @Test
    void aCommitThatWouldUndoThatOfAnotherThreadIsRefusedUntilItsThreadReadsAgain() throws Exception {
        FencedManifest.Writer writer = enter(1);
        byte[] outdated = longer(writer.content());
        threads.submit(() -> commitLonger(writer)).get();
        int writes = store.writes.get();
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> writer.commit(outdated))
                    .isInstanceOf(ConcurrentModificationException.class)
                    .hasMessageContainingAll("manifest test", "update(change)");
        }
        assertThat(store.writes).hasValue(writes);
        writer.commit(longer(writer.content()));
        assertThat(manifest.read().content()).hasSize(2);
    }

    @Test
    void aFailedCommitMayBeRepeated() throws Exception {
        FencedManifest.Writer writer = enter(1);
        writer.commit(commitWithoutAnswer(writer));
        assertThat(manifest.read().content()).hasSize(1);
    }

    @Test
    void theRepetitionOfAFailedCommitUndoesNothing() throws Exception {
        FencedManifest.Writer writer = enter(1);
        byte[] outdated = commitWithoutAnswer(writer);
        threads.submit(() -> commitLonger(writer)).get();
        assertThatThrownBy(() -> writer.commit(outdated)).isInstanceOf(ConcurrentModificationException.class);
        assertThat(manifest.read().content()).hasSize(2);
    }

    @Test
    void theRepetitionOfACommitThatWasNeverAppliedUndoesNothing() throws Exception {
        FencedManifest.Writer writer = enter(1);
        byte[] outdated = longer(writer.content());
        store.dropsNextWrite.set(true);
        assertThatThrownBy(() -> writer.commit(outdated)).isInstanceOf(InterruptedException.class);
        threads.submit(() -> commitLonger(writer)).get();
        assertThatThrownBy(() -> writer.commit(outdated)).isInstanceOf(ConcurrentModificationException.class);
    }

    private byte[] commitWithoutAnswer(FencedManifest.Writer writer) throws InterruptedException {
        byte[] next = longer(writer.content());
        store.isAnswered = CompletableFuture.completedFuture(false);
        assertThatThrownBy(() -> writer.commit(next)).isInstanceOf(LeaseOutcomeUnknownException.class);
        store.isAnswered = CompletableFuture.completedFuture(true);
        return next;
    }

    @Test
    void threadsThatKeepTheContentThemselvesMayTakeTurns() throws Exception {
        FencedManifest.Writer writer = enter(1);
        writer.commit(longer(writer.content()));
        threads.submit(() -> commitLonger(writer)).get();
        writer.commit(new byte[3]);
        assertThat(manifest.read().content()).hasSize(3);
    }

    private static Object commitLonger(FencedManifest.Writer writer) throws InterruptedException {
        synchronized (writer) {
            writer.commit(longer(writer.content()));
            return null;
        }
    }

    @Test
    void commitsThatLoseNothingAreNotRefused() throws Exception {
        FencedManifest.Writer writer = enter(1);
        Callable<Object> commit = () -> commitLonger(writer);
        Callable<Object> update = () -> writer.update(ManifestUpdateTest::longer);
        byte[] recovered = writer.content();
        writer.update(ManifestUpdateTest::longer);
        writer.commit(recovered);
        for (Future<Object> call : threads.invokeAll(Stream.of(commit, update)
                .flatMap(call -> Collections.nCopies(200, call).stream())
                .toList())) {
            call.get();
        }
        assertThat(manifest.read().content()).hasSize(400);
    }

    @Test
    void anUnknownOutcomeAppliesNothingTwice() throws Exception {
        FencedManifest.Writer writer = enter(1);
        store.isAnswered = CompletableFuture.completedFuture(false);
        assertThatThrownBy(() -> writer.update(ManifestUpdateTest::longer))
                .isInstanceOf(LeaseOutcomeUnknownException.class);
        assertThatThrownBy(() -> writer.update(ManifestUpdateTest::longer))
                .isInstanceOf(LeaseUnavailableException.class);
        store.isAnswered = CompletableFuture.completedFuture(true);
        writer.update(ManifestUpdateTest::longer);
        assertThat(manifest.read().content()).hasSize(2);
    }

    @Test
    void aReaderWaitsForTheRevisionOfTheNewestWriter() throws Exception {
        FencedManifest.Writer old = enter(1);
        long revision = old.update(ManifestUpdateTest::longer);
        FencedManifest.Writer next = enter(2);
        assertThatThrownBy(() -> old.update(ManifestUpdateTest::longer)).isInstanceOf(StaleTokenException.class);
        Future<Optional<FencedManifest.Snapshot>> reader =
                threads.submit(() -> manifest.awaitRevision(revision + 1, Duration.ofMinutes(1)));
        assertThat(manifest.awaitRevision(revision + 1, Duration.ofMillis(50))).isEmpty();
        assertThat(next.update(ManifestUpdateTest::longer))
                .isEqualTo(reader.get().orElseThrow().revision());
    }

    @Test
    void aWriteThatIsInterruptedIsFinishedOnce() throws Exception {
        FencedManifest.Writer writer = enter(1);
        store.interruptsOnce.set(true);
        writer.update(ManifestUpdateTest::longer);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(manifest.read().content()).hasSize(1);
    }
}
