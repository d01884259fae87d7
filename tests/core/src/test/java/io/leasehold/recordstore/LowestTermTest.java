package io.leasehold.recordstore;

import static io.leasehold.recordstore.Bench.KEY;
import static io.leasehold.recordstore.Bench.TIMEOUT;
import static io.leasehold.recordstore.Bench.TTL;
import static io.leasehold.recordstore.Bench.granted;
import static io.leasehold.recordstore.Bench.onKey;
import static io.leasehold.recordstore.Bench.request;
import static io.leasehold.recordstore.Bench.withTerm;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Capability;
import io.leasehold.FencingToken;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.ProviderTraits;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The term that an operator publishes for the whole store. */
class LowestTermTest {

    private static final Duration IDLE = Duration.ofDays(30);

    private final Bench bench = new Bench();
    private final RecordStoreProvider user = forgetting();
    private final LeaseAdmin admin = bench.admin(forgetting());
    private final List<String> unreadable = new ArrayList<>();

    private RecordStoreProvider forgetting() {
        return bench.builder()
                .traits(ProviderTraits.of(Duration.ofMillis(1), Capability.FORGETS_KEYS))
                .build();
    }

    private long raise(long term) {
        try {
            return admin.raiseLowestTerm(term, TIMEOUT, damage -> unreadable.add(damage.key()));
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private FencingToken use(String key, long term) throws InterruptedException {
        LeaseGuard guard = granted(bench.acquire(user, onKey(key, withTerm(request("user", 0), term))));
        user.release(new ReleaseRequest(key, guard.leaseId()), TIMEOUT);
        return guard.token();
    }

    private long forgetIdleKeys() throws InterruptedException {
        bench.clock.advance(IDLE.plus(TTL));
        return admin.forget("", IDLE, Duration.ofMinutes(1)).keys();
    }

    private String storedCleanup() {
        return new String(bench.store.stored(LeaseAdmin.CLEANUP).orElseThrow().bytes(), UTF_8);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void r4_1_itHoldsForAKeyThatWasNeverUsed(boolean forgetsKeys) throws Exception {
        RecordStoreProvider client = forgetsKeys ? user : bench.a;
        granted(bench.acquire(client, onKey("other", request("user", 0)))); // the client has seen the lowest term 1
        assertThat(raise(3)).isEqualTo(3);

        assertThat(bench.acquire(client, withTerm(request("user", 0), 2))).isEqualTo(new AcquireResult.Fenced(2, 3));
        assertThat(bench.inspect(client)).isEmpty();
        assertThat(granted(bench.acquire(client, withTerm(request("user", 0), 3)))
                        .token()
                        .term())
                .isEqualTo(3);
    }

    @Test
    void r4_1_itHoldsForKeysThatHaveARecord() throws Exception {
        use("free", 1);
        use("higher", 5);
        LeaseGuard held = bench.grant(user, "user");

        raise(3);

        assertThat(bench.beat(user, held)).isEqualTo(new HeartbeatResult.Fenced(1, 3));
        assertThat(admin.list("", TIMEOUT))
                .map(record -> record.key() + " " + record.term())
                .containsExactly("free 3", "higher 5", KEY + " 3");
    }

    @Test
    void r4_1_aFirstGrantThatHasReadTheOldLowestTermComesTooLate() throws Exception {
        // the first write creates the record, and the second is the grant
        bench.store.beforeNextWrite(() -> bench.store.beforeNextWrite(() -> raise(2)));
        assertThat(bench.acquire(user, request("user", 0))).isEqualTo(new AcquireResult.Fenced(1, 2));
    }

    @Test
    void r4_3_itNeverGoesDown() throws Exception {
        raise(4);
        assertThat(raise(2)).isEqualTo(4);
        assertThat(bench.acquire(user, withTerm(request("user", 0), 2))).isEqualTo(new AcquireResult.Fenced(2, 4));
        assertThatThrownBy(() -> raise(0)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void r3_7_keysOfThatTermAreForgottenAndTheirTokensGoOn() throws Exception {
        raise(2);
        FencingToken before = use(KEY, 2);
        use("higher", 3);

        assertThat(forgetIdleKeys()).isOne();

        assertThat(admin.list("", TIMEOUT)).map(LeaseRecord::key).containsExactly("higher", LeaseAdmin.CLEANUP);
        assertThat(bench.acquire(user, request("user", 0))).isEqualTo(new AcquireResult.Fenced(1, 2));
        assertThat(use(KEY, 2)).isGreaterThan(before);
    }

    @Test
    void clientsThatDoNotKnowItAreShutOutOnlyWhenARaisedTermIsForgotten() throws Exception {
        raise(2);
        admin.publishTerm(KEY, 2, TIMEOUT); // as an import does
        assertThat(admin.forget("", IDLE, Duration.ofMinutes(1)).keys()).isZero();
        assertThat(storedCleanup()).contains("\"schema\":1,");

        bench.store.beforeNextDelete = () -> assertThat(storedCleanup()).contains("\"schema\":3,");
        assertThat(forgetIdleKeys()).isOne();
        assertThat(forgetIdleKeys()).isZero();
        assertThat(storedCleanup()).contains("\"schema\":3,");
    }

    @Test
    void r13_4_aDamagedRecordIsNamedAndStopsNoOther() throws Exception {
        use("a", 1);
        bench.store.put("b", "damaged".getBytes(UTF_8));
        use("c", 1);

        raise(2);

        assertThat(unreadable).containsExactly("b");
        assertThat(bench.store.stored("b").orElseThrow().bytes())
                .asString(UTF_8)
                .isEqualTo("damaged");
        assertThat(admin.list("", TIMEOUT, damage -> {})).map(LeaseRecord::term).containsExactly(2L, 2L);
    }
}
