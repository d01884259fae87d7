package io.leasehold.tck;

import io.leasehold.tck.internal.plan.Lane;
import io.leasehold.tck.internal.plan.Lanes;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * The TCK with tests that run in parallel. On a real server most tests wait for leases to expire, and they can wait together. The tests
 * and their assertions are those of {@link LeaseProviderTck}.
 *
 * <p>Extend this class if the fixtures of different tests share nothing but the server: each has keys and a {@linkplain
 * LeaseProviderFixture#proxy() proxy} of its own, and closing one does not disturb the others. {@link #newFixture()} is called by several
 * threads at once, and a test with many random runs calls it more than once.
 *
 * <p>The JUnit configuration parameter {@code junit.jupiter.execution.parallel.enabled} must be {@code true}. Otherwise the tests run one
 * at a time. No other test class may run in the same JVM meanwhile, because the TCK counts the JVM's threads.
 *
 * <p>A test runs alone if it pauses or restarts the server, if it measures the whole JVM, or if the subclass has added it. Another test
 * begins only while the processors have time to spare, so a busy machine makes the run longer and does not make leases expire.
 */
@TestMethodOrder(Lane.Order.class)
public abstract class ParallelLeaseProviderTck extends LeaseProviderTck {

    /** For subclasses. */
    protected ParallelLeaseProviderTck() {}

    /**
     * {@return how many tests may run at once; 16 unless overridden} Lower it if the server limits its connections: most tests open two
     * or three clients, and a few open ten.
     */
    protected int maxParallelTests() {
        return 16;
    }

    /**
     * {@return what makes a fixture with a new server that no other test uses; empty unless overridden} With it, the tests that pause or
     * restart their server run beside the others. Offer it if the server starts with little work for the processors.
     */
    protected Optional<Supplier<LeaseProviderFixture>> dedicatedFixtures() {
        return Optional.empty();
    }

    /**
     * {@return whether the tests of a rule must run alone with these fixtures; false unless overridden} For example, fixtures that share
     * one proxy answer true for the rules that slow it down: 6.4, 10.4 and 10.8.
     *
     * @param rule an id such as {@code 10.8} or {@code S3}
     */
    protected boolean mustRunAlone(String rule) {
        return false;
    }

    /** The TCK's own tests replace the measure of the load. */
    Lanes newLanes() {
        return new Lanes(maxParallelTests());
    }
}
