package io.leasehold;

import io.leasehold.internal.Internal;
import io.leasehold.internal.Stay;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * What to acquire, and how. Immutable; each method returns a changed copy. What relates two values is checked when the spec is
 * used, before any request, because it also depends on the provider's bounds.
 */
public final class LeaseSpec {

    /** The ttl of a spec that sets none. */
    public static final Duration DEFAULT_TTL = Duration.ofSeconds(15);

    /** The share of the ttl that the holder does not use, so that clocks may run at different rates. */
    public static final double DEFAULT_MARGIN = 0.20;

    /** The attribute that marks the rest of a {@link #minimumHold} in the record. Applications cannot set it. */
    public static final String MINIMUM_HOLD = "leasehold.minimumHold";

    /** The attribute that marks the record of a {@link #shortLived} key. It counts towards the 512 bytes of all attributes. */
    public static final String SHORT_LIVED = "leasehold.shortLived";

    private final Values values;

    private LeaseSpec(Values values) {
        this.values = values;
    }

    /** Changes only before a spec has it. */
    private static final class Values {
        private String key;
        private Duration ttl = DEFAULT_TTL;
        private boolean hasOwnTtl;
        private double margin = DEFAULT_MARGIN;
        private Optional<Duration> heartbeatPeriod = Optional.empty();
        private LongSupplier term = NoTerm.LOWEST;
        private Optional<HolderId> holder = Optional.empty();
        private boolean reclaims;
        private Map<String, String> attributes = Map.of();
        private Duration minimumHold = Duration.ZERO;
        private Optional<Duration> atMostFor = Optional.empty();
        private Duration lockDelay = Duration.ZERO;
        private Stay stay = Stay.DEFAULT;
        private boolean isShortLived;
        private Consumer<LeaseRecord> onHeldByOther = record -> {};

        private Values(String key) {
            this.key = key;
        }
    }

    private LeaseSpec with(Consumer<Values> change) {
        Values copy = new Values(values.key);
        copy.ttl = values.ttl;
        copy.hasOwnTtl = values.hasOwnTtl;
        copy.margin = values.margin;
        copy.heartbeatPeriod = values.heartbeatPeriod;
        copy.term = values.term;
        copy.holder = values.holder;
        copy.reclaims = values.reclaims;
        copy.attributes = values.attributes;
        copy.minimumHold = values.minimumHold;
        copy.atMostFor = values.atMostFor;
        copy.lockDelay = values.lockDelay;
        copy.stay = values.stay;
        copy.isShortLived = values.isShortLived;
        copy.onHeldByOther = values.onHeldByOther;
        change.accept(copy);
        return new LeaseSpec(copy);
    }

    /**
     * Derives specs for Leasehold's own use. An option that a method does not name is kept.
     *
     * @hidden
     */
    @Internal
    public static final class Copies {
        private Copies() {}

        /** Returns a spec that outlasts a longer outage, unless its user has chosen a ttl. It keeps its {@link #paceOf pace}. */
        public static LeaseSpec withDefaultTtl(LeaseSpec spec, Duration longer) {
            return spec.values.hasOwnTtl ? spec : spec.with(values -> values.ttl = longer);
        }

        /** Returns the ttl from which the heartbeat period and the time to stop after {@code atMostFor} follow. */
        public static Duration paceOf(LeaseSpec spec) {
            return spec.values.hasOwnTtl ? spec.values.ttl : DEFAULT_TTL;
        }

        /** For one lease of a call that takes several. That call itself sets the minimum hold and the limit, and says how to wait. */
        public static LeaseSpec partOf(LeaseSpec whole, String key) {
            return withoutStay(whole).with(part -> {
                part.key = of(key).key();
                part.minimumHold = Duration.ZERO;
                part.atMostFor = Optional.empty();
                part.onHeldByOther = record -> {};
            });
        }

        /** For a call that must not stay beyond its timeout. */
        public static LeaseSpec withoutStay(LeaseSpec spec) {
            return withStay(spec, stayOf(spec).never());
        }

        public static LeaseSpec withStay(LeaseSpec spec, Stay stay) {
            return spec.with(values -> values.stay = stay);
        }

        public static Stay stayOf(LeaseSpec spec) {
            return spec.values.stay;
        }

        /** Undoes {@link LeaseSpec#shortLived}. */
        public static LeaseSpec lasting(LeaseSpec spec) {
            return spec.with(values -> values.isShortLived = false);
        }
    }

    /** The longest key, in UTF-8 bytes. */
    public static final int MAX_KEY_BYTES = 512;

    /**
     * Checks a key. Two keys are the same exactly if their text is; case, slashes, dots and braces have no special meaning.
     *
     * @param key 1 to {@value #MAX_KEY_BYTES} UTF-8 bytes, without control characters and lone surrogates
     * @throws IllegalArgumentException naming the value and the limit
     */
    public static String requireKey(String key) {
        return requireText("lease key", key, MAX_KEY_BYTES);
    }

    /**
     * A spec with every default.
     *
     * @throws IllegalArgumentException as {@link #requireKey}, and for the keys that Leasehold uses itself: {@value LeaseAdmin#CLEANUP}, and those
     *     that begin with {@value LeaseAdmin#SESSIONS}
     */
    public static LeaseSpec of(String key) {
        if (requireKey(key).equals(LeaseAdmin.CLEANUP) || key.startsWith(LeaseAdmin.SESSIONS)) {
            throw new IllegalArgumentException("lease key '" + key + "' is reserved: Leasehold itself uses '"
                    + LeaseAdmin.CLEANUP + "' and the keys that begin with '" + LeaseAdmin.SESSIONS + "'");
        }
        return new LeaseSpec(new Values(key));
    }

    /**
     * Sets how long nobody else is granted after the last heartbeat, within the provider's bounds; {@link #DEFAULT_TTL}
     * if not set.
     */
    public LeaseSpec ttl(Duration ttl) {
        return with(values -> {
            values.ttl = ttl;
            values.hasOwnTtl = true;
        });
    }

    /**
     * Sets the share of the ttl that the holder does not use. 0.20 tolerates clocks that are 11 % apart in rate, 0.10 5 %,
     * 0.02 1 %.
     *
     * @param margin from 0.02 to 0.50
     * @throws IllegalArgumentException naming the value and the limits
     */
    public LeaseSpec margin(double margin) {
        if (!(margin >= 0.02 && margin <= 0.50)) {
            throw new IllegalArgumentException("margin is " + margin + "; it must be from 0.02 to 0.50");
        }
        return with(values -> values.margin = margin);
    }

    /** Sets the time between heartbeats, shorter than the window of validity; a fifth of the ttl if not set. */
    public LeaseSpec heartbeatPeriod(Duration period) {
        return with(values -> values.heartbeatPeriod = Optional.of(period));
    }

    /**
     * Names the term, the first part of the fencing token: a number from your database that grows with each of its failovers. The client asks the
     * supplier at each acquire and before each heartbeat, so it must not block. An acquire with a lower term than the key's fails with
     * {@link LeaseFencedException}.
     *
     * <p>A spec that names no term uses the {@linkplain LeaseAdmin#raiseLowestTerm lowest term of the store}. That is 1 until a restore or an import
     * raises it, and such a spec then goes on working unchanged.
     *
     * @param term gives at least 1
     */
    public LeaseSpec term(LongSupplier term) {
        return with(values -> values.term = term);
    }

    /** Names a fixed term, at least 1; see {@link #term(LongSupplier)}. */
    public LeaseSpec term(long term) {
        return term(() -> term);
    }

    /**
     * Accepts the latest term that was published for the key or for the whole store, whatever it is. Use it if somebody has raised the term of this
     * one key. A spec that names no term follows only the whole store, and is refused then.
     */
    public LeaseSpec latestTerm() {
        return term(NoTerm.LATEST);
    }

    /** Differs from a supplier of the application that gives 1, which has named that term. */
    private enum NoTerm implements LongSupplier {
        LOWEST,
        LATEST;

        @Override
        public long getAsLong() {
            return 1;
        }
    }

    /** Sets the holder's name; the client's if not set. */
    public LeaseSpec holder(HolderId holder) {
        return with(values -> {
            values.holder = Optional.of(holder);
            values.reclaims = false;
        });
    }

    /**
     * Sets a holder id that stays the same after a restart, and lets a restarted process take its own live lease back
     * at once. Two running processes with that id could both consider the lease valid, so never give it to two. A client
     * reclaims a key only until it has held that key once.
     */
    public LeaseSpec reclaimAs(HolderId holder) {
        return holder(holder).with(values -> values.reclaims = true);
    }

    /** Sets texts to publish with the lease, such as the leader's address: at most 512 UTF-8 bytes in all. */
    public LeaseSpec attributes(Map<String, String> attributes) {
        if (attributes.containsKey(MINIMUM_HOLD)) {
            throw new IllegalArgumentException("attribute '" + MINIMUM_HOLD + "' is reserved");
        }
        return with(values -> values.attributes = Map.copyOf(attributes));
    }

    /**
     * Sets how long the key stays taken at the least: a short job released at once must not run again on the next node's tick.
     * An earlier release ends the lease here at once, and the key is free when the time is over, also if this client has closed
     * meanwhile. The ttl sets no limit; a holder that dies is followed after its ttl.
     *
     * <p>Where the store does not tell how old a record is, a new client cannot see that the hold of a closed client is over. So if the last hold should have
     * ended by the wall clock, a call with such a spec watches the key for up to its own ttl, and then takes it. That call stays beyond its timeout, also
     * {@code tryAcquire}. Such a spec does not stay for a holder that has not released the key; see {@link #waitOutDeadHolder} for that.
     *
     * @param minimumHold from zero to the provider's largest ttl
     */
    public LeaseSpec minimumHold(Duration minimumHold) {
        return with(values -> {
            values.minimumHold = minimumHold;
            values.stay = values.stay.withMinimumHold(minimumHold);
        });
    }

    /**
     * Ends the lease so long after its grant, so that a job that hangs cannot keep the key for ever. Without it, heartbeats go on for as long as the
     * process lives.
     *
     * <p>The lease is then lost as {@link LossReason#EXPIRED}, and {@link Lease#remaining} never reaches beyond that moment. The work has the margin
     * to stop: a fifth of this time or of the ttl, whichever is shorter, and the {@link #lockDelay}. Then the client frees the key, whether the work
     * has stopped or not. Listeners can tell the reason by a {@link HeldTooLongException}.
     *
     * @throws IllegalArgumentException if the time is not positive
     */
    public LeaseSpec atMostFor(Duration longest) {
        if (longest.isNegative() || longest.isZero()) {
            throw new IllegalArgumentException("atMostFor is " + Durations.text(longest) + "; it must be positive");
        }
        return with(values -> values.atMostFor = Optional.of(longest));
    }

    /**
     * Sets how much longer than the ttl the key stays closed after a holder that did not release it: for resources that cannot
     * check tokens. A release frees the key at once.
     */
    public LeaseSpec lockDelay(Duration lockDelay) {
        return with(values -> values.lockDelay = lockDelay);
    }

    /**
     * Lets a call stay beyond its timeout, also {@code tryAcquire}, for any holder that seems to be dead. A client takes a key over only after the holder
     * was silent for its ttl. Where the store does not tell how old a record is, the caller has to see that itself, and so it stays.
     *
     * <p>By default, a call stays only if the holder's ttl and {@link #lockDelay} come to a minute or less. It does not stay for a minimum hold, with a
     * {@link #minimumHold} of its own, or on the clock of a test. This method lifts those limits.
     *
     * <p>Wall clocks only decide whether the call stays: it does if the lease should have ended by now. It ends with a refusal as soon as the
     * holder sends a heartbeat or another client is granted the key. Otherwise it gets the key after the holder's ttl, and after one more if an
     * operator has named a successor that does not come.
     *
     * <p>The rest of a {@link #minimumHold} has no holder. If it should have ended and the store cannot tell, the call stays for its own ttl at most.
     *
     * <p>After a failover or a restart, Redis and SQL databases may not know a holder, and grant no key for one ttl. The call also stays for that grace
     * period, where other calls throw {@link LeaseUnavailableException}.
     */
    public LeaseSpec waitOutDeadHolder() {
        return with(values -> values.stay = values.stay.atLeast(Stay.Reach.GRACE_PERIOD));
    }

    /**
     * Says that the key is used for a moment and probably never again, as the key of an order is. The client then deletes its record about ten seconds
     * after the release, and at the latest when it closes. Tokens still grow if the key is used again.
     *
     * <p>What a killed process leaves is deleted by the daily cleanup, whatever the retention. A record stays if the provider lacks
     * {@link Capability#FORGETS_KEYS}, or if its term is above the store's lowest term.
     */
    public LeaseSpec shortLived() {
        return with(values -> values.isShortLived = true);
    }

    /**
     * Adds a listener that is told whom the caller waits for, each time that a try finds the key held by somebody else.
     *
     * @param listener gets the record that names the holder. It runs on the thread that tries and must not block; an exception ends the call
     */
    public LeaseSpec onHeldByOther(Consumer<LeaseRecord> listener) {
        return with(values -> values.onHeldByOther = values.onHeldByOther.andThen(listener));
    }

    /** What to lease. */
    public String key() {
        return values.key;
    }

    public Duration ttl() {
        return values.ttl;
    }

    public double margin() {
        return values.margin;
    }

    /** Empty for a fifth of the ttl. */
    public Optional<Duration> heartbeatPeriod() {
        return values.heartbeatPeriod;
    }

    /** Gives 1 if the spec {@linkplain #followsLowestTerm names no term}. Pass it to {@link #term(LongSupplier)} to give another spec the same choice. */
    public LongSupplier term() {
        return values.term;
    }

    /** Whether the spec names no term, so that the client uses the lowest term of its store. */
    public boolean followsLowestTerm() {
        return values.term == NoTerm.LOWEST;
    }

    /** Whether {@link #latestTerm} was set. */
    public boolean followsLatestTerm() {
        return values.term == NoTerm.LATEST;
    }

    /** Empty for that of the client. */
    public Optional<HolderId> holder() {
        return values.holder;
    }

    public boolean reclaims() {
        return values.reclaims;
    }

    public Map<String, String> attributes() {
        return values.attributes;
    }

    public Duration minimumHold() {
        return values.minimumHold;
    }

    /** Empty if the lease has no limit. */
    public Optional<Duration> atMostFor() {
        return values.atMostFor;
    }

    public Duration lockDelay() {
        return values.lockDelay;
    }

    /** Whether {@link #waitOutDeadHolder} was set. */
    public boolean waitsOutDeadHolder() {
        return values.stay.reaches(Stay.Reach.DEAD_HOLDER);
    }

    /** Whether {@link #shortLived} was set. */
    public boolean isShortLived() {
        return values.isShortLived;
    }

    public Consumer<LeaseRecord> onHeldByOther() {
        return values.onHeldByOther;
    }

    static String requireText(String what, String text, int maxBytes) {
        Objects.requireNonNull(text, () -> what + " is null");
        if (text.isEmpty()) {
            throw new IllegalArgumentException(what + " is empty; it needs 1 to " + maxBytes + " UTF-8 bytes");
        }
        for (int i = 0; i < text.length(); i = text.offsetByCodePoints(i, 1)) {
            int point = text.codePointAt(i);
            if (Character.isISOControl(point)) {
                throw new IllegalArgumentException(
                        "%s contains the control character U+%04X at index %d; none is allowed"
                                .formatted(what, point, i));
            }
            if (Character.getType(point) == Character.SURROGATE) {
                throw new IllegalArgumentException(
                        "%s contains the lone surrogate U+%04X, which no encoding can carry".formatted(what, point));
            }
        }
        int bytes = text.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > maxBytes) {
            throw new IllegalArgumentException(what + " has " + bytes + " UTF-8 bytes; the limit is " + maxBytes);
        }
        return text;
    }
}
