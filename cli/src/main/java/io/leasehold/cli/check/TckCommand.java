package io.leasehold.cli.check;

import io.leasehold.cli.base.ExitCode;
import io.leasehold.cli.base.ProviderCommand;
import io.leasehold.tck.TckReport;
import io.leasehold.tck.TckRun;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasehold tck}: runs the TCK against a server. */
@Command(
        name = "tck",
        header = "Test a provider: which rules of the contract does it keep?",
        description = """
                This command tests the rules of docs/SPEC.md against a real back end. It takes minutes. Some rules need a \
                fault of the server. They stay untested, and the report says why.

                The tests use only keys with a random prefix, such as tck-5f0c6f3a1b2d4e88/. A file: directory may have other \
                keys; they are not changed. Some hundred small records stay behind. If the provider can delete records, \
                'leasehold forget tck- --idle 1m' deletes them.""",
        footer = "  leasehold tck file:///var/lib/app/leases")
public final class TckCommand extends ProviderCommand {

    @Parameters(arity = "0..1", paramLabel = "URI", description = """
            The provider. Default: --provider, --provider-file or $LEASEHOLD_PROVIDER.""")
    private String uri = "";

    @Option(names = "--ttl", paramLabel = "D", description = """
                    The ttl of most leases in the tests. Use a longer one on a busy machine. Default: twice the minimum of the \
                    provider, but at least 2s.""")
    private @Nullable Duration ttl;

    @Mixin
    final ExitCode exitCodes = new ExitCode();

    @Override
    public Integer call() {
        // no default, so that nobody fills the directory of their own leases with test records by mistake
        String named = named(uri, System.getenv())
                .orElseThrow(() -> new IllegalArgumentException("no provider is given; add its URI, such as local: or"
                        + " file:///var/lib/app/leases, or set LEASEHOLD_PROVIDER"));
        TckRun run = TckRun.against(named);
        if (ttl != null) {
            run.ttl(ttl);
        }
        TckReport report = run.run((test, done, total) -> console.progress(done + "/" + total + "  " + test));
        console.progress("");
        if (json) {
            console.line(report.json());
        } else {
            console.line(report.text().stripTrailing());
            console.line("keys   " + run.keyPrefix());
        }
        return report.hasFailures() ? ExitCode.CHECK_FAILED : ExitCode.OK;
    }
}
