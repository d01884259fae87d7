package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.LeaseSet;
import io.leasehold.recipe.Permits;
import io.leasehold.recipe.ReadWriteLeases;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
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

    private void slowWritesDown() {
        beforeWrite = () -> new CompletableFuture<Void>()
                .completeOnTimeout(null, 50, TimeUnit.MILLISECONDS)
                .join();
    }

    private void runHook() throws Exception {
        Thread hook = (Thread) field(((Optional<?>) field(stopped, "shutdownHook")).orElseThrow(), "thread");
        assertThat(Runtime.getRuntime().removeShutdownHook(hook)).isTrue();
        hook.start();
        hook.join(LONG.toMillis());
        assertThat(hook.isAlive()).isFalse();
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
