package io.leasehold;

import org.slf4j.LoggerFactory;

/** What a provider is given by whoever opens it. All methods may be called from any thread. */
public interface ProviderContext {

    /** The only clock a provider may read. */
    LeaseClock clock();

    /** For short tasks without I/O, such as ending a wait. Owned by the caller; the provider does not close it. */
    LeaseScheduler scheduler();

    /**
     * Reports that the live back end does not give what the provider declares, at start or later.
     *
     * @param reason the setting or version that prevents it
     */
    void withdrawn(Capability capability, String reason);

    /** Reports that the live back end gives a withdrawn capability again. The default logs it. */
    default void restored(Capability capability) {
        LoggerFactory.getLogger(ProviderContext.class).info("capability {} is kept again", capability);
    }

    /** {@return a context on the machine's clock; nobody needs to close its scheduler, whose thread ends when it is idle} */
    static ProviderContext system() {
        return of(
                LeaseClock.system(),
                new SystemLeaseClock.ThreadLeaseScheduler("leasehold-provider-timer").endingWhenIdle());
    }

    /** A context that reports withdrawals to nobody but the log. The scheduler is bound to the clock. */
    static ProviderContext of(LeaseClock clock, LeaseScheduler scheduler) {
        return new ProviderContext() {
            @Override
            public LeaseClock clock() {
                return clock;
            }

            @Override
            public LeaseScheduler scheduler() {
                return scheduler;
            }

            @Override
            public void withdrawn(Capability capability, String reason) {
                LoggerFactory.getLogger(ProviderContext.class)
                        .info("capability {} is withdrawn: {}", capability, reason);
            }
        };
    }
}
