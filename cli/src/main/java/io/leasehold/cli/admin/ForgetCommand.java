package io.leasehold.cli.admin;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.Forgotten;
import io.leasehold.LeaseClient;
import io.leasehold.cli.base.Arguments;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.cli.base.ProviderCommand;
import java.time.Duration;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasehold forget}: deletes the records of keys that nobody uses any more. */
@Command(
        name = "forget",
        header = "Delete the records of keys that nobody uses any more.",
        description = """
                If a deleted key is used again, it gets a higher token than before. The command does not delete keys that \
                somebody holds or waits for, and keys whose term was raised.

                Applications delete keys that nobody has used for 30 days. They do it once a day. If only short-lived \
                commands use your keys, run this command regularly, for example by cron.

                When a holder has died, its lease ends one ttl later. The command waits for that.""",
        footer = "  leasehold forget orders/ --idle 7d")
public final class ForgetCommand extends ProviderCommand {

    private static final Duration LONG_TIMEOUT = Duration.ofHours(24);
    private static final int ROUNDS = 3;

    @Parameters(paramLabel = "PREFIX", description = "Delete only keys that start with PREFIX; '' for all keys.")
    private String prefix = "";

    @Option(names = "--idle", required = true, paramLabel = "TIME", description = """
            Delete only keys whose last lease ended at least TIME ago, such as 7d. The minimum is 1m.""")
    private Duration idle = Duration.ZERO;

    @Override
    public Integer call() throws InterruptedException {
        Arguments.requireAtLeast(Duration.ofMinutes(1), "--idle", idle);
        try (LeaseClient client = openForgetting("this store cannot delete records")) {
            long keys = forget(client.admin());
            print("forgot " + KeyCount.text(keys), Map.of("forgotten", keys));
            return ExitCode.OK;
        }
    }

    /** Tries again for the leases of dead holders: they have ended when the client has seen them unchanged for their ttl. */
    private long forget(LeaseAdmin admin) throws InterruptedException {
        Forgotten last = admin.forget(prefix, idle, LONG_TIMEOUT);
        long keys = last.keys();
        for (int round = 1; round < ROUNDS && !last.retryAfter().isZero(); round++) {
            Thread.sleep(last.retryAfter().toMillis() + 1);
            last = admin.forget(prefix, idle, LONG_TIMEOUT);
            keys += last.keys();
        }
        return keys;
    }
}
