package io.leasehold.raft;

import io.leasehold.LeaseClock;
import io.leasehold.ProviderSettings;
import io.leasehold.recordstore.RecordStore;
import java.time.Duration;

/** Gives the tests of members the store under a provider. */
public final class Stores {

    private Stores() {}

    public static RecordStore open(String uri, LeaseClock clock) {
        return new RaftRecordStore(
                RaftProviderFactory.group(ProviderSettings.parse(uri), clock), Duration.ofSeconds(2), () -> {});
    }
}
