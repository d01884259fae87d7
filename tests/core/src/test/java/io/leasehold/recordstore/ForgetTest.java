package io.leasehold.recordstore;

import static io.leasehold.recordstore.Bench.KEY;
import static io.leasehold.recordstore.Bench.TIMEOUT;
import static io.leasehold.recordstore.Bench.TTL;
import static io.leasehold.recordstore.Bench.granted;
import static io.leasehold.recordstore.Bench.onKey;
import static io.leasehold.recordstore.Bench.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Capability;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.Forgotten;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderTraits;
import io.leasehold.recordstore.TestStore.Fault;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult.StillHeld;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Records that are deleted, and what a key costs that may have had one. */
class ForgetTest {

    private static final Duration IDLE = Duration.ofDays(30);

    private final Bench bench = new Bench();
    private final RecordStoreProvider user = process();
    private final RecordStoreProvider operator = process();

    private RecordStoreProvider process() {
        return bench.builder()
                .traits(ProviderTraits.of(Duration.ofMillis(1), Capability.FORGETS_KEYS))
                .build();
    }

    private Forgotten forget() throws InterruptedException {
        return bench.admin(operator).forget("", IDLE, Duration.ofMinutes(1));
    }

    /** Uses the key a few times, and returns the last token's generation. */
    private long use(int times) throws InterruptedException {
        long generation = 0;
        for (int i = 0; i < times; i++) {
            LeaseGuard guard = bench.grant(user, "user");
            generation = guard.token().generation();
            bench.release(user, guard.leaseId());
        }
        return generation;
    }

    @Test
    void r3_7_aKeyThatWasForgottenBeginsAboveItsLastToken() throws Exception {
        long last = 0;
        for (int life = 1; life <= 3; life++) {
            long first = use(1);
            assertThat(first).isGreaterThan(last);
            last = use(2 * life);
            bench.clock.advance(IDLE.plus(TTL));
            assertThat(forget()).isEqualTo(new Forgotten(1, Duration.ZERO));
            assertThat(bench.record()).isEmpty();
        }
        assertThat(use(1)).isGreaterThan(last);
    }

    @Test
    void onlyTheFirstGrantOfAKeyCostsMore() throws Exception {
        use(1);
        assertThat(bench.store.callsSinceLast()).isEqualTo("2 reads, 3 writes"); // the third write is the release
        use(1);
        assertThat(bench.store.callsSinceLast()).isEqualTo("0 reads, 2 writes");
    }

    @Test
    void aKeyThatWasUsedLatelyStays() throws Exception {
        use(1);
        bench.clock.advance(IDLE.minusSeconds(1));
        assertThat(forget().keys()).isZero();
        assertThat(bench.record()).isPresent();
    }

    @Test
    void aLeaseIsOverWhenItWasSeenUnchangedForItsTtl() throws Exception {
        LeaseGuard guard = bench.grant(user, "user");
        bench.clock.stepWall(IDLE.plus(TTL)); // only the wall clock says that the lease is over
        assertThat(forget()).isEqualTo(new Forgotten(0, TTL));
        assertThat(bench.beat(user, guard)).isInstanceOf(StillHeld.class);
        bench.clock.stepWall(IDLE.plus(TTL));
        assertThat(forget()).isEqualTo(new Forgotten(0, TTL));
        bench.clock.advance(TTL);
        assertThat(forget().keys()).isEqualTo(1);
    }

    @Test
    void keysWithASuccessorOrARaisedTermStay() throws Exception {
        LeaseGuard guard = bench.grant(user, "user");
        bench.clock.stepWall(IDLE.plus(TTL));
        bench.handOver(user, guard.leaseId(), "successor");
        assertThat(forget().keys()).isZero();
        bench.admin(operator).publishTerm(KEY, 2, TIMEOUT);
        bench.clock.advance(IDLE.plus(TTL));
        assertThat(forget()).isEqualTo(new Forgotten(0, Duration.ZERO));
        assertThat(bench.record().map(LeaseRecord::term)).contains(2L);
    }

    @Test
    void aKeyThatIsUsedWhileItIsForgottenStays() throws Exception {
        use(1);
        bench.clock.advance(IDLE.plus(TTL));
        bench.store.beforeNextDelete = () -> {
            try {
                bench.grant(user, "user");
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        };
        assertThat(forget().keys()).isZero();
        assertThat(bench.record().flatMap(LeaseRecord::leaseId)).isPresent();
    }

    @Test
    void oneClientForgetsAtATime() throws Exception {
        use(1);
        bench.clock.advance(IDLE.plus(TTL));
        AcquireRequest other = onKey(LeaseAdmin.CLEANUP, request("other", 0));
        granted(bench.acquire(user, other));
        assertThat(forget()).isEqualTo(new Forgotten(0, TTL));
        assertThat(bench.record()).isPresent();
    }

    @Test
    void keysAreForgottenInPagesUnderALeaseEach() throws Exception {
        for (int i = 0; i < 2_500; i++) {
            LeaseGuard guard = granted(bench.acquire(user, onKey("job/" + i, request("user", 0))));
            user.release(new ReleaseRequest(guard.key(), guard.leaseId()), TIMEOUT);
        }
        bench.clock.advance(IDLE.plus(TTL));
        bench.store.pages.clear();
        assertThat(forget()).isEqualTo(new Forgotten(2_500, Duration.ZERO));
        assertThat(bench.store.pages).containsExactly(1_000, 1_000, 500);
        assertThat(bench.admin(operator).list("", TIMEOUT))
                .extracting(LeaseRecord::key)
                .containsExactly(LeaseAdmin.CLEANUP);
    }

    @Test
    void anAttemptThatCouldNotCreateTheRecordWasSurelyNotGranted() throws Exception {
        AcquireRequest request = request("user", 0);
        bench.store.nextWrites(Fault.DROP_ANSWER);
        assertThatThrownBy(() -> bench.acquire(user, request)).isInstanceOf(LeaseUnavailableException.class);
        assertThat(bench.admin(operator).list("", TIMEOUT)).isEmpty();
        assertThat(bench.acquire(user, request)).isInstanceOf(AcquireResult.Granted.class);
    }

    @Test
    void recordsThatOnlyPreparedAGrantGoAsWell() throws Exception {
        bench.store.nextWrites(Fault.NONE, Fault.UNAVAILABLE);
        assertThatThrownBy(() -> bench.acquire(user, request("user", 0))).isInstanceOf(LeaseUnavailableException.class);
        assertThat(bench.record()).isPresent();
        bench.clock.advance(IDLE);
        assertThat(forget().keys()).isEqualTo(1);
    }

    @Test
    void whatCannotBeForgottenIsSaid() {
        assertThatThrownBy(() -> bench.admin(bench.a).forget("", IDLE, TIMEOUT))
                .isInstanceOf(UnsupportedOperationException.class)
                .hasMessageContaining("keeps the records of all keys");
        assertThatThrownBy(() -> bench.admin(operator).forget("", IDLE.negated(), TIMEOUT))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("-30 d", "0");
    }
}
