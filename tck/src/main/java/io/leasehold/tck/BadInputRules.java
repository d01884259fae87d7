package io.leasehold.tck;

import static io.leasehold.tck.LeaseRule.Side.ENGINE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.leasehold.Durations;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.Lease;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.Granted;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.tck.LeaseProviderFixture.Damage;
import io.leasehold.tck.internal.harness.HostileNames;
import io.leasehold.tck.internal.harness.Unchecked;
import io.leasehold.tck.internal.plan.Lane;
import io.leasehold.tck.internal.plan.OnLockServices;
import io.leasehold.tck.internal.plan.ShortRun;
import io.leasehold.testing.FlakyProvider.Verb;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** Tests the rules of group 13: what a client refuses. */
interface BadInputRules {

    /** A key that is null, empty, too long, or has lone surrogates or control characters is refused before any request. */
    @LeaseRule(id = "13.1")
    @OnLockServices
    default void r13_1_badKeysAreRefusedBeforeAnyTraffic(KitClient client) {
        String limit = Integer.toString(LeaseSpec.MAX_KEY_BYTES);
        Map<String, String> bad = new LinkedHashMap<>();
        bad.put("", "empty");
        bad.put("x".repeat(LeaseSpec.MAX_KEY_BYTES + 1), limit);
        bad.put("\u20ac".repeat(LeaseSpec.MAX_KEY_BYTES / 3 + 1), limit);
        bad.put("a\ud83d", "surrogate");
        bad.put("\ude00b", "surrogate");
        bad.put("a\nb", "U+000A");
        bad.put("a\u0000b", "U+0000");
        bad.put("a\u007fb", "U+007F");
        bad.forEach((key, named) -> requireError(
                IllegalArgumentException.class,
                () -> client.leases().tryAcquire(key),
                "an acquire of a bad key",
                named));
        requireError(NullPointerException.class, () -> acquireNull(client), "an acquire of a key that is null", "key");
        assertEquals(0, client.requests(Verb.ACQUIRE), "requests sent for bad keys");
    }

    @SuppressWarnings("NullAway") // an application without null checks can do this
    private static void acquireNull(KitClient client) throws InterruptedException {
        assertThat(client.leases().tryAcquire((String) null)).isEmpty();
    }

    static void requireError(Class<? extends Exception> type, ThrowingCallable call, String story, String... named) {
        assertThatThrownBy(call, "%s: the error names %s", story, List.of(named))
                .isInstanceOf(type)
                .hasMessageContainingAll(named);
    }

    /** More than sixty legal keys that a careless encoding would confuse are held at the same time, each by its own lease. */
    @LeaseRule(id = "13.1")
    @ShortRun
    @Lane.Busy
    default void r13_1_hostileKeysNeverCollide(Kit kit, KitClient client) {
        List<LeaseGuard> guards = new ArrayList<>();
        for (String name : HostileNames.all()) {
            String key = kit.key(name);
            String story = "two keys collide: '" + key + "' was never acquired, but the answer is not a grant";
            LeaseGuard guard = assertInstanceOf(Granted.class, client.tryAcquire(key, kit.longTtl()), story)
                    .guard();
            assertEquals(key, guard.key(), "the key of the grant");
            guards.add(guard);
        }
        assertThat(guards).as("hostile keys").hasSizeGreaterThanOrEqualTo(60);
        for (LeaseGuard guard : guards) {
            assertThat(client.inspect(guard.key()).leaseId())
                    .as("two keys collide: '%s' is not held by the lease it was granted to", guard.key())
                    .contains(guard.leaseId());
        }
        for (int i = 0; i < guards.size(); i += 2) {
            client.release(guards.get(i));
        }
        for (int i = 0; i < guards.size(); i++) {
            String key = guards.get(i).key();
            assertEquals(i % 2 == 0, client.isFree(key), "two keys collide: whether '%s' is free".formatted(key));
        }
        for (int i = 1; i < guards.size(); i += 2) {
            client.release(guards.get(i));
        }
    }

    /** A ttl, period, margin or timeout out of bounds is refused before any request. The error names the value and the limits. */
    @LeaseRule(id = "13.2", side = ENGINE)
    @OnLockServices
    default void r13_2_badDurationsAreRefusedBeforeAnyTraffic(Kit kit, String key, KitClient client) {
        Duration smallest = kit.traits().smallestTtl();
        Duration largest = kit.traits().largestTtl();
        LeaseSpec spec = client.spec(key);
        for (Duration ttl : List.of(
                Duration.ZERO,
                Duration.ofSeconds(-1),
                smallest.minusNanos(1),
                largest.plusNanos(1),
                Duration.ofSeconds(Long.MAX_VALUE))) {
            requireRefused(() -> client.leases().tryAcquire(spec.ttl(ttl)), ttl, smallest, largest);
        }
        for (Duration period : List.of(Duration.ZERO, Duration.ofSeconds(-1), kit.ttl(0.8), kit.ttl())) {
            requireRefused(() -> client.leases().tryAcquire(spec.heartbeatPeriod(period)), period);
        }
        Duration negative = Duration.ofMillis(-1);
        requireRefused(() -> client.leases().acquire(spec, negative), negative);
        requireRefused(() -> client.leases().acquireAsync(spec, negative), negative);
        requireRefused(() -> client.leases().tryAcquire(spec.lockDelay(negative)), negative);
        requireRefused(() -> client.leases().tryAcquire(spec.minimumHold(negative)), negative);
        requireRefused(() -> spec.margin(0.01), 0.01, 0.02);
        requireRefused(() -> spec.margin(Double.NaN), Double.NaN);
        assertEquals(0, client.requests(Verb.ACQUIRE), "requests sent with bad durations");
    }

    private static void requireRefused(ThrowingCallable call, Object... named) {
        String[] texts = Stream.of(named)
                .map(value -> value instanceof Duration length ? Durations.text(length) : value.toString())
                .toArray(String[]::new);
        requireError(IllegalArgumentException.class, call, "a value out of bounds", texts);
    }

    /** A ttl that the back end cannot count exactly is rounded up, and the guard reports the result. */
    @LeaseRule(id = "13.2", side = ENGINE)
    default void r13_2_aTtlIsRoundedUpOnly(Kit kit, String key, KitClient client) {
        Duration odd = kit.ttl().plusNanos(1);
        LeaseGuard guard = client.grant(client.request(key, 0).withTtl(odd));
        assertThat(guard.ttl())
                .as("the ttl granted for %s: rounded up only", odd)
                .isGreaterThanOrEqualTo(odd);
        assertEquals(guard.ttl(), client.inspect(key).ttl(), "the ttl in the record");
        Lease lease = client.lease(client.spec(kit.key("odd-lease")).ttl(odd));
        assertThat(lease.remaining()).as("the window of a lease of %s", odd).isLessThanOrEqualTo(guard.ttl());
    }

    @LeaseRule(id = "13.3", side = ENGINE)
    default void r13_3_aBadTermIsRefused(String key, KitClient client) {
        for (long term : new long[] {0, -1, Long.MIN_VALUE}) {
            requireRefused(() -> client.leases().tryAcquire(client.spec(key).term(() -> term)), term);
            requireRefused(() -> client.inTerm(term).request(key, 0), term);
        }
        assertEquals(0, client.requests(Verb.ACQUIRE), "requests sent with a bad term");
    }

    @LeaseRule(id = "13.3", side = ENGINE)
    default void r13_3_theGenerationNeverWraps(Kit kit, String key, KitClient client) {
        client.release(client.grant(key));
        kit.fixture().exhaustGeneration(key);
        requireError(
                InvalidLeaseRecordException.class,
                () -> client.leases().tryAcquire(client.spec(key)),
                "an acquire of a key whose generation is at its maximum",
                "generation",
                Long.toString(Long.MAX_VALUE));
        assertEquals(Long.MAX_VALUE, client.inspect(key).generation(), "the generation afterwards");
    }

    /** A client and a provider that are closed say so. A release with a foreign lease id frees no key. */
    @LeaseRule(id = "13.3", side = ENGINE)
    default void r13_3_useAfterCloseIsANamedError(String key, KitClient client, KitClient other) {
        LeaseGuard guard = other.grant(key);
        client.requireNotHeld(key, LeaseId.random(), "a release with a lease id that nobody was granted");
        assertThat(other.inspect(key).leaseId())
                .as("the lease after a foreign release")
                .contains(guard.leaseId());
        client.leases().close();
        requireClosed("the client", () -> client.leases().tryAcquire(client.spec(key)));
        requireClosed("the client", () -> client.leases().acquireAsync(client.spec(key), Duration.ZERO));
        requireClosed("the client", () -> client.leases().inspect(key));
        client.close();
        requireClosed("the provider", () -> client.tryAcquire(key));
        requireClosed("the provider", () -> client.heartbeat(guard));
        requireClosed("the provider", () -> client.release(guard));
    }

    private static void requireClosed(String what, ThrowingCallable call) {
        requireError(IllegalStateException.class, call, "use of " + what + " after close", "closed");
    }

    /** A record that is damaged, foreign or newer is refused with a named error. It is not overwritten, and its key is not free. */
    @LeaseRule(id = "13.4")
    @Lane.Early
    default void r13_4_anUnreadableRecordIsNotFree(Kit kit) {
        for (Damage damage : Damage.values()) {
            String key = kit.key("damaged-" + damage);
            LeaseGuard guard = kit.client("a-" + damage).grant(key);
            kit.fixture().damageRecord(key, damage);
            KitClient client = kit.client("b-" + damage);
            for (int i = 0; i < 2; i++) {
                requireUnreadable(() -> client.acquire(client.request(key, 1)), key);
                requireUnreadable(() -> client.inspect(key), key);
                requireUnreadable(() -> client.release(guard), key);
                kit.pass(kit.takeoverLimit());
            }
            String sound = kit.key("damaged-" + damage + "-not");
            client.release(client.grant(sound));
            client.provider().admin().ifPresent(admin -> {
                List<String> unreadable = new ArrayList<>();
                assertThat(Unchecked.call(() -> admin.list(key, kit.timeout(), error -> unreadable.add(error.key()))))
                        .as("the readable records, beside one that is damaged (%s)", damage)
                        .extracting(LeaseRecord::key)
                        .containsExactly(sound);
                assertThat(unreadable).as("the records that a list cannot read").containsExactly(key);
            });
        }
    }

    private static void requireUnreadable(ThrowingCallable call, String key) {
        String story = "a damaged record must be refused, not treated as free";
        requireError(InvalidLeaseRecordException.class, call, story, key);
    }
}
