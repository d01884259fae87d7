package io.leasehold.simulation;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Plays the worlds of many seeds, two at a time, and adds up what happened in them. */
final class Seeds {

    private static final int THREADS = 2;

    /** Describes each seed that has failed. */
    final SortedMap<Long, String> failed = new TreeMap<>();

    final Map<Check, Integer> failuresByCheck = new EnumMap<>(Check.class);
    final Map<String, Long> counts = new TreeMap<>();
    private boolean isStopped;

    private Seeds() {}

    /** Plays all seeds. */
    static Seeds play(long first, long count, List<ClientCode> code) {
        return playUntil(first, count, code, world -> false);
    }

    static Seeds playUntil(long first, long count, List<ClientCode> code, Predicate<World> isLast) {
        Seeds seeds = new Seeds();
        AtomicLong next = new AtomicLong(first);
        Runnable player = () -> {
            for (long seed = next.getAndIncrement(); seed < first + count; seed = next.getAndIncrement()) {
                World world = World.of(seed, code).play();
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
        world.failures.keySet().forEach(check -> failuresByCheck.merge(check, 1, Integer::sum));
        if (!world.failures.isEmpty()) {
            failed.put(seed, world.failures + " in " + world.scenario);
        }
        isStopped |= isLast;
        return isStopped;
    }
}
