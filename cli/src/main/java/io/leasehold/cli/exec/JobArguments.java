package io.leasehold.cli.exec;

import io.leasehold.cli.base.Console;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Separates the arguments of COMMAND from those of {@code exec}, {@code elect} and {@code gate} if the user wrote no {@code --} before COMMAND. */
public final class JobArguments {

    private static final String END = "--";

    private static final Pattern LAUNCHER =
            Pattern.compile("(ba|da|z)?sh|python[0-9.]*|perl|php|ruby|node|java|env|sudo|nice|timeout|.*/.*");

    private JobArguments() {}

    /**
     * Warns of a line such as {@code exec -- sh job.sh}, which locks the key {@code sh}. A {@code --} between the key and COMMAND says that it is meant.
     *
     * @return whether it has warned
     */
    public static boolean warnOfForgottenKey(CommandSpec ours, List<String> args, Console console) {
        int first = endOfLeadingOptions(ours, args);
        boolean followsEnd = first < args.size() && args.get(first).equals(END);
        List<String> words = args.subList(Math.min(args.size(), first + (followsEnd ? 1 : 0)), args.size());
        if (words.isEmpty()
                || (words.contains(END) && startOfCommand(ours, words) == words.size())
                || !words.get(0).matches("[!-~]+")
                || !Shell.isProgram(words.get(0))) {
            return false;
        }
        if (followsEnd || LAUNCHER.matcher(words.get(0)).matches()) {
            console.tell(
                    "'" + words.get(0)
                            + "' is taken as KEY, but it is a program; if you have forgotten the key, write KEY -- COMMAND",
                    Map.of("warning", "KeyIsProgram"));
            return true;
        }
        return false;
    }

    private static int endOfLeadingOptions(CommandSpec ours, List<String> args) {
        int first = 0;
        while (first < args.size()
                && args.get(first).startsWith("-")
                && !args.get(first).equals(END)) {
            first += takesValue(ours, args.get(first)) ? 2 : 1;
        }
        return first;
    }

    /**
     * Puts {@code --} before COMMAND, so that the job gets every word after its name.
     *
     * @param args what follows the name of our command
     */
    public static List<String> separate(CommandSpec ours, List<String> args) {
        List<String> separated = new ArrayList<>(args);
        int start = startOfCommand(ours, args);
        if (start < args.size()) {
            separated.add(start, END);
        }
        return separated;
    }

    /**
     * The words before COMMAND that look like options, without the values of ours. In a line without {@code --}, such as {@code rsync -e ssh}, those
     * behind KEY may be the job's. There only {@code -c} counts, as it does for flock.
     */
    public static List<String> optionsBeforeCommand(CommandSpec ours, List<String> args) {
        int surelyOurs = args.contains(END) ? args.indexOf(END) : endOfLeadingOptions(ours, args);
        return IntStream.range(0, startOfCommand(ours, args))
                .takeWhile(i -> !args.get(i).equals(END))
                .filter(i -> i < surelyOurs || args.get(i).matches("-c|--command"))
                .filter(i -> i == 0 || !takesValue(ours, args.get(i - 1)))
                .mapToObj(args::get)
                .filter(word -> word.startsWith("-"))
                .toList();
    }

    /** The index of the second word that is no option; the end if there is none before a {@code --}. */
    private static int startOfCommand(CommandSpec ours, List<String> args) {
        boolean hasKey = false;
        boolean isValue = false;
        for (int i = 0; i < args.size() && !args.get(i).equals(END); i++) {
            String word = args.get(i);
            if (!isValue && !word.matches("(?s)-[^0-9].*")) {
                if (hasKey) {
                    return i;
                }
                hasKey = true;
            }
            isValue = !isValue && takesValue(ours, word);
        }
        return args.size();
    }

    private static boolean takesValue(CommandSpec ours, String word) {
        OptionSpec option = ours.optionsMap().get(word.equals("-qE") ? "-E" : word);
        return option != null && option.arity().max() > 0;
    }
}
