package io.leasehold.tck.internal.harness;

import io.leasehold.Capability;
import io.leasehold.tck.ChosenMessage;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.LeaseProviderFixture;
import java.time.Duration;
import java.util.Random;

/**
 * Gives the internal packages what they need of the running test. Its only implementation is {@code Kit}, which is private to the package
 * of the rules.
 */
public interface RuleContext {

    LeaseProviderFixture fixture();

    /** Opens the provider's store as another process would. Ends the test if the provider has no store. */
    KitStore store();

    /** Returns a key that no other test, run or application uses. */
    String key(String name);

    boolean declares(Capability capability);

    /** Returns the source of all random choices of the test. */
    Random random();

    /** Lets the test's time pass, which may be virtual. */
    void pass(Duration duration);

    /** Switches the test to real time. It must not have opened a client yet. */
    void useRealTime();

    /** Returns how long work in the background may take, such as a notification. */
    Duration backgroundTimeout();

    /** Ends the proxy's connections without an error. The proxy has no public method for this. */
    void closeOpenConnections(FaultProxy proxy);

    /** Returns whether the message has reached the proxy. Unlike {@link ChosenMessage#await}, this ignores an interrupt. */
    boolean hasArrived(ChosenMessage message);
}
