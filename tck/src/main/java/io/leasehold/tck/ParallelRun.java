package io.leasehold.tck;

import io.leasehold.tck.internal.harness.OpenResources;
import io.leasehold.tck.internal.plan.Lane;
import io.leasehold.tck.internal.plan.Lanes;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * The run of one {@link ParallelLeaseProviderTck}. Tests that overlap cannot tell whose a thread is, so this counts the threads for them,
 * whenever the last of them has ended. Thread-safe.
 */
final class ParallelRun {

    /** JUnit's configuration parameter. */
    static final String ENABLED = "junit.jupiter.execution.parallel.enabled";

    /** Fixtures that share one proxy say so by letting rule 10.8 run alone. They need not name these rules too. */
    private static final Set<String> DISTURB_THE_PROXY =
            Set.of("S18", "S19", "S20", "S21", "1.5", "8.5", "9.6", "10.16");

    private final Lanes lanes;
    private final TckReport report;
    private final Set<String> entered = ConcurrentHashMap.newKeySet();
    private final List<String> leaks = new ArrayList<>();
    private @Nullable Overlap overlap;

    /** Tests that have run since the JVM was last without one. */
    private static final class Overlap {
        private final OpenResources before = OpenResources.now();
        private final List<String> tests = new ArrayList<>();
        private final Set<String> sharedThreads = new HashSet<>();
        private Duration timeout = Duration.ZERO;
        private boolean hasUsedStores;
    }

    ParallelRun(Lanes lanes, TckReport report) {
        this.lanes = lanes;
        this.report = report;
    }

    /** Blocks until the test may begin, and tells it whether it has company. */
    void begin(ExtensionContext context, ParallelLeaseProviderTck tck) throws InterruptedException {
        Method test = context.getRequiredTestMethod();
        Lane lane = laneOf(test, tck);
        lanes.enter(new Lanes.Ticket(lane, test.isAnnotationPresent(Lane.Early.class), context.getUniqueId()));
        entered.add(context.getUniqueId());
        if (lane.width() > 1) {
            join(test.getName());
            tck.parallelFixtures = test.isAnnotationPresent(Lane.WholeServer.class)
                    ? tck.dedicatedFixtures().orElseThrow()
                    : tck::newFixture;
        }
    }

    static Lane laneOf(Method test, ParallelLeaseProviderTck tck) {
        LeaseRule rule = test.getAnnotation(LeaseRule.class);
        boolean isAddedBySubclass = !test.getDeclaringClass().isAssignableFrom(LeaseProviderTck.class);
        if (rule == null || isAddedBySubclass) {
            return Lane.ALONE;
        }
        boolean isAlone = test.isAnnotationPresent(Lane.WholeJvm.class)
                || (test.isAnnotationPresent(Lane.WholeServer.class)
                        && tck.dedicatedFixtures().isEmpty())
                || tck.mustRunAlone(rule.id())
                || (DISTURB_THE_PROXY.contains(rule.id()) && tck.mustRunAlone("10.8"));
        if (rule.side() == LeaseRule.Side.STORE) {
            return isAlone ? Lane.STORE_ALONE : Lane.STORE;
        }
        if (isAlone) {
            return Lane.ALONE;
        }
        return test.isAnnotationPresent(Lane.Busy.class) ? Lane.BUSY : Lane.WAITING;
    }

    private synchronized void join(String test) {
        if (overlap == null) {
            overlap = new Overlap();
        }
        overlap.tests.add(test);
    }

    /** Notes what the count of threads must know of a kit that was closed. */
    synchronized void closed(Kit kit) {
        if (overlap != null) {
            overlap.sharedThreads.addAll(kit.fixture().sharedThreads());
            overlap.timeout = kit.parts().backgroundTimeout();
            overlap.hasUsedStores |= kit.hasUsedStores();
        }
    }

    /** Lets the next tests begin. Does nothing for a test that never began. */
    void end(ExtensionContext context) {
        if (entered.remove(context.getUniqueId())) {
            lanes.leave(this::checkThreads);
        }
    }

    private synchronized void checkThreads() {
        Overlap ended = overlap;
        overlap = null;
        if (ended == null || ended.hasUsedStores) { // rule S12 alone says what a store leaves behind
            return;
        }
        List<String> left = ended.before.threadsLeft(ended.timeout, List.copyOf(ended.sharedThreads));
        if (!left.isEmpty()) {
            String leak = ("threads are left after everything was closed: %s. To find the test, run with -D%s=false."
                            + " It is one of %s")
                    .formatted(left, ENABLED, ended.tests);
            leaks.add(leak);
            report.violated("12.1", "tests that ran in parallel", leak);
        }
    }

    /** Fails if tests that ran in parallel have left threads. */
    synchronized void requireNoLeak() {
        if (!leaks.isEmpty()) {
            throw new Kit.Violation("12.1", String.join("\n", leaks));
        }
    }
}
