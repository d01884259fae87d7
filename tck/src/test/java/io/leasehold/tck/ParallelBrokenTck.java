package io.leasehold.tck;

import io.leasehold.tck.internal.plan.Lanes;

/** As {@link BrokenTck}, in parallel however busy the machine is. */
class ParallelBrokenTck extends ParallelLeaseProviderTck {

    @Override
    protected LeaseProviderFixture newFixture() {
        return BrokenTck.trial.subject().fixture();
    }

    @Override
    Kit.Parts parts() {
        return BrokenTck.parts(BrokenTck.trial);
    }

    @Override
    Lanes newLanes() {
        return new Lanes(maxParallelTests(), () -> 0);
    }
}
