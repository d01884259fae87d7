package io.leasehold.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.NameResolver;
import io.grpc.Status;
import io.leasehold.testing.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class UncachedDnsTest {

    private final ManualClock clock = new ManualClock();
    private final List<Status> failures = new ArrayList<>();

    /** gRPC logs each failure that it is told. */
    private final NameResolver.Listener2 channel = new NameResolver.Listener2() {
        @Override
        public void onResult(NameResolver.ResolutionResult result) {
            throw new AssertionError("the name does not exist");
        }

        @Override
        public void onError(Status error) {
            failures.add(error);
        }
    };

    @Test
    void aNameThatIsGoneIsLookedUpTwiceASecond() {
        NameResolver resolver = new UncachedDns.Renewing(MissingName::new, clock);
        resolver.start(channel);
        for (int i = 0; i < 100; i++) {
            clock.advance(Duration.ofMillis(20));
            resolver.refresh();
        }
        assertThat(failures).as("at the start, and in two seconds").hasSize(5);
    }

    /** Like gRPC's resolver, it caches no failure. */
    private final class MissingName extends NameResolver {
        @Override
        public String getServiceAuthority() {
            return "member.test:9701";
        }

        @Override
        public void start(Listener2 listener) {
            refresh();
        }

        @Override
        public void refresh() {
            channel.onError(Status.UNAVAILABLE);
        }

        @Override
        public void shutdown() {}
    }
}
