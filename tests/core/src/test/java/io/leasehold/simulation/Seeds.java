package io.leasehold.simulation;

import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Plays the worlds of many seeds, two at a time, and adds up what happened in them. */
final class Seeds {

    private static final int THREADS = 2;

    /** Describes each seed that has failed. */
    final SortedMap<Long, String> failed = new TreeMap<>();

    final Map<String, Long> counts = new TreeMap<>();
    private OptionalLong found = OptionalLong.empty();

    private Seeds() {}

    /** Plays all seeds. */
    static Seeds play(long first, long count, List<ClientCode> code) {
        return play(first, count, seed -> World.of(seed, code).play());
    }

    static Seeds play(long first, long count, LongFunction<World> play) {
        return playUntil(first, count, play, world -> false);
    }

    /**
     * Looks among the seeds from 1 to {@code last} for one that shows a mistake. A change of the code or the scenarios may have spoilt the {@code likely}
     * one; then all others are tried.
     */
    static OptionalLong search(long likely, long last, LongFunction<World> play, Predicate<World> showsIt) {
        OptionalLong found = playUntil(Math.min(likely, last), 1, play, showsIt).found;
        return found.isPresent() ? found : playUntil(1, last, play, showsIt).found;
    }

    private static Seeds playUntil(long first, long count, LongFunction<World> play, Predicate<World> isLast) {
        Seeds seeds = new Seeds();
        AtomicLong next = new AtomicLong(first);
        Runnable player = () -> {
            for (long seed = next.getAndIncrement(); seed < first + count; seed = next.getAndIncrement()) {
                World world = play.apply(seed);
                if (seeds.add(seed, world, isLast.test(world))) {
                    return;
                }
            }
        };
        ExecutorService pool = Executors.newFixedThreadPool(THREADS);
        try {
            CompletableFuture.allOf(Stream.generate(() -> CompletableFuture.runAsync(player, pool))
                            .limit(THREADS)
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
        } finally {
            pool.shutdown();
        }
        return seeds;
    }

    private synchronized boolean add(long seed, World world, boolean isLast) {
        world.counts.forEach((what, count) -> counts.merge(what, count, Long::sum));
        counts.merge("requests", world.server.requests, Long::sum);
        if (!world.failures.isEmpty()) {
            failed.put(seed, world.failures + " in " + world.scenario);
        }
        if (isLast && seed < found.orElse(Long.MAX_VALUE)) {
            found = OptionalLong.of(seed);
        }
        return found.isPresent();
    }
}
