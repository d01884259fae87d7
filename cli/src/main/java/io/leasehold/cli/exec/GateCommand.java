package io.leasehold.cli.exec;

import io.leasehold.Fence;
import io.leasehold.cli.base.BaseCommand;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.cli.base.Signals;
import io.leasehold.fencing.FencingGate;
import io.leasehold.recipe.RecipeKey;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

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
public final class GateCommand extends BaseCommand {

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
        Signals signals = new Signals();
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

    private int run(Signals signals, Fence fence) throws InterruptedException {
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
