package io.leasehold.cli.base;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.StaleTokenException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.recipe.CountMismatchException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParameterException;

/**
 * Defines the exit codes of {@code leasehold} itself, by the names of sysexits where they fit. The exit code of COMMAND is passed on
 * unchanged. To tell the two apart, look for a line on stderr that starts with {@code leasehold:}.
 *
 * <p>As a mixin, this class adds the list to the help of a command.
 */
@Command(
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:success; exec and gate: the exit code of COMMAND, or 128+N if signal N ended it",
            "1:check and tck: a promise was broken; it is printed",
            "64:wrong usage or argument, or a holder has another --permits; nothing was changed",
            "65:a stored record or a file is damaged or not ours; it was left as it is",
            "69:the store cannot be reached; nothing changed",
            "70:an error in leasehold itself",
            "73:the output could not be written",
            "74:the store did not answer; KEY may be taken until its ttl has passed",
            "75:another holder kept KEY until --wait ended; COMMAND was not run",
            "77:the gate has seen a later token, or --term is too low; COMMAND was not run",
            "78:the store does not keep a promise that it must keep",
            "79:the lease was lost; COMMAND was stopped. load: a lease was lost",
            "126, 127:COMMAND cannot be executed, or was not found"
        })
public final class ExitCode {

    public static final int OK = 0;
    public static final int CHECK_FAILED = 1;
    public static final int INVALID_RECORD = 65;
    public static final int UNAVAILABLE = 69;
    public static final int SOFTWARE = 70;
    public static final int OUTPUT_FAILED = 73;
    public static final int UNSAFE_PROVIDER = 78;
    public static final int LEASE_LOST = 79;
    public static final int NOT_FOUND = 127;

    private static final Map<Class<? extends Exception>, Integer> BY_EXCEPTION = Map.ofEntries(
            Map.entry(IllegalArgumentException.class, 64),
            Map.entry(ParameterException.class, 64),
            Map.entry(UnsupportedOperationException.class, 64),
            Map.entry(CountMismatchException.class, 64),
            Map.entry(InvalidLeaseRecordException.class, 65),
            Map.entry(LeaseUnavailableException.class, 69),
            Map.entry(LeaseOutcomeUnknownException.class, 74),
            Map.entry(LeaseHeldByOtherException.class, 75),
            Map.entry(LeaseFencedException.class, 77),
            Map.entry(StaleTokenException.class, 77),
            Map.entry(UnsafeBackendException.class, 78),
            Map.entry(LeaseLostException.class, LEASE_LOST));

    public static int of(Exception e) {
        return BY_EXCEPTION.entrySet().stream()
                .filter(entry -> entry.getKey().isInstance(e))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(SOFTWARE);
    }
}
