package io.leasehold.kubernetes;

import java.math.BigInteger;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Reads resource versions as numbers, and remembers the highest {@link LeaseObject#firstGeneration}. A first token starts there, so that it is above the tokens of a deleted Lease.
 * Kubernetes allows versions of 128 bits, and a token's generation has 63. Thread-safe.
 */
final class Revisions {

    /** Leaves room for 2 * 10^17 grants of a key. */
    private static final long LARGEST = 9_000_000_000_000_000_000L;

    /** From this generation on, the cleanup keeps a record. */
    private static final long NEVER_DELETED = Long.MAX_VALUE / 2;

    private final AtomicLong highest = new AtomicLong();
    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private final Consumer<String> log;

    /** The log gets at most one warning. */
    Revisions(Consumer<String> log) {
        this.log = log;
    }

    /** Empty if the version is no number, or too large for a token. */
    static OptionalLong parse(String version) {
        boolean isNumber = !version.isEmpty() && version.chars().allMatch(digit -> digit >= '0' && digit <= '9');
        return isNumber && new BigInteger(version).compareTo(BigInteger.valueOf(LARGEST)) <= 0
                ? OptionalLong.of(Long.parseLong(version))
                : OptionalLong.empty();
    }

    /** What operators must know about a cluster that gives this version. An answer that is no Lease has an empty version. */
    static Optional<String> warningAbout(String version) {
        OptionalLong revision = parse(version);
        if (version.isEmpty() || (revision.isPresent() && revision.getAsLong() < NEVER_DELETED)) {
            return Optional.empty();
        }
        String subject = "The resourceVersion " + version + " of this cluster is ";
        return Optional.of(
                revision.isPresent()
                        ? subject + "too large for the cleanup, so unused Leases stay. Use few keys."
                        : subject + "no number up to " + LARGEST
                                + ", so tokens rest on the clients' clocks after a Lease is deleted by hand."
                                + " Delete Leases only with 'leasehold forget', or raise the term afterwards.");
    }

    void note(LeaseObject lease) {
        highest.accumulateAndGet(lease.firstGeneration(), Math::max);
        warningAbout(lease.version().text())
                .filter(any -> !hasWarned.getAndSet(true))
                .ifPresent(log);
    }

    long highest() {
        return highest.get();
    }
}
