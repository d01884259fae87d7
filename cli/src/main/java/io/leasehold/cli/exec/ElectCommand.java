package io.leasehold.cli.exec;

import io.leasehold.LeaseLostException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.cli.base.Arguments;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.cli.base.Signals;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasehold elect}: runs COMMAND each time it acquires KEY, until it gets a signal. */
@Command(
        name = "elect",
        header = "Run COMMAND whenever this process is the leader.",
        description = """
                This process is a candidate for KEY until you stop it. When it is elected, it runs COMMAND as 'leasehold exec' \
                does. When it loses the lease, it stops COMMAND and becomes a candidate again.

                When COMMAND ends by itself, with any exit code, the process releases KEY. It waits for --rest before it \
                becomes a candidate again, so that others can be elected. It also waits after a loss or an error of the store.

                TERM, INT and HUP go to COMMAND, and this process exits when COMMAND has ended. If COMMAND only reloads at \
                HUP, the process goes on leading, but exits with 129 when that leadership ends. USR1 and USR2 only go to \
                COMMAND. The process prints on stderr when its leadership begins and ends.""",
        footerHeading = "%nExample, on each of three hosts:%n",
        footer = "  leasehold elect --provider etcd://db1:2379 report-leader -- ./serve.sh",
        customSynopsis = """
                leasehold elect [--provider URI] [--ttl TIME] [--rest TIME] [--term N|latest]
                                       [--grace TIME] [--at-most-for TIME] [--json] KEY -- COMMAND...""")
public final class ElectCommand extends LeasedCommand {

    @Option(names = "--rest", paramLabel = "TIME", defaultValue = "5s", description = """
            How long to wait before this process is a candidate again. Default: ${DEFAULT-VALUE}.""")
    private Duration rest = Duration.ZERO;

    @Override
    public Integer call() throws InterruptedException {
        validate();
        Arguments.requireAtLeast(Duration.ZERO, "--rest", rest);
        Signals signals = new Signals(); // first: on Windows, the search for the program would hide the real cause
        String program = command.get(0);
        if (!Shell.isProgram(program)) {
            console.tell(
                    "'" + program + "' is not found, or is not executable",
                    Map.of("error", "NotFound", "exitCode", ExitCode.NOT_FOUND));
            return ExitCode.NOT_FOUND;
        }
        while (true) {
            leadOnce(signals);
            signals.throwIfReceived();
            try {
                TimeUnit.NANOSECONDS.sleep(rest.toNanos());
            } catch (InterruptedException e) {
                signals.throwIfReceived();
                throw e;
            }
        }
    }

    private void leadOnce(Signals signals) throws InterruptedException {
        try {
            int exitCode = acquireAndRun(signals, Arguments.FOREVER, lease -> {
                String token = lease.token().toString();
                console.tell("elected with token " + token, Map.of("event", "Elected", "token", token));
            });
            console.tell(
                    "resigned, because COMMAND ended with " + exitCode,
                    Map.of("event", "Resigned", "exitCode", exitCode));
        } catch (LeaseLostException e) {
            console.tell("deposed: " + e.getMessage(), Map.of("event", "Deposed"));
        } catch (LeaseUnavailableException | LeaseOutcomeUnknownException | IOException | UncheckedIOException e) {
            console.report(e);
        }
    }
}
