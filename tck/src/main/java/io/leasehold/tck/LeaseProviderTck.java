package io.leasehold.tck;

import io.leasehold.tck.internal.plan.StoreFirst;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * The kit: the rules of the contract as tests. A provider is proved by a subclass that says how to make its fixture:
 *
 * <pre>{@code
 * class MyProviderTest extends LeaseProviderTck {
 *     protected LeaseProviderFixture newFixture() {
 *         return new MyFixture();
 *     }
 * }
 * }</pre>
 *
 * <p>If the provider is built over a store, the rules for stores run first. If the store breaks one, no rule of leases is tried, because
 * its failure would only mislead.
 *
 * <p>Each test gets a fixture of its own. After each test the kit checks the recorded history of all clients, and that no thread and
 * no timer is left. The report is written to {@code target/tck}, as text and as JSON. The JUnit configuration parameter or system
 * property {@code leasehold.tck.directory} names another directory.
 *
 * <p>All tests have the JUnit tag {@code tck}. The tag {@code tck-short} selects a short run: the rules for stores, and
 * tests of leases that wait for few ttls.
 *
 * <p>The tests run one at a time. {@link ParallelLeaseProviderTck} runs them in parallel, which takes a fraction of the time.
 */
@ExtendWith(TckExtension.class)
@TestMethodOrder(StoreFirst.class)
@Tag("tck")
public abstract class LeaseProviderTck
        implements StoreRules,
                StoreRaceRules,
                StoreFaultRules,
                CoreRules,
                FencingRules,
                LifeRules,
                RaceRules,
                ProgressRules,
                FaultRules,
                AvailabilityRules,
                OverloadRules,
                LeakRules,
                BadInputRules,
                CapabilityRules,
                LockServiceRules,
                CallRules,
                FeatureRules,
                RecipeRules {

    /** What the tests work with; a new one for each test. */
    Kit kit;

    /** Set if other tests may run beside this one: makes its fixtures. */
    @Nullable
    Supplier<LeaseProviderFixture> parallelFixtures;

    /** For subclasses. */
    protected LeaseProviderTck() {}

    /** Makes the fixture of one test, with a new back end or with keys of its own on a shared one. It is closed after the test. */
    protected abstract LeaseProviderFixture newFixture();

    @BeforeEach
    final void openKit() {
        kit = parallelFixtures == null ? new Kit(newFixture(), parts()) : Kit.inParallel(parallelFixtures, parts());
    }

    @AfterEach
    final void closeKit() {
        kit.close();
    }

    /** The kit's own tests replace some parts by broken ones. */
    Kit.Parts parts() {
        return new Kit.Parts();
    }
}
