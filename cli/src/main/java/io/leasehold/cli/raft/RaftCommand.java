package io.leasehold.cli.raft;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.cli.base.Console;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.raft.RaftGroup;
import io.leasehold.raft.RaftMember;
import io.leasehold.raft.member.DamagedFileException;
import io.leasehold.raft.member.RaftLeaseNode;
import io.leasehold.raft.member.RaftNodeConfig;
import io.leasehold.raft.member.RaftNotReadyException;
import io.leasehold.raft.member.RaftRepair;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasehold raft}: runs a member of a Raft group, and operates a group. Each of its methods is a command. */
@Command(
        name = "raft",
        mixinStandardHelpOptions = true,
        header = "Run and operate a Raft group, which stores leases without any other server.",
        footerHeading = "%nExample, on each of three machines with its own --id:%n",
        footer = """
                  leasehold raft start --id n1 --directory /var/lib/leasehold \\
                    --peers n1=host1:9701,n2=host2:9701,n3=host3:9701 \\
                    --set unprotected=allowed
                That lets everybody in, so use it only in a trusted network.
                For TLS, see docs/operate/raft.md. Clients use the group like this:
                  leasehold exec --provider raft://host1:9701,host2:9701,host3:9701 \\
                    nightly-report -- ./job.sh""")
public final class RaftCommand {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);
    private static final long POLL_PERIOD_MILLIS = 200;

    /** Longer than an election. */
    private static final Duration SERVE_TIMEOUT = Duration.ofSeconds(5);

    private final Console console;

    public RaftCommand(Console console) {
        this.console = console;
    }

    /** The group that a command operates. */
    static final class GroupOption {

        @Option(
                names = {"-p", "--provider"},
                paramLabel = "URI",
                required = true,
                defaultValue = "${env:LEASEHOLD_PROVIDER}",
                description = "The group, as raft://host:port,host:port. Default: $LEASEHOLD_PROVIDER.")
        private String uri = "";

        RaftGroup open() {
            return RaftGroup.open(uri);
        }
    }

    @Command(mixinStandardHelpOptions = true, header = "Show how each member is.", description = """
                    BEHIND is the number of log entries that a member still has to apply. CERTIFICATE is the last day of its \
                    certificate. The exit code is 69 if the group cannot serve.""")
    int status(
            @Mixin GroupOption option,
            @Option(names = "--json", description = "Print one line of JSON for each member, with more fields.")
                    boolean json,
            @Option(names = "--wait", paramLabel = "TIME", defaultValue = "0", description = """
                            Wait until there is a leader, and all members are ready. If that takes longer than TIME, the exit \
                            code is 69.""") Duration wait)
            throws InterruptedException {
        try (RaftGroup group = option.open()) {
            long start = System.nanoTime();
            GroupStatus status = ask(group);
            while (!(status.serves() && status.isWhole())
                    && Duration.ofNanos(System.nanoTime() - start).compareTo(wait) < 0) {
                TimeUnit.MILLISECONDS.sleep(POLL_PERIOD_MILLIS);
                status = ask(group);
            }
            if (json) {
                status.members().forEach(console::json);
            } else {
                console.table(status.table());
            }
            if (!status.serves()) {
                throw new LeaseUnavailableException("the group cannot serve: " + status.obstacle());
            }
            return wait.isZero() || status.isWhole() ? ExitCode.OK : ExitCode.UNAVAILABLE;
        }
    }

    private static GroupStatus ask(RaftGroup group) throws InterruptedException {
        return GroupStatus.ask(() -> serves(group), () -> group.status(STATUS_TIMEOUT));
    }

    /** A leader that has lost its majority goes on calling itself the leader for a while. A read needs the majority. */
    private static boolean serves(RaftGroup group) {
        try {
            group.awaitLeader(SERVE_TIMEOUT);
            return true;
        } catch (LeaseUnavailableException e) {
            return false;
        }
    }

    @Command(mixinStandardHelpOptions = true, header = "Make member ID the leader.")
    void transfer(
            @Mixin GroupOption option,
            @Parameters(paramLabel = "ID", description = "The id of a member that votes.") String id)
            throws InterruptedException {
        try (RaftGroup group = option.open()) {
            console.line(group.transfer(id, TIMEOUT));
        }
    }

    @Command(mixinStandardHelpOptions = true, header = "Add a member that runs with --join. It votes when it is ready.")
    void add(
            @Mixin GroupOption option,
            @Parameters(paramLabel = "MEMBER", description = "id=host:port, as in its own --peers.") String member)
            throws InterruptedException {
        try (RaftGroup group = option.open()) {
            console.line(group.add(RaftMember.parse(member), TIMEOUT));
        }
    }

    @Command(mixinStandardHelpOptions = true, header = "Remove member ID, unless the others would have no majority.")
    void remove(
            @Mixin GroupOption option, @Parameters(paramLabel = "ID", description = "The id of a member.") String id)
            throws InterruptedException {
        try (RaftGroup group = option.open()) {
            console.line(group.remove(id, TIMEOUT));
        }
    }

    @Command(mixinStandardHelpOptions = true, header = "Make the leader write a snapshot and delete its old log.")
    void snapshot(@Mixin GroupOption option) throws InterruptedException {
        try (RaftGroup group = option.open()) {
            console.line(group.snapshot(TIMEOUT));
        }
    }

    @Command(
            mixinStandardHelpOptions = true,
            header = "Prepare a member whose data are damaged or lost to get them from its peers.",
            description = """
            Run it on the member's machine, as its user, with the options of 'raft start', while the member is stopped. The other \
            members need a majority. Then start the member as usual. It keeps its id, and votes when it has caught up.""")
    int restore(@Mixin RaftMemberOptions member) throws Exception {
        return unlessRefused(console, () -> {
            console.line(RaftRepair.restore(member.config(), TIMEOUT));
            return ExitCode.OK;
        });
    }

    @Command(
            mixinStandardHelpOptions = true,
            header = "Make this member the only one of a group whose majority is lost for good.",
            description = """
            Stop all members that are left. Run it for one of them only, as its user, with the options of 'raft start'. Start \
            that member when your longest ttl plus lock delay has passed since the majority was lost. \
            Its tokens are above all earlier ones of the same term. For each further member, run 'raft restore', \
            'raft start --join' and 'raft add'.""")
    int recover(@Mixin RaftMemberOptions member) throws Exception {
        return unlessRefused(console, () -> {
            console.line(RaftRepair.recover(member.config()));
            return ExitCode.OK;
        });
    }

    /** A member refuses a directory with a message for its operator, which needs no class name. */
    private static int unlessRefused(Console console, Callable<Integer> action) throws Exception {
        try {
            return action.call();
        } catch (IllegalStateException e) {
            boolean isDamaged = e instanceof DamagedFileException;
            int exitCode = isDamaged ? ExitCode.INVALID_RECORD : ExitCode.of(e);
            console.tell(
                    String.valueOf(e.getMessage()),
                    Map.of("error", isDamaged ? "DamagedFile" : "IllegalState", "exitCode", exitCode));
            return exitCode;
        }
    }

    /** {@code leasehold raft start}. */
    @Command(
            name = "start",
            mixinStandardHelpOptions = true,
            header = "Run a member until it gets SIGINT or SIGTERM. Then it hands over its leadership and ends.",
            description = """
                    A member has more settings, such as TLS. Give them with --set, as environment variables or in a file. The \
                    README of raft-member lists them.""")
    public static final class Start implements Callable<Integer> {

        private static final Duration REPORT_PERIOD = Duration.ofSeconds(10);

        @Mixin
        private RaftMemberOptions member = new RaftMemberOptions();

        private final Console console;

        public Start(Console console) {
            this.console = console;
        }

        @Override
        public Integer call() throws Exception {
            return unlessRefused(console, this::run);
        }

        private int run() throws IOException, InterruptedException {
            RaftNodeConfig config = member.config();
            try (RaftLeaseNode node = RaftLeaseNode.start(config)) {
                Thread.setDefaultUncaughtExceptionHandler(Start::halt);
                Runtime.getRuntime().addShutdownHook(new Thread(node::close, "leasehold-raft-end"));
                console.line(
                        config + " runs, process " + ProcessHandle.current().pid());
                node.onLeaderChange(leader -> console.line(leader.map(
                                known -> "the leader is " + known.member().id() + " in raft term " + known.raftTerm())
                        .orElse("there is no leader")));
                awaitReady(node);
                while (!node.isClosed()) {
                    TimeUnit.MILLISECONDS.sleep(500);
                }
                return ExitCode.UNAVAILABLE;
            }
        }

        /** A member that has lost one of its threads would stay and serve nobody. A supervisor can start it again. */
        private static void halt(Thread thread, Throwable failure) {
            try {
                LoggerFactory.getLogger(Start.class)
                        .error("the member stops, because {} has failed", thread.getName(), failure);
            } finally {
                Runtime.getRuntime().halt(ExitCode.UNAVAILABLE);
            }
        }

        private void awaitReady(RaftLeaseNode node) throws InterruptedException {
            while (!node.isClosed()) {
                try {
                    node.awaitReady(REPORT_PERIOD);
                    console.line(node.nodeId() + " is ready");
                    return;
                } catch (RaftNotReadyException e) {
                    console.line(String.valueOf(e.getMessage()));
                }
            }
        }
    }
}
