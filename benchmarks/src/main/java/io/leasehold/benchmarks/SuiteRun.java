package io.leasehold.benchmarks;

import io.leasehold.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Collects the figures of a suite, workload by workload. A workload that fails or hangs is noted, and the next one runs. */
final class SuiteRun {

    private static final String FAILED = "failed";
    private static final String UNSTABLE = "still getting faster after the warm-up";
    private static final Duration WORKLOAD = Duration.ofSeconds(170);

    /** A warm-up ends at its own limit, unless it hangs. */
    private static final Duration MAX_WARM_UP = Duration.ofSeconds(200);

    private final Sampler sampler;
    private final boolean isLong;
    private final Map<String, String> warmUps;
    private final Duration perWorkload;
    private final Map<String, String> setting = new TreeMap<>();
    private final List<Figure> figures = new ArrayList<>();
    private long endNanos;
    private boolean isOfFreeKeysOnly;

    SuiteRun(String suite, boolean isQuick, boolean isLong, Duration limit) {
        this(suite, isQuick, isLong, limit, new ConcurrentHashMap<>());
    }

    /**
     * Starts the clock.
     *
     * @param isLong whether the suite also runs what does not fit into the plain run
     * @param limit no workload runs after this time, to which warm-ups do not count
     * @param warmUps how each phase has ended that this JVM has run for this store; the suite adds its own
     */
    SuiteRun(String suite, boolean isQuick, boolean isLong, Duration limit, Map<String, String> warmUps) {
        this.warmUps = warmUps;
        this.sampler = new Sampler(suite, isQuick, work -> note(UNSTABLE, work));
        this.isLong = isLong;
        this.endNanos = System.nanoTime() + limit.toNanos();
        this.perWorkload = Durations.max(WORKLOAD, limit.dividedBy(2));
    }

    Sampler sampler() {
        return sampler;
    }

    boolean isLong() {
        return isLong;
    }

    /** Whether a suite of locks leaves out waiters, recipes and further processes. */
    boolean isOfFreeKeysOnly() {
        return isOfFreeKeysOnly;
    }

    void freeKeysOnly(boolean isOnly) {
        isOfFreeKeysOnly = isOnly;
    }

    WarmUpLimits warmUpLimits() {
        return WarmUpLimits.of(sampler.suite());
    }

    /** Runs a phase of the warm-up, unless an earlier suite of this JVM has. Either way, the setting says how the phase has ended. */
    void warmUp(String phase, Callable<String> warmUp) throws InterruptedException {
        String name = Run.WARM_UP + phase;
        if (!warmUps.containsKey(name)) {
            long start = System.nanoTime();
            measure(name, MAX_WARM_UP.toNanos(), () -> {
                warmUps.put(name, warmUp.call());
                return List.of();
            });
            endNanos += System.nanoTime() - start;
        }
        describe(Map.of(name, warmUps.getOrDefault(name, FAILED), Run.TTL, Durations.text(Rounds.TTL)));
    }

    /** Blocks until the workload has ended or is given up. Processes that it has started end with it. */
    void measure(String name, Callable<List<Figure>> workload) throws InterruptedException {
        measure(name, Math.min(nanosLeft(), perWorkload.toNanos()), workload);
    }

    private void measure(String name, long limit, Callable<List<Figure>> workload) throws InterruptedException {
        long start = System.nanoTime();
        long compiledBefore = JitCompiler.OF_THIS_JVM.busyMillis().getAsLong();
        FutureTask<List<Figure>> task = new FutureTask<>(workload);
        if (limit > 0) {
            Thread thread = new Thread(task, "workload");
            thread.setDaemon(true);
            thread.start();
        }
        try {
            add(task.get(limit, TimeUnit.NANOSECONDS));
            long compiled = JitCompiler.OF_THIS_JVM.busyMillis().getAsLong() - compiledBefore;
            System.out.printf(
                    "  %s: %.0f s, JIT compiler %.1f s%n", name, (System.nanoTime() - start) / 1e9, compiled / 1e3);
        } catch (ExecutionException e) {
            failed(name, e);
        } catch (TimeoutException e) {
            task.cancel(true);
            failed(name + " (out of time)", e);
        }
    }

    private long nanosLeft() {
        return Math.max(0, endNanos - System.nanoTime());
    }

    private synchronized void add(List<Figure> more) {
        figures.addAll(more);
    }

    /** Adds what the figures depend on. */
    synchronized void describe(Map<String, String> more) {
        setting.putAll(more);
    }

    void failed(String what, Throwable cause) {
        System.err.println(sampler.suite() + " failed in: " + what);
        cause.printStackTrace();
        note(FAILED, what);
    }

    private synchronized void note(String kind, String what) {
        setting.merge(kind, what, (before, next) -> before + " / " + next);
    }

    synchronized boolean hasFailed() {
        return setting.containsKey(FAILED);
    }

    synchronized Run result() {
        return new Run(sampler.suite(), new TreeMap<>(setting), List.copyOf(figures));
    }
}
