package io.leasehold.client;

import io.leasehold.HolderId;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Names the holder of the leases whose spec names none. Thread-safe. */
final class ClientName implements Supplier<HolderId> {

    private final boolean isRandom;
    private volatile HolderId name;

    ClientName(@Nullable HolderId chosen) {
        this.isRandom = chosen == null;
        this.name = chosen == null ? HolderId.random() : chosen;
    }

    @Override
    public HolderId get() {
        return name;
    }

    /** Gives a copy of a snapshot a name of its own, unless the application has chosen one. */
    void renew() {
        if (isRandom) {
            name = HolderId.random();
        }
    }
}
