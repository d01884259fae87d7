package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** A likely seed makes a search shorter, and never changes whether it succeeds. */
class SeedsTest {

    private static final long LAST = 20;

    private final List<Long> played = new CopyOnWriteArrayList<>();

    private OptionalLong search(long likely, long failing) {
        return Seeds.search(likely, LAST, seed -> play(seed, failing), world -> !world.failures.isEmpty());
    }

    private World play(long seed, long failing) {
        played.add(seed);
        World world = World.of(new Scenario());
        if (seed == failing) {
            world.fail(Check.ERROR, "on purpose");
        }
        return world;
    }

    @Test
    void aLikelySeedThatFailsEndsTheSearch() {
        assertThat(search(7, 7)).hasValue(7);
        assertThat(played).containsExactly(7L);
    }

    @Test
    void theOtherSeedsFollowALikelyOneThatPasses() {
        assertThat(search(7, 3)).hasValue(3);
        assertThat(search(7, LAST)).hasValue(LAST);
    }

    @Test
    void noSeedBeyondTheLastCounts() {
        assertThat(search(LAST + 1, LAST + 1)).isEmpty();
    }
}
