package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.LeaseSet;
import io.leasehold.recipe.Permits;
import io.leasehold.recipe.ReadWriteLeases;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A JVM ends while its client only waits, and no hook of the application closes that client. */
class StoppedWaiterTest {

    private static final Duration LONG = Duration.ofSeconds(60);

    /** The promised second, and room for a busy machine. */
    private static final Duration MAX_TIME_OF_HOOK = Duration.ofSeconds(5);

    private static final LeaseSpec SPEC = LeaseSpec.of("orders");

    private final InMemoryRecordStore.Table table = new InMemoryRecordStore.Table();
    private final LeaseClient other = open("other", () -> {});
    private volatile Runnable beforeWrite = () -> {};
    private final LeaseClient stopped = open("stopped", () -> beforeWrite.run());
    private final CompletableFuture<Void> answers = new CompletableFuture<>();

    enum Way {
        BLOCKING,
        ASYNC,
        PERMIT,
        ASYNC_PERMIT,
        WRITER,
        SET;

        AutoCloseable hold(LeaseClient client) throws Exception {
            return switch (this) {
                case BLOCKING, ASYNC, SET -> client.acquire(SPEC);
                case PERMIT, ASYNC_PERMIT -> Permits.of(client, SPEC, 1).acquire(LONG);
                case WRITER -> ReadWriteLeases.of(client, SPEC).acquireRead();
            };
        }

        AutoCloseable waitIn(LeaseClient client) throws Exception {
            return switch (this) {
                case BLOCKING, PERMIT -> hold(client);
                case ASYNC -> client.acquireAsync(SPEC, LONG).get();
                case ASYNC_PERMIT ->
                    Permits.of(client, SPEC, 1).acquireAsync(LONG).get();
                case WRITER -> ReadWriteLeases.of(client, SPEC).acquireWrite();
                case SET -> LeaseSet.acquire(client, List.of(LeaseSpec.of("invoices"), SPEC), LONG);
            };
        }
    }

    @AfterEach
    void close() {
        answers.complete(null);
        stopped.close();
        other.close();
    }

    @ParameterizedTest
    @EnumSource
    void nothingOfAWaiterIsLeftWhenTheHookEnds(Way way) throws Exception {
        try (AutoCloseable held = way.hold(other)) {
            FutureTask<AutoCloseable> call = new FutureTask<>(() -> way.waitIn(stopped));
            new Thread(call).start();
            await().during(Duration.ofMillis(200)).until(() -> !keysOfStopped().isEmpty());
            slowWritesDown();
            runHook();
            assertThat(keysOfStopped()).isEmpty();
            assertThatThrownBy(call::get).hasRootCauseInstanceOf(IllegalStateException.class);
        }
    }

    @Test
    void aWaiterThatHasJustGivenUpLeavesTooButALeaseStays() throws Exception {
        try (Lease held = other.acquire(SPEC);
                Lease atWork = stopped.acquire("invoices")) {
            CompletableFuture<Lease> call = stopped.acquireAsync(SPEC, LONG);
            await().until(() -> keysOfStopped().contains("orders"));
            slowWritesDown();
            call.cancel(false);
            runHook();
            assertThat(keysOfStopped()).containsExactly("invoices");
            assertThat(atWork.isHeld()).isTrue();
        }
    }

    @Test
    void aSilentStoreDoesNotKeepTheJvm() throws Exception {
        try (Lease held = other.acquire(SPEC)) {
            CompletableFuture<Lease> unused = stopped.acquireAsync(SPEC, LONG);
            await().until(() -> !keysOfStopped().isEmpty());
            beforeWrite = answers::join;
            runHook();
            assertThat(keysOfStopped()).containsExactly("orders");
        }
    }

    @Test
    void aSilentStoreDoesNotKeepAJvmThatExitsFromATimeout() throws Exception {
        try (Lease held = other.acquire(SPEC)) {
            CompletableFuture<Lease> unused = stopped.acquireAsync(SPEC, LONG);
            await().until(() -> !keysOfStopped().isEmpty());
            beforeWrite = answers::join;
            FutureTask<Void> exit = new FutureTask<>(() -> {
                runHook();
                return null;
            });
            // the callback blocks the one thread that all timeouts of futures share, as System.exit would
            CompletableFuture<Void> late = new CompletableFuture<>();
            var unusedToo = late.whenComplete((result, timeout) -> exit.run());
            var unusedAgain = late.orTimeout(1, TimeUnit.MILLISECONDS);
            exit.get();
            assertThat(keysOfStopped()).containsExactly("orders");
        }
    }

    @Test
    void aClientThatHasNeverWaitedSendsNothingAtTheExit() throws Exception {
        try (Bench bench = new Bench();
                LeaseClient client = openInVirtualTime(bench)) {
            bench.provider.cut(Fault.DROP_ANSWER);
            assertThatThrownBy(() -> client.tryAcquire(SPEC)).isInstanceOf(LeaseOutcomeUnknownException.class);
            int releases = bench.provider.requests(Verb.RELEASE);
            runHook(client);
            assertThat(bench.provider.requests(Verb.RELEASE)).isEqualTo(releases);

            bench.provider.heal();
            bench.advance(Duration.ofSeconds(1));
            assertThat(bench.provider.requests(Verb.RELEASE))
                    .as("the release was still owed")
                    .isGreaterThan(releases);
        }
    }

    @Test
    void aCallerThatComesAfterTheHookTakesNoPlace() throws Exception {
        try (Bench bench = new Bench();
                LeaseClient client = openInVirtualTime(bench)) {
            bench.acquire(SPEC.key());
            runHook(client);
            int acquires = bench.provider.requests(Verb.ACQUIRE);
            assertThatThrownBy(client.acquireAsync(SPEC, LONG)::join).hasCauseInstanceOf(IllegalStateException.class);
            assertThat(bench.provider.requests(Verb.ACQUIRE)).isEqualTo(acquires);
        }
    }

    /** Unlike the bench's own client, it has a hook. */
    private static LeaseClient openInVirtualTime(Bench bench) {
        return LeaseClient.builder()
                .provider(bench.provider)
                .clock(bench.clock)
                .requestExecutor(Runnable::run)
                .callbackExecutor(Runnable::run)
                .open();
    }

    private void slowWritesDown() {
        beforeWrite = () -> new CompletableFuture<Void>()
                .completeOnTimeout(null, 50, TimeUnit.MILLISECONDS)
                .join();
    }

    private void runHook() throws Exception {
        runHook(stopped);
    }

    private static void runHook(LeaseClient client) throws Exception {
        Thread hook = (Thread) field(((Optional<?>) field(client, "shutdownHook")).orElseThrow(), "thread");
        assertThat(Runtime.getRuntime().removeShutdownHook(hook)).isTrue();
        hook.start();
        hook.join(MAX_TIME_OF_HOOK.toMillis());
        assertThat(hook.isAlive()).as("the hook still runs").isFalse();
    }

    private static Object field(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }

    private List<String> keysOfStopped() throws InterruptedException {
        return other.admin().list("", LONG).stream()
                .filter(record -> (record.namesLease()
                                && record.holder().orElseThrow().text().equals("stopped"))
                        || !record.queue().isEmpty())
                .map(LeaseRecord::key)
                .toList();
    }

    private LeaseClient open(String holder, Runnable beforeEachWrite) {
        RecordStore store = new InMemoryRecordStore(table, LeaseClock.system());
        RecordStore observed = (RecordStore) Proxy.newProxyInstance(
                RecordStore.class.getClassLoader(), new Class<?>[] {RecordStore.class}, (proxy, method, arguments) -> {
                    if (method.getReturnType() == RecordStore.Written.class) {
                        beforeEachWrite.run();
                    }
                    return method.invoke(store, arguments);
                });
        return LeaseClient.builder()
                .holder(new HolderId(holder))
                .provider(context -> RecordStoreProvider.over(observed, context).build())
                .open();
    }
}
