package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.core.task.support.TaskExecutorAdapter;
import org.springframework.scheduling.concurrent.ConcurrentTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;

class PriorityExecutorTest {

    static class Jobs {
        @Leased("k")
        void run(Runnable work) {
            work.run();
        }
    }

    record Ranked(int rank, Runnable work) implements Runnable, Comparable<Ranked> {
        @Override
        public void run() {
            work.run();
        }

        @Override
        public int compareTo(Ranked other) {
            return Integer.compare(rank, other.rank);
        }
    }

    @SuppressWarnings("serial")
    private static Executor executor(String kind, ThreadPoolExecutor pool) {
        return switch (kind) {
            case "concurrent" -> new ConcurrentTaskExecutor(pool);
            case "adapter" -> new TaskExecutorAdapter(pool);
            default ->
                new ThreadPoolTaskExecutor() {
                    @Override
                    protected BlockingQueue<Runnable> createQueue(int capacity) {
                        return pool.getQueue();
                    }
                };
        };
    }

    @ParameterizedTest
    @CsvSource({"pool, false", "pool, true", "concurrent, false", "adapter, true"})
    void tasksKeepTheirPriorityAndOneWarningSaysHowToFenceThem(String kind, boolean hasComparator) {
        Comparator<Runnable> order = hasComparator ? Comparator.comparing(Ranked.class::cast) : null;
        ThreadPoolExecutor pool =
                new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new PriorityBlockingQueue<>(4, order));
        Executor executor = executor(kind, pool);
        List<String> ran = new CopyOnWriteArrayList<>();

        String log = Warnings.during(() -> {
            try (Instance instance = Instance.of(
                    UUID.randomUUID().toString(),
                    context -> context.registerBean("urgent", Executor.class, () -> executor),
                    Jobs.class)) {
                CompletableFuture<Void> queued = new CompletableFuture<>();
                executor.execute(new Ranked(0, queued::join));
                executor.execute(new Ranked(2, () -> ran.add("2")));
                instance.bean(Jobs.class).run(() -> {
                    executor.execute(new Ranked(3, () -> ran.add("3")));
                    executor.execute(new Ranked(1, CurrentLease.propagate(() -> {
                        ran.add(CurrentLease.fence().key());
                    })));
                });
                queued.complete(null);
                await().until(() -> ran.size() == 3);
            } finally {
                pool.shutdown();
            }
        });

        assertThat(ran).containsExactly("k", "2", "3");
        assertThat(log).containsOnlyOnce("leases do not follow tasks into the executor 'urgent'");
    }
}
