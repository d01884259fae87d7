package io.leasehold.client;

import io.leasehold.LeaseRecord;
import io.leasehold.LossReason;
import io.leasehold.client.ValidityClock.ValidityWindow;
import java.util.Optional;

/** Says whether a lease is held until the end of its window, or has ended for good. */
sealed interface LeasePhase permits ValidityWindow, LeasePhase.Ended {

    record Ended(LossReason reason, ValidityWindow lastWindow, long atNanos, Optional<LeaseRecord> observed)
            implements LeasePhase {}
}
