package io.leasehold.cli.show;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.cli.base.ProviderCommand;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code leasehold watch}: prints each change of one key. */
@Command(
        name = "watch",
        header = "Show each change of KEY until you interrupt it.",
        description = """
                Prints the current state, and then one line for each change. If the state changes twice in a short time, \
                the first change may be left out. A key that is free still names its last holder, so read the state too.""",
        footer = "  leasehold watch --json leader | jq -r '[.state, .holder] | @tsv'")
public final class WatchCommand extends ProviderCommand {

    @Parameters(paramLabel = "KEY", description = "The key.")
    private String key = "";

    private final CountDownLatch readerGone = new CountDownLatch(1);

    @Override
    public Integer call() throws InterruptedException {
        try (LeaseClient client = open()) {
            Watch watch = client.watch(key, this::print);
            readerGone.await();
            watch.close();
            return ExitCode.OK;
        }
    }

    private void print(LeaseRecord record) {
        RecordView view = new RecordView(record, Instant.now());
        print(view.now() + " " + view.line(), view.fields());
        if (console.isBroken()) {
            readerGone.countDown();
        }
    }
}
