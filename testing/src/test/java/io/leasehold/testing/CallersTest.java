package io.leasehold.testing;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@link Callers} knows recipes by their names. If you move or rename one of these classes, change its list too. */
class CallersTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "LeaderElection",
                "SingleWriter",
                "Partitions",
                "internal.RepeatingTask",
                "internal.election.BlockedStart",
                "internal.election.Candidate",
                "internal.election.Candidate$Leadership",
                "internal.partitions.Assignments",
                "internal.partitions.Balancer",
                "internal.partitions.Workers"
            })
    void electionsAndPartitionsOutlastATest(String name) throws ClassNotFoundException {
        assertThat(isLasting(name)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "LeaseGroup",
                "internal.Waits",
                "internal.locks.OwnerPoll",
                "internal.membership.Seats",
                "internal.permits.PermitCall"
            })
    void otherRecipesBelongToTheirCaller(String name) throws ClassNotFoundException {
        assertThat(isLasting(name)).isFalse();
    }

    private static boolean isLasting(String name) throws ClassNotFoundException {
        return Callers.isLasting(Class.forName("io.leasehold.recipe." + name).getName());
    }
}
