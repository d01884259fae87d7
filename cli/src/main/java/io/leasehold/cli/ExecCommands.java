package io.leasehold.cli;

import io.leasehold.Durations;
import io.leasehold.Fence;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.fencing.FencingGate;
import io.leasehold.recipe.RecipeKey;
import io.leasehold.spi.Deadline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The commands that run COMMAND: {@code exec} under a lease, {@code elect} at each election, {@code gate} behind a gate. */
final class ExecCommands {

    private ExecCommands() {}

    /** {@code leasehold exec}: acquires KEY, runs COMMAND, and releases KEY after COMMAND has ended. */
    @Command(
            name = "exec",
            header = "Run COMMAND while holding a lease of KEY.",
            description = """
                    This command waits until KEY is free. Then it runs COMMAND. When COMMAND has ended, leasehold stops and names \
                    the processes that it has left in the background, or waits for them with --wait-for-background. Then it \
                    releases KEY. COMMAND uses the input and output of leasehold, gets its signals (TERM, INT, \
                    HUP, USR1, USR2), and sets its exit code. These environment variables describe the lease:
                      LEASEHOLD_KEY     the key
                      LEASEHOLD_TOKEN   the fencing token; later tokens sort after it, as text too
                      LEASEHOLD_FENCE   what 'leasehold gate' needs
                      LEASEHOLD_HOLDER  the name of this holder

                    COMMAND never runs longer than its lease. When the lease is lost, COMMAND gets TERM. It gets KILL after \
                    --grace or after a tenth of the ttl, whichever comes first, because others can get KEY soon afterwards. The \
                    same happens when leasehold itself is stopped (SIGSTOP). When leasehold is killed, COMMAND is killed at once.

                    COMMAND runs in a session of its own, without a controlling terminal. leasehold cannot \
                    stop a process that started another session (setsid), or that \
                    runs as another user (sudo). It names processes of other users on stderr and waits for their end. Put sudo \
                    first instead:
                      sudo leasehold exec --provider URI KEY -- COMMAND

                    With --permits, --shared or --exclusive, the lease is of a key that is derived from KEY, such as \
                    KEY/~permits/permit-2. The variables describe that lease, so tokens of different permits have no order. \
                    A command without these options does not wait for commands with them, nor they for it. If a reader has \
                    lost its lease, leasehold exits with 79 even if COMMAND has succeeded: discard what it has read.

                    You may use a new KEY for each run or order. With --short-lived, its record is deleted at the end. \
                    'leasehold forget' deletes the records of other unused keys.

                    Some systems, such as macOS, have no /proc, setsid, mkfifo, or shell (bash or busybox). There, COMMAND is \
                    stopped when the lease is lost, but it runs on when leasehold is killed or stopped.""",
            footerHeading = "%nExamples:%n",
            footer = """
                      leasehold exec nightly-report -- ./job.sh
                    Run a job only if nobody else runs it:
                      leasehold exec --wait 0 nightly-report -- ./job.sh
                    Run a cron job once, although every host starts it:
                      leasehold exec --provider URI --at-least-for 1m -q -E 0 report -- ./job.sh
                    Wait as a standby that takes over:
                      leasehold exec --wait forever leader -- ./serve.sh
                    Run at most three exports at a time:
                      leasehold exec --permits 3 exports -- ./export.sh
                    Let many read, or one write:
                      leasehold exec --shared orders -- ./report.sh
                      leasehold exec --exclusive orders -- ./compact.sh
                    Print the token of the lease:
                      leasehold exec demo -- sh -c 'echo "I am $LEASEHOLD_TOKEN"'""",
            customSynopsis = """
                    leasehold exec [--provider URI] [--ttl TIME] [--wait TIME] [--term N|latest]
                                          [--grace TIME] [--at-least-for TIME] [--at-most-for TIME]
                                          [--short-lived] [--wait-for-background] [-q] [-E N] [--json]
                                          [--permits N | --shared | --exclusive] KEY -- COMMAND...""")
    static final class ExecCommand extends LeasedCommand {

        @Option(names = "--wait", paramLabel = "TIME", defaultValue = "1m", description = """
                How long to wait for KEY. 0 tries once; forever never gives up. If the holder has died, \
                leasehold stays for its ttl and takes over, or for two if a named successor does not come. \
                Default: ${DEFAULT-VALUE}, or 0 with --at-least-for.""")
        private Duration timeout = Arguments.FOREVER;

        @Option(names = "--at-least-for", paramLabel = "TIME", description = """
                Keep KEY taken for this time after its grant, even if COMMAND ends earlier. leasehold does not stay for it. \
                For a cron job, choose more than the clocks of the hosts differ, and less than the time to the next run.""")
        private @Nullable Duration atLeastFor;

        @Option(
                names = {"-q", "--quiet"},
                description =
                        "Print nothing if COMMAND is skipped because KEY is taken. Errors and warnings are still printed.")
        private boolean isQuiet;

        @Option(
                names = {"-E", "--conflict-exit-code"},
                paramLabel = "N",
                description = "Exit with N, from 0 to 255, if COMMAND is skipped because KEY is taken. Default: 75.")
        private @Nullable Integer conflictExitCode;

        @Spec
        private @Nullable CommandSpec parsed;

        @Option(names = "--short-lived", description = """
                Delete the record of KEY at the end, because KEY is probably never used again. Its tokens still grow.""")
        private boolean isShortLived;

        @Mixin
        final RecipeOptions recipe = new RecipeOptions();

        @Override
        public Integer call() throws IOException, InterruptedException {
            validate();
            recipe.validate(spec());
            Arguments.requireAtLeast(Duration.ZERO, "--wait", timeout);
            if (atLeastFor != null) {
                Arguments.requireAtLeast(Duration.ZERO, "--at-least-for", atLeastFor);
            }
            if (conflictExitCode != null && (conflictExitCode < 0 || conflictExitCode > 255)) {
                throw new IllegalArgumentException(
                        "--conflict-exit-code is " + conflictExitCode + "; it must be from 0 to 255");
            }
            try {
                return acquireAndRun(new ChildProcess.Signals(), waitTime(), lease -> {});
            } catch (LeaseHeldByOtherException e) {
                int exitCode = conflictExitCode != null ? conflictExitCode : ExitCode.of(e);
                return isQuiet ? exitCode : console.report(e, exitCode);
            }
        }

        /** Otherwise it may well stand for flock. */
        @Override
        boolean expectsSharedStore() {
            return atLeastFor != null || Processes.isStartedByCron();
        }

        /** A host that waited for the end of --at-least-for would run the job again. */
        private Duration waitTime() {
            boolean isNamed =
                    parsed != null && parsed.commandLine().getParseResult().hasMatchedOption("--wait");
            return atLeastFor == null || isNamed ? timeout : Duration.ZERO;
        }

        @Override
        LeaseSpec spec() {
            LeaseSpec spec = isShortLived ? super.spec().shortLived() : super.spec();
            return atLeastFor == null ? spec : spec.minimumHold(atLeastFor);
        }

        @Override
        Lease acquire(LeaseClient client, Duration patience) throws InterruptedException {
            Optional<Lease> ofRecipe = recipe.acquire(client, spec(), patience);
            return ofRecipe.isPresent() ? ofRecipe.get() : super.acquire(client, patience);
        }
    }

    /** {@code leasehold elect}: does the same as {@code exec} until it gets a signal. */
    @Command(
            name = "elect",
            header = "Run COMMAND whenever this process is the leader.",
            description = """
                    This process is a candidate for KEY until you stop it. When it is elected, it runs COMMAND as 'leasehold exec' \
                    does. When it loses the lease, it stops COMMAND and becomes a candidate again.

                    When COMMAND ends by itself, with any exit code, the process releases KEY. It waits for --rest before it \
                    becomes a candidate again, so that others can be elected. It also waits after a loss or an error of the store.

                    TERM, INT and HUP stop both COMMAND and this process. USR1 and USR2 only go to COMMAND. The process prints on \
                    stderr when its leadership begins and ends.""",
            footerHeading = "%nExample, on each of three hosts:%n",
            footer = "  leasehold elect --provider etcd://db1:2379 report-leader -- ./serve.sh",
            customSynopsis = """
                    leasehold elect [--provider URI] [--ttl TIME] [--rest TIME] [--term N|latest]
                                           [--grace TIME] [--at-most-for TIME] [--json] KEY -- COMMAND...""")
    static final class ElectCommand extends LeasedCommand {

        @Option(names = "--rest", paramLabel = "TIME", defaultValue = "5s", description = """
                How long to wait before this process is a candidate again. Default: ${DEFAULT-VALUE}.""")
        private Duration rest = Duration.ZERO;

        @Override
        public Integer call() throws InterruptedException {
            validate();
            Arguments.requireAtLeast(Duration.ZERO, "--rest", rest);
            String program = command.get(0);
            if (!Shell.isProgram(program)) {
                console.tell(
                        "'" + program + "' is not found, or is not executable",
                        Map.of("error", "NotFound", "exitCode", ExitCode.NOT_FOUND));
                return ExitCode.NOT_FOUND;
            }
            ChildProcess.Signals signals = new ChildProcess.Signals();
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

        private void leadOnce(ChildProcess.Signals signals) throws InterruptedException {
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

    /** Acquires KEY, runs COMMAND as a {@link ChildProcess} while the lease is held, and releases KEY. */
    abstract static class LeasedCommand extends ProviderCommand {

        /** With a shorter ttl, COMMAND might not be stopped in time: the scripts that do it must start first. */
        private static final Duration SMALLEST_TTL = Duration.ofSeconds(1);

        /** A filter such as tee ends a moment after the script that feeds it. */
        private static final Duration LAST_OUTPUT = Duration.ofMillis(200);

        @Parameters(index = "0", paramLabel = "KEY", description = "The key to hold: 1 to 512 bytes in UTF-8.")
        private String key = "";

        @Parameters(index = "1..*", arity = "1..*", paramLabel = "COMMAND", description = """
                The command and its arguments, after --.""")
        List<String> command = List.of();

        @Option(names = "--ttl", paramLabel = "TIME", defaultValue = "15s", description = """
                How long KEY stays taken after the last heartbeat. Default: ${DEFAULT-VALUE}.""")
        private Duration ttl = LeaseSpec.DEFAULT_TTL;

        @Option(names = "--grace", paramLabel = "TIME", defaultValue = "10s", description = """
                How long COMMAND may take to end after TERM. Default: ${DEFAULT-VALUE}.""")
        private Duration grace = Duration.ZERO;

        @Option(names = "--at-most-for", paramLabel = "TIME", description = """
                End the lease after this time, so that a COMMAND that hangs is stopped as after any loss. Default: no limit.""")
        private @Nullable Duration atMostFor;

        @Option(names = "--term", paramLabel = "N", description = """
                The replication term of your database. Refused if a higher term was published. Use 'latest' to accept the \
                term of KEY. Default: the lowest term of the store, which is 1 until an import raises it.""")
        private @Nullable String term;

        @Option(
                names = "--wait-for-background",
                description =
                        "Keep the lease until the processes that COMMAND has left in the background have ended. Default: stop them.")
        private boolean waitsForBackground;

        @Mixin
        final ExitCode exitCodes = new ExitCode();

        private final HolderId holder = HolderId.random();

        /** Refuses options that are out of their limits, before anything is started. */
        final void validate() {
            if (atMostFor != null) {
                Arguments.requireAtLeast(SMALLEST_TTL, "--at-most-for", atMostFor);
            }
            LeaseSpec unused = spec();
            Arguments.requireAtLeast(SMALLEST_TTL, "--ttl", ttl);
            Arguments.requireAtLeast(Duration.ZERO, "--grace", grace);
            String unusedUri = resolve("", System.getenv());
        }

        LeaseSpec spec() {
            LeaseSpec spec = LeaseSpec.of(key).ttl(ttl).waitOutDeadHolder();
            spec = atMostFor == null
                    ? spec
                    : spec.atMostFor(atMostFor).attributes(Map.of(LeaseMonitor.LIMIT, atMostFor.toSeconds() + "s"));
            if (term == null) {
                return spec;
            }
            return term.equals("latest") ? spec.latestTerm() : spec.term(Arguments.term(term));
        }

        /** Acquires KEY, shows the lease to the consumer, runs COMMAND and returns its exit code. */
        final int acquireAndRun(ChildProcess.Signals signals, Duration timeout, Consumer<Lease> onAcquired)
                throws IOException, InterruptedException {
            // the child process comes first, because the record of the lease names its session
            try (ChildProcess child = prepareChild();
                    LeaseClient client = clientOf(
                                    resolve("", System.getenv()),
                                    uri -> forCommand(uri, child.session(), System.getenv()))
                            .holder(holder)
                            .keepLeasesAtShutdown()
                            .open()) {
                if (timeout.equals(Arguments.FOREVER)) {
                    warnIfUnavailable(client);
                }
                Lease lease = acquire(client, timeout);
                onAcquired.accept(lease);
                return runWhileHeld(signals, child, lease);
            } catch (InterruptedException e) {
                signals.throwIfReceived();
                throw e;
            }
        }

        /** A wait without a limit never ends with the store's error, so a missing permission would look like a busy key. */
        private void warnIfUnavailable(LeaseClient client) throws InterruptedException {
            try {
                if (client.isLockService()) {
                    client.ping();
                } else {
                    var unused = client.inspect(key);
                }
            } catch (LeaseUnavailableException e) {
                console.tell("waiting for the store: " + e.getMessage(), Map.of("warning", "StoreUnavailable"));
            } catch (LeaseException e) {
                // the acquisition decides what any other error means
            }
        }

        Lease acquire(LeaseClient client, Duration patience) throws InterruptedException {
            return patience.equals(Arguments.FOREVER) ? client.acquire(spec()) : client.acquire(spec(), patience);
        }

        private ChildProcess prepareChild() throws IOException, InterruptedException {
            Map<String, String> environment = Map.of(ChildProcess.KEY, key, "LEASEHOLD_HOLDER", holder.text());
            // others get KEY a fifth of the ttl after the loss; the rest of it is for clocks that run at other rates
            Duration graceAfterLoss = Durations.min(grace, shortestLife().dividedBy(10));
            return ChildProcess.prepare(command, environment, graceAfterLoss, console);
        }

        private Duration shortestLife() {
            return atMostFor == null ? ttl : Durations.min(ttl, atMostFor);
        }

        /** Runs COMMAND until it ends or the lease is lost. Releases the lease when no process of COMMAND is left. */
        final int runWhileHeld(ChildProcess.Signals signals, ChildProcess child, Lease lease)
                throws InterruptedException {
            Duration period = Durations.min(shortestLife().dividedBy(50), Duration.ofMillis(250));
            try (lease;
                    child) {
                child.extendDeadline(lease);
                if (lease.isHeld()) {
                    signals.start(() -> child.begin(lease.fence()), child::signal);
                }
                boolean hasEnded = false;
                while (!hasEnded && lease.isHeld()) {
                    child.extendDeadline(lease);
                    hasEnded = child.waitFor(period);
                }
                boolean isCutShort = hasEnded && !awaitBackground(signals, child, lease, period);
                child.stop(grace);
                lease.requireHeld(Duration.ZERO);
                if (isCutShort && waitsForBackground && child.process().exitValue() == 0) {
                    signals.throwIfReceived();
                }
                return child.process().exitValue();
            } finally {
                signals.end();
            }
        }

        /** Returns whether all processes have ended. Otherwise it names them, and the caller stops them. */
        private boolean awaitBackground(ChildProcess.Signals signals, ChildProcess child, Lease lease, Duration period)
                throws InterruptedException {
            signals.onlyNote();
            Deadline moment = new Deadline(LAST_OUTPUT, LeaseClock.system());
            List<Processes.Stat> left = child.running();
            while (!left.isEmpty()
                    && lease.isHeld()
                    && (!moment.isOver() || (waitsForBackground && !signals.isEnding()))) {
                child.extendDeadline(lease);
                TimeUnit.NANOSECONDS.sleep(
                        Durations.min(period, LAST_OUTPUT.dividedBy(2)).toNanos());
                left = child.running();
            }
            if (!left.isEmpty()) {
                console.tell(
                        "stopping what COMMAND has left in the background: "
                                + left.stream().map(Processes.Stat::toString).collect(Collectors.joining(", "))
                                + (waitsForBackground ? "" : "; --wait-for-background lets it finish"),
                        Map.of(
                                "warning",
                                "BackgroundStopped",
                                "pids",
                                left.stream().map(Processes.Stat::pid).toList()));
            } else if (waitsForBackground && child.session().isEmpty()) {
                console.tell("--wait-for-background has no effect on this system", Map.of("warning", "NoSession"));
            }
            return left.isEmpty();
        }
    }

    /** {@code leasehold gate}: checks the token of a lease, and runs COMMAND if no later token came before. */
    @Command(
            name = "gate",
            header = "Run COMMAND only if its lease is the latest that FILE has seen.",
            description = """
                    Use this command where a resource is written. All writers must use the same FILE. The gate refuses COMMAND if \
                    it has already seen a later token. That happens when a holder was paused and lost its lease without knowing \
                    it. The gate runs one COMMAND at a time.

                    If COMMAND computes new data from old data, it must also read the old data itself.

                    If leasehold is killed, COMMAND runs on. The next COMMAND waits until all processes of the earlier one have \
                    ended. After a second, leasehold prints their names on stderr. On systems without flock, such as macOS, it \
                    does not wait.

                    Never delete FILE, FILE.keys, FILE.lock or FILE.command, and never replace them by older copies.""",
            footer = "  leasehold exec orders -- leasehold gate orders.gate -- sh -c 'echo row >> orders.txt'",
            customSynopsis = "leasehold gate [--fence F] [--json] FILE -- COMMAND...")
    static final class GateCommand extends BaseCommand {

        /** A lock that a JVM has, in /proc/locks. */
        private static final Pattern LOCK = Pattern.compile("^\\d+: POSIX +\\w+ +WRITE (\\d+) ");

        @Parameters(index = "0", paramLabel = "FILE", description = """
                The gate stores the highest token that it has seen here.""")
        private Path file = Path.of("");

        @Parameters(index = "1..*", arity = "1..*", paramLabel = "COMMAND", description = """
                The command and its arguments, after --.""")
        private List<String> command = List.of();

        @Option(names = "--fence", paramLabel = "F", defaultValue = "${env:LEASEHOLD_FENCE}", description = """
                The fence of the lease. Default: $LEASEHOLD_FENCE, which leasehold exec sets.""")
        private String fence = "";

        @Mixin
        final ExitCode exitCodes = new ExitCode();

        private final AtomicBoolean isWaiting = new AtomicBoolean(true);

        @Override
        public Integer call() throws Exception {
            if (fence.isEmpty() || fence.startsWith("$")) {
                throw new IllegalArgumentException("there is no fence: set LEASEHOLD_FENCE or use --fence");
            }
            Fence parsed = Fence.parse(fence);
            requireNoReader(parsed);
            ChildProcess.Signals signals = new ChildProcess.Signals();
            CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS).execute(this::reportWriter);
            try {
                return FencingGate.file(file).write(parsed, () -> run(signals, parsed));
            } catch (InterruptedException e) {
                signals.throwIfReceived();
                throw e;
            } finally {
                isWaiting.set(false);
            }
        }

        /** The gate would let a reader pass at any time, because each seat has tokens of its own. */
        private static void requireNoReader(Fence fence) {
            if (RecipeKey.parse(fence.key())
                    .filter(key -> key.kind() == RecipeKey.Kind.READWRITE && key.part() == RecipeKey.Part.SEAT)
                    .isPresent()) {
                throw new IllegalArgumentException("'" + fence.key()
                        + "' is the lease of a reader, which allows no write; use 'leasehold exec --exclusive'");
            }
        }

        private int run(ChildProcess.Signals signals, Fence fence) throws InterruptedException {
            isWaiting.set(false);
            // COMMAND inherits the lock of FILE.command and keeps it if this process is killed
            ChildProcess child = ChildProcess.behindGate(file + ".command", command, console);
            signals.start(() -> child.begin(fence), name -> forward(child, name));
            return child.process().waitFor();
        }

        /** A terminal sends INT and HUP to COMMAND too, so they are not forwarded. */
        private static void forward(ChildProcess child, String name) {
            if (!name.equals("INT") && !name.equals("HUP")) {
                child.signal(name);
            }
        }

        private void reportWriter() {
            if (isWaiting.get()) {
                String message = "waiting for " + writer() + ", which writes through gate " + file;
                console.tell(message, Map.of("event", "Waiting"));
            }
        }

        /** The process that has locked the gate, if the kernel tells. */
        private String writer() {
            try (Stream<String> locks = Files.lines(Path.of("/proc/locks"))) {
                String inode = ":" + Files.getAttribute(Path.of(file + ".lock"), "unix:ino") + " ";
                return locks.filter(lock -> lock.contains(inode))
                        .map(LOCK::matcher)
                        .filter(Matcher::find)
                        .map(lock -> "process " + lock.group(1))
                        .findFirst()
                        .orElse("another process");
            } catch (IOException | UncheckedIOException e) {
                return "another process";
            }
        }
    }
}
