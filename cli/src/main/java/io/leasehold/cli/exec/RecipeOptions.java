package io.leasehold.cli.exec;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.Permits;
import io.leasehold.recipe.ReadWriteLeases;
import io.leasehold.recipe.RecipeKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Reads the options with which {@code leasehold exec} takes a permit, a read lease or a write lease in place of the lease of KEY. */
final class RecipeOptions {

    static final String PERMITS = "--permits";
    private static final String CHANGING_FROM = "--changing-from";

    @Option(names = PERMITS, paramLabel = "N", description = """
            Let up to N commands run at a time, from 1 to 1024. All must name the same N. Default: one, under the lease of KEY.""")
    private @Nullable Integer permits;

    @Option(names = CHANGING_FROM, paramLabel = "N", description = """
            With --permits: accept commands that still name this former number. No more than the larger number run at a time.""")
    private @Nullable Integer formerPermits;

    @Option(names = "--shared", description = """
            Run as a reader: beside other readers, but never beside --exclusive.""")
    private boolean isShared;

    @Option(names = "--exclusive", description = """
            Run as the writer: when all that came before with --shared or --exclusive have ended.""")
    private boolean isExclusive;

    /** Refuses what is out of its limits or does not fit together, before anything is started. */
    void validate(LeaseSpec spec) {
        List<String> given = new ArrayList<>();
        if (permits != null) {
            requireCount(PERMITS, permits);
            given.add(PERMITS);
        }
        if (formerPermits != null) {
            requireCount(CHANGING_FROM, formerPermits);
            if (permits == null) {
                throw new IllegalArgumentException(CHANGING_FROM + " needs " + PERMITS + ", which is the new number");
            }
        }
        if (isShared) {
            given.add("--shared");
        }
        if (isExclusive) {
            given.add("--exclusive");
        }
        if (given.size() > 1) {
            throw new IllegalArgumentException(String.join(" and ", given) + " exclude each other; give only one");
        }
        if (!given.isEmpty()) {
            RecipeKey.requireName(spec.key());
        }
        if (isShared && spec.term().getAsLong() > 1) {
            throw new IllegalArgumentException(
                    "--term does not hold for --shared, because readers accept any term; give it only to the writer");
        }
    }

    private static void requireCount(String option, int count) {
        if (count < 1 || count > Permits.MAX_PERMITS) {
            throw new IllegalArgumentException(
                    option + " is " + count + "; it must be from 1 to " + Permits.MAX_PERMITS);
        }
    }

    /** Blocks for the lease that the options ask for. Empty if they ask for none. */
    Optional<Lease> acquire(LeaseClient client, LeaseSpec spec, Duration timeout) throws InterruptedException {
        if (permits != null) {
            return Optional.of(Permits.of(client, spec, permits)
                    .changingFrom(formerPermits != null ? formerPermits : permits)
                    .acquire(timeout));
        } else if (isShared) {
            return Optional.of(ReadWriteLeases.of(client, spec).acquireRead(timeout));
        }
        return isExclusive ? Optional.of(ReadWriteLeases.of(client, spec).acquireWrite(timeout)) : Optional.empty();
    }
}
