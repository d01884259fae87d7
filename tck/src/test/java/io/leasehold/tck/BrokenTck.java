package io.leasehold.tck;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.fencing.FencingGate;
import io.leasehold.history.HistoryChecker;
import io.leasehold.spi.WriteLeaseProvider;
import java.time.Duration;

/** Runs the kit on what is broken; started by {@link BrokenProvidersTest} only. */
class BrokenTck extends LeaseProviderTck {

    /** What is tried now, and who checks its histories. */
    record Trial(Broken subject, HistoryChecker history) {}

    /** The engine of the tests makes an object of this class for each test, so it is told here. */
    static volatile Trial trial = new Trial(new Broken() {}, HistoryChecker.standard());

    @Override
    protected LeaseProviderFixture newFixture() {
        return trial.subject().fixture();
    }

    @Override
    Kit.Parts parts() {
        return parts(trial);
    }

    static Kit.Parts parts(Trial now) {
        return new Kit.Parts() {
            @Override
            HistoryChecker history() {
                return now.history();
            }

            @Override
            Duration usualTtl() {
                return Duration.ofSeconds(3);
            }

            @Override
            Duration backgroundTimeout() {
                return Duration.ofSeconds(2);
            }

            @Override
            WriteLeaseProvider provider(WriteLeaseProvider real, LeaseClock clock) {
                return now.subject().port(real, clock);
            }

            @Override
            LeaseClock clock(ClientClock real) {
                return now.subject().clock(real);
            }

            @Override
            LeaseClient engine(LeaseClient real) {
                return now.subject().engine(real);
            }

            @Override
            FencingGate gate() {
                return now.subject().gate(super.gate());
            }
        };
    }
}
