package io.leasehold.spring.internal.call;

import io.leasehold.Lease;
import io.leasehold.internal.shutdown.Abandonable;
import io.leasehold.internal.shutdown.CallbackWait;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spring.Leased;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Tracks the calls of {@link Leased} methods that ask for a lease or have one, so that a shutdown can wait for them. Thread-safe. */
final class RunningCalls {

    private final Set<Call> calls = ConcurrentHashMap.newKeySet();

    final class Call {
        private final CompletableFuture<Void> ended = new CompletableFuture<>();
        private volatile @Nullable Lease lease;
        private volatile @Nullable Thread inMethod;

        /** This thread runs the method until it calls {@link #leaveMethod}. */
        void enterMethod(Lease granted) {
            lease = granted;
            inMethod = Thread.currentThread();
        }

        void leaveMethod() {
            inMethod = null;
        }

        void end() {
            calls.remove(this);
            ended.complete(null);
        }

        private void abandon() {
            Lease granted = lease;
            if (granted != null) {
                Abandonable.abandon(granted);
            }
        }
    }

    Call begin() {
        Call call = new Call();
        calls.add(call);
        return call;
    }

    /** Calls back when all calls that run now have ended, apart from methods that are inside {@code System.exit} or are the caller. Does not block. */
    void afterAll(Runnable callback) {
        Predicate<Call> isCaller = call -> Thread.currentThread().equals(call.inMethod);
        calls.stream().filter(isCaller).forEach(Call::abandon);
        List<Call> running = calls.stream().filter(isCaller.negate()).toList();
        if (running.isEmpty()) {
            callback.run();
            return;
        }
        DaemonThreads.start("leasehold-spring-stop", () -> {
            try {
                await(running);
                callback.run();
            } catch (InterruptedException e) { // Spring ends its wait by itself
                Thread.currentThread().interrupt();
            }
        });
    }

    private static void await(List<Call> running) throws InterruptedException {
        CompletableFuture<Void> ended =
                CompletableFuture.allOf(running.stream().map(call -> call.ended).toArray(CompletableFuture<?>[]::new));
        if (!CallbackWait.await(ended, () -> awaitedThreads(running))) {
            running.forEach(Call::abandon);
        }
    }

    private static Collection<Thread> awaitedThreads(List<Call> running) {
        List<Call> left = running.stream().filter(call -> !call.ended.isDone()).toList();
        List<Thread> threads = left.stream()
                .map(call -> call.inMethod)
                .filter(Objects::nonNull)
                .toList();
        return threads.size() == left.size() ? threads : List.of();
    }
}
