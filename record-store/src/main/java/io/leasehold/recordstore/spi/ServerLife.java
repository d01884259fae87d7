package io.leasehold.recordstore.spi;

import io.leasehold.LeaseClock;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Life;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Remembers which server answers, and what its clock says. Another server may take its place at any time and may have missed the last writes. A
 * store whose answers tell both gets {@link RecordStore#life} and the age of its records from here. Thread-safe.
 */
public final class ServerLife {

    /** For so long after an answer, the server's clock is taken to run as fast as ours. */
    private static final long TRUSTED_MICROS = 1_000_000;

    private final LeaseClock clock;
    private volatile Told last = new Told("unknown", 0, 0, 0, 0, 0);

    /**
     * An answer of the server.
     *
     * @param id of the server
     * @param sinceNanos when this id and this start were first told
     * @param micros its time
     * @param believedMicros its time, as far as ours allows
     * @param atNanos when it told this
     * @param startMicros see {@link Life#start()}
     */
    private record Told(String id, long sinceNanos, long micros, long believedMicros, long atNanos, long startMicros) {}

    /**
     * Knows no server yet.
     *
     * @param clock the client's clock
     */
    public ServerLife(LeaseClock clock) {
        this.clock = clock;
    }

    /**
     * Takes note of an answer.
     *
     * @param id differs between any two servers that replace each other; empty if they do not tell
     * @param micros the server's time since 1970, in microseconds
     */
    public void tells(String id, long micros) {
        tells(id, micros, 0);
    }

    /**
     * Takes note of an answer of a server that keeps its id when it loses writes.
     *
     * @param startMicros its time when it last started or recovered
     */
    public synchronized void tells(String id, long micros, long startMicros) {
        long now = clock.nanoTime();
        boolean isSame = id.equals(last.id());
        long elapsed = (now - last.atNanos()) / 1_000;
        // a hundredth more than our clock, so that it can catch up with a server's clock that is a little faster
        long believed = isSame ? Math.min(micros, last.believedMicros() + elapsed + elapsed / 100) : micros;
        boolean isSameLife = isSame && startMicros == last.startMicros();
        last = new Told(id, isSameLife ? last.sinceNanos() : now, micros, believed, now, startMicros);
    }

    /**
     * What {@link RecordStore#life} returns.
     *
     * @return the present life; its floor is the server's time, or earlier if the last answer is old
     */
    public Life now() {
        Told told = last;
        long elapsed = (clock.nanoTime() - told.atNanos()) / 1_000;
        // our clock may be a ninth too fast, and a token ahead of the server's time could come again after a failover
        long doubtful = Math.max(0, elapsed - TRUSTED_MICROS) / 8;
        return new Life(told.id(), told.micros() + elapsed - doubtful, told.sinceNanos(), told.startMicros());
    }

    /**
     * Tells a time that the server's clock has reached already, for {@link RecordStore#grantIfIdle}. It counts no time for the way of an answer or a
     * request, and allows for a client's clock that is too fast. It is wrong only if the server's clock was set back since its last answer.
     *
     * @param id of the server that is meant
     * @return microseconds since 1970; 0 if another server has answered last
     */
    public long reachedMicros(String id) {
        Told told = last;
        long elapsed = (clock.nanoTime() - told.atNanos()) / 1_000;
        return told.id().equals(id) ? told.micros() + elapsed * 7 / 8 : 0;
    }

    /**
     * Tells how long ago a record was written. A step of the server's clock counts only if it came before the first answer, and the provider
     * checks that part of the age against a second clock.
     *
     * @param writer the id of the server that wrote it
     * @param writtenMicros when it did so, by its clock
     * @return zero if another server wrote it, because two clocks cannot be compared
     */
    public Duration age(String writer, long writtenMicros) {
        Told told = last;
        long since = Math.max(writtenMicros, told.startMicros()); // a crash may have lost later heartbeats
        return writer.equals(told.id())
                ? Duration.of(Math.max(0, told.believedMicros() - since), ChronoUnit.MICROS)
                : Duration.ZERO;
    }

    /** Reads the server's clock, as it was told last. */
    public Instant time() {
        return Instant.EPOCH.plus(last.micros(), ChronoUnit.MICROS);
    }
}
