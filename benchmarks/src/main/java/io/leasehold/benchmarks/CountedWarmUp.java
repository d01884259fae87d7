package io.leasehold.benchmarks;

import io.leasehold.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Lets each library take a number of locks, and then goes on until the JIT compiler is idle. A JVM compiles a method after a number of calls, so equal
 * times would leave the slower library colder.
 *
 * @param locks for each library; its set-ups take turns and share them
 * @param limit ends the warm-up early
 */
record CountedWarmUp(int locks, Duration limit) {

    static final String COMPLETE = "complete";

    /** Uses a contender for a moment, and returns how many locks it has taken. */
    interface Pass {
        long run(Contender contender) throws Exception;
    }

    /** Returns {@link #COMPLETE}, or says how far it came. Each set-up has one pass, however short the limit is. */
    String run(JitCompiler compiler, List<Contender> contenders, Pass pass) throws Exception {
        long end = compiler.nanoTime().getAsLong() + limit.toNanos();
        Map<String, Library> byName = new LinkedHashMap<>();
        for (Contender contender : contenders) {
            Library library = byName.computeIfAbsent(contender.library(), any -> new Library());
            library.setUps.add(contender);
            library.runNext(pass);
        }
        Collection<Library> libraries = byName.values();
        String stopped = "stopped at its limit of " + Durations.text(limit);
        for (Library next = coldest(libraries); next.taken < locks; next = coldest(libraries)) {
            if (compiler.nanoTime().getAsLong() - end >= 0) {
                return String.format(Locale.ROOT, "%s, after %,d of %,d locks", stopped, next.taken, locks);
            }
            next.runNext(pass);
        }
        Duration left = Duration.ofNanos(end - compiler.nanoTime().getAsLong());
        if (compiler.repeatUntilIdle(left, step -> coldest(libraries).runNext(pass))) {
            return COMPLETE;
        }
        return String.format(
                Locale.ROOT, "%s, after %,d locks, before the compiler was idle", stopped, coldest(libraries).taken);
    }

    private static Library coldest(Collection<Library> libraries) {
        return Collections.min(libraries, Comparator.comparingLong(library -> library.taken));
    }

    private static final class Library {
        private final List<Contender> setUps = new ArrayList<>();
        private int passes;
        private long taken;

        void runNext(Pass pass) throws Exception {
            taken += pass.run(setUps.get(passes++ % setUps.size()));
        }
    }
}
