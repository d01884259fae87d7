package io.leasehold.tck.internal.storerules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.leasehold.HolderId;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.tck.ChosenMessage;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.KitTime;
import io.leasehold.tck.Untested;
import io.leasehold.tck.internal.harness.KitStore;
import io.leasehold.tck.internal.harness.NotDeclared;
import io.leasehold.tck.internal.harness.RuleContext;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.UnaryOperator;

/** Checks {@link RecordStore#grantIfIdle}. One store writes the records, and another one asks for the keys. */
public final class IdleKeys {

    private static final Duration TTL = Duration.ofSeconds(15);
    private static final Instant SOME_DAY = Instant.parse("2026-01-01T00:00:00Z");

    private final RuleContext context;
    private final KitStore writer;
    private final KitStore asker;
    private final LeaseId attempt = LeaseId.random();

    /** Ends the test if the store does not grant idle keys. */
    public IdleKeys(RuleContext context, String key) {
        this.context = context;
        this.asker = context.store();
        if (!asker.canGrantIfIdle(key)) {
            throw new NotDeclared("RecordStore.grantIfIdle");
        }
        this.writer = context.store();
    }

    public void requireThatOnlyIdleKeysAreGranted(String key) {
        Map<String, UnaryOperator<LeaseRecord.Builder>> others = new LinkedHashMap<>();
        others.put("names a lease", record -> record.leaseId(LeaseId.random()));
        others.put("is reserved", record -> record.reservedFor(HolderId.of("successor")));
        others.put(
                "names a revocation",
                record -> record.revoked(new LeaseRecord.Revocation(LeaseId.random(), "who", "why", SOME_DAY)));
        others.put("has a higher term", record -> record.term(2));
        others.put("was granted in a higher term", record -> record.term(2).grantedTerm(2));
        others.put("names another incarnation", record -> record.incarnation("0123"));
        others.put("has released the lease id of the grant", record -> record.lastReleased(attempt));
        Map<String, Stored> written = new LinkedHashMap<>();
        others.forEach((what, change) -> {
            Stored released = writeReleased(key + "/" + written.size());
            LeaseRecord changed = change.apply(released.record().toBuilder()).build();
            written.put(what, new Stored(changed, writer.write(released.version(), changed)));
        });
        LeaseRecord empty = released(key + "/empty").toBuilder().generation(0).build();
        written.put("has generation 0", new Stored(empty, writer.write(Version.ABSENT, empty)));
        written.put("is absent", Stored.absent(key + "/absent"));
        requireGrantOfIdleKey(key); // so the records before it are old enough

        written.forEach((what, before) -> {
            String other = before.record().key();
            Written answer = asker.grantIfIdle(grant(other, 2), Version.ABSENT);
            assertThat(answer.version())
                    .as("the version of a grant whose record %s", what)
                    .isEmpty();
            assertThat(writer.read(other).map(Stored::version).orElse(Version.ABSENT))
                    .as("the version of a record that %s, after a refused grant", what)
                    .isEqualTo(before.version());
            answer.current()
                    .ifPresent(told -> assertThat(told.version())
                            .as("what the refusal tells of a record that %s", what)
                            .isEqualTo(before.version()));
        });
    }

    public void requireThatAKnownVersionIsGrantedAtOnce(String key) {
        Stored released = writeReleased(key);
        LeaseRecord grant = grant(key, released.record().generation() + 1);
        requireWritten(asker.grantIfIdle(grant, released.version()), grant);
    }

    /** Needs a proxy that can read the request. */
    public void requireThatALateRequestIsRefused(String key) throws InterruptedException, ExecutionException {
        FaultProxy proxy;
        try {
            proxy = context.fixture().proxy();
        } catch (Untested expected) {
            return;
        }
        Stored released = writeReleased(key);
        requireGrantOfIdleKey(key + "/later");
        LeaseId late = LeaseId.random();
        LeaseRecord grant = grant(key, 2).toBuilder().leaseId(late).build();
        String hex = HexFormat.of().formatHex(late.toString().getBytes(StandardCharsets.US_ASCII));
        ChosenMessage request = proxy.hold(FaultProxy.Direction.TO_SERVER, message -> {
            String text = new String(message, StandardCharsets.ISO_8859_1);
            return text.contains(late.toString()) || text.contains(hex);
        });
        Future<Object> answer = asker.startGrantIfIdle(grant);
        while (!request.await(Duration.ofMillis(10))) {
            if (answer.isDone()) {
                return;
            }
        }
        Version last = writer.write(
                released.version(),
                released.record().toBuilder().lastReleased(LeaseId.random()).build());
        request.deliver();
        assertThat(((Written) answer.get()).version())
                .as("the version of a grant whose record was written while the request was under way")
                .isEmpty();
        assertThat(writer.find(key).version())
                .as("the version after a late request")
                .isEqualTo(last);
    }

    /** The store may refuse a key that was released a moment ago. */
    private void requireGrantOfIdleKey(String key) {
        long next = writeReleased(key).record().generation() + 1;
        boolean isGranted = KitTime.real().passUntil(context.backgroundTimeout(), () -> {
            context.pass(Duration.ofMillis(5));
            Written answer = asker.grantIfIdle(grant(key, 2), Version.ABSENT);
            answer.version().ifPresent(version -> requireWritten(answer, grant(key, next)));
            return answer.version().isPresent();
        });
        assertTrue(isGranted, "whether the store grants a key that is idle");
    }

    private void requireWritten(Written answer, LeaseRecord grant) {
        Stored found = writer.find(grant.key());
        assertThat(found.record())
                .as("the record after a grant, with the next generation")
                .isEqualTo(grant);
        assertThat(answer.version())
                .as("the version that the grant has answered")
                .contains(found.version());
        assertThat(answer.current().map(Stored::record))
                .as("the record that the grant has answered")
                .contains(grant);
    }

    private Stored writeReleased(String key) {
        LeaseRecord released = released(key);
        return new Stored(released, writer.write(Version.ABSENT, released));
    }

    private LeaseRecord released(String key) {
        Life life = writer.life(key);
        return life.sign(lease(key, life.leastGeneration(LeaseRecord.neverUsed(key)), "former \"holder\" \\ ä")
                .lastReleased(LeaseId.random())
                .attributes(Map.of("address", "{\"a\":\"b\"}", "incarnation", life.id()))
                .build());
    }

    private LeaseRecord grant(String key, long generation) {
        return asker.life(key)
                .sign(lease(key, generation, "next holder ö").leaseId(attempt).build());
    }

    static LeaseRecord.Builder lease(String key, long generation, String holder) {
        return new LeaseRecord.Builder(key)
                .generation(generation)
                .holder(HolderId.of(holder))
                .ttl(TTL)
                .acquiredAt(SOME_DAY)
                .expiresAt(SOME_DAY.plus(TTL));
    }
}
