package io.leasehold.cli.base;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Gives each command its console, and the options {@code --json} and {@code --help}. A command returns its exit code. */
@Command(
        descriptionHeading = "%n",
        parameterListHeading = "%n",
        optionListHeading = "%nOptions:%n",
        footerHeading = "%nExample:%n")
public abstract class BaseCommand implements Callable<Integer> {

    @Option(names = "--json", description = "Print results and errors as JSON, one object per line.")
    protected boolean json;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = """
            Print this text.""")
    boolean help;

    /** {@code Main} sets it before the command runs. */
    public Console console = new Console(System.out, System.err);

    /** Prints a result as text, or with {@code --json} as an object. */
    protected final void print(String text, Object result) {
        if (json) {
            console.json(result);
        } else {
            console.line(text);
        }
    }
}
