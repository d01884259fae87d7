package io.leasehold.cli;

import io.leasehold.cli.base.BaseCommand;
import io.leasehold.cli.base.ExitCode;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code leasehold completion}: prints a script with which a shell completes commands and options. */
@Command(
        name = "completion",
        header = "Print the completion script for a shell.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  source <(leasehold completion)",
            "  leasehold completion fish >~/.config/fish/completions/leasehold.fish"
        })
final class CompletionCommand extends BaseCommand {

    @Parameters(index = "0", arity = "0..1", paramLabel = "SHELL", defaultValue = "bash", description = """
            bash, zsh or fish. Default: ${DEFAULT-VALUE}.""")
    private String shell = "";

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() {
        CommandLine leasehold = spec.root().commandLine();
        String script = switch (shell) {
            case "bash" -> AutoComplete.bash("leasehold", leasehold);
            case "zsh" -> zsh(leasehold);
            case "fish" -> fish(leasehold);
            default ->
                throw new IllegalArgumentException(
                        "there is no completion for '" + shell + "'; choose from bash, zsh, fish");
        };
        print(script, Map.of("shell", shell, "script", script));
        return ExitCode.OK;
    }

    /** The script for bash in a form that zsh loads when it completes the command for the first time. */
    private static String zsh(CommandLine leasehold) {
        return "#compdef leasehold\n" + AutoComplete.bash("leasehold", leasehold) + """

                if [ "${funcstack[1]}" = _leasehold ]; then
                  _bash_complete -o default -F _complete_leasehold
                fi
                """;
    }

    private static String fish(CommandLine leasehold) {
        StringBuilder script = new StringBuilder("# Completions of leasehold for fish\n");
        addFish(script, leasehold, List.of());
        return script.toString();
    }

    /** Adds a line for each subcommand and each option of a command that was named by these words. */
    private static void addFish(StringBuilder script, CommandLine command, List<String> words) {
        Map<String, CommandLine> subcommands = command.getSubcommands();
        Stream<String> named = words.stream().map(word -> "__fish_seen_subcommand_from " + word);
        Stream<String> notYet = subcommands.isEmpty()
                ? Stream.of()
                : Stream.of("not __fish_seen_subcommand_from " + String.join(" ", subcommands.keySet()));
        String line = "complete -c leasehold -n '"
                + String.join("; and ", Stream.concat(named, notYet).toList()) + "'";
        subcommands.forEach((name, subcommand) -> {
            String[] header = subcommand.getCommandSpec().usageMessage().header();
            script.append("%s -f -a %s -d %s\n".formatted(line, name, quotedSentence(header)));
        });
        for (OptionSpec option : command.getCommandSpec().options()) {
            script.append(line);
            for (String name : option.names()) {
                script.append(name.startsWith("--") ? " -l " + name.substring(2) : " -s " + name.substring(1));
            }
            if (option.arity().max() > 0) {
                boolean isPath = option.paramLabel().matches("FILE|DIR");
                script.append(isPath ? " -r" : " -x");
            }
            script.append(" -d ").append(quotedSentence(option.description())).append('\n');
        }
        subcommands.forEach((name, subcommand) -> addFish(
                script,
                subcommand,
                Stream.concat(words.stream(), Stream.of(name)).toList()));
    }

    /** The first sentence of a text, without its full stop, as fish reads it. */
    private static String quotedSentence(String[] text) {
        String sentence = text.length == 0 ? "" : text[0].split("\\.(\\s|$)", 2)[0];
        return "'" + sentence.replace("\\", "\\\\").replace("'", "\\'") + "'";
    }
}
