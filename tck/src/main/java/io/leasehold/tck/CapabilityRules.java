package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.leasehold.Capability;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.ProviderTraits;
import io.leasehold.UnsafeBackendException;
import io.leasehold.tck.internal.plan.Lane;
import io.leasehold.tck.internal.plan.OnLockServices;

/** Group 14: what a provider declares. */
interface CapabilityRules {

    /** Before the first request, the provider states its capabilities and its bounds. */
    @LeaseRule(id = "14.1")
    @OnLockServices
    default void r14_1_traitsAreStatedBeforeUse(Kit kit, KitClient client, KitClient other) {
        ProviderTraits traits = client.provider().traits();
        assertThat(traits.smallestTtl()).as("the smallest ttl").isPositive();
        assertThat(traits.largestTtl())
                .as("the largest ttl")
                .isBetween(traits.smallestTtl(), ProviderTraits.LARGEST_TTL);
        assertThat(kit.ttl()).as("the fixture's ttl").isBetween(traits.smallestTtl(), traits.largestTtl());
        assertThat(kit.wakeUpBound()).as("the wake-up bound must be stated").isPositive();
        assertThat(kit.takeoverBound()).as("the takeover bound must be stated").isPositive();
        assertThat(traits.requestsPerTtlWaiting())
                .as("the budget of a waiter must be stated")
                .isPositive();
        assertThat(traits.withdrawn().keySet())
                .as("a capability cannot be both kept and withdrawn")
                .noneMatch(traits.capabilities()::contains);
        assertThat(traits.withdrawn().values())
                .as("the reason of each capability that is withdrawn")
                .allSatisfy(reason -> assertThat(reason).isNotBlank());
        assertEquals(traits, other.provider().traits(), "the traits of a second provider on the same back end");
    }

    /** A client that requires a capability is opened only if the provider declares it. */
    @LeaseRule(id = "14.1")
    @OnLockServices
    default void r14_1_whatIsNotDeclaredCanBeDemandedInVain(Kit kit, KitClient client) {
        for (Capability capability : Capability.values()) {
            if (kit.declares(capability)) {
                clientThatRequires(client, capability).open().close();
            } else {
                requireRefusal(client, capability);
            }
        }
    }

    private static LeaseClient.Builder clientThatRequires(KitClient client, Capability capability) {
        return LeaseClient.builder()
                .provider(client.provider())
                .clock(client.clock())
                .keepLeasesAtShutdown()
                .require(capability);
    }

    /** Fails if a client can be opened although the provider lacks the capability that it requires. */
    static void requireRefusal(KitClient client, Capability missing) {
        String story = "a client that requires " + missing;
        BadInputRules.requireError(
                UnsafeBackendException.class,
                () -> clientThatRequires(client, missing).open(),
                story,
                missing.name());
    }

    /** If the live back end no longer gives a declared capability, the provider withdraws it, with a reason and an event. */
    @LeaseRule(id = "14.2")
    @Lane.WholeServer
    default void r14_2_aCapabilityNotGivenIsWithdrawn(Kit kit, KitClient client) {
        Capability taken = kit.fixture().weakenBackend();
        assertThat(kit.client("at-start").provider().traits().withdrawn())
                .as("what a provider withdraws that is opened on a back end without %s", taken)
                .containsKey(taken);
        kit.await(
                "the withdrawal of " + taken + " by a provider that was open",
                kit.timeout(),
                () -> client.provider().traits().withdrawn().containsKey(taken));
        assertThat(client.provider().traits().capabilities()).as("what is kept").doesNotContain(taken);
        assertThat(client.provider().traits().withdrawn().get(taken))
                .as("the reason")
                .isNotBlank();
        kit.await(
                "events about " + taken,
                kit.timeout(),
                () -> client.events(LeaseEvent.CapabilityWithdrawn.class).stream()
                        .anyMatch(event -> event.capability() == taken));
    }
}
