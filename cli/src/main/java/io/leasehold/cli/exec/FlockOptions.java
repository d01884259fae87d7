package io.leasehold.cli.exec;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.UnmatchedArgumentException;

/** Tells somebody who is used to flock(1) what to write in place of its options. */
public final class FlockOptions {

    private FlockOptions() {}

    /** Throws if one of the options is flock's and not ours. */
    public static void refuse(CommandLine command, List<String> options) {
        if (options.contains("-h") || options.contains("--help")) {
            return;
        }
        String where = command.getCommand() instanceof ExecCommand ? "" : " with 'leasehold exec'";
        String message = options.stream()
                .flatMap(FlockOptions::names)
                .distinct()
                .flatMap(name ->
                        advice(name, where).map(advice -> "'" + name + "' is an option of flock: " + advice).stream())
                .collect(Collectors.joining("; "));
        if (!message.isEmpty()) {
            throw new UnmatchedArgumentException(command, message);
        }
    }

    /** Splits a word such as {@code -xw10}. */
    private static Stream<String> names(String word) {
        return word.matches("-[qnsxeuoF]*(c|[wE]=?[0-9.]*)?")
                ? word.chars().filter(Character::isLetter).mapToObj(letter -> "-" + (char) letter)
                : Stream.of(word.split("=", 2)[0]);
    }

    private static Optional<String> advice(String name, String where) {
        return Optional.ofNullable(
                switch (name) {
                    case "-n", "--nb", "--nonblock", "--nonblocking" -> "use --wait 0" + where;
                    case "-w", "--timeout" -> "use --wait TIME" + where + ", such as --wait 10s";
                    case "-c", "--command" -> "end the line with -- sh -c 'COMMAND'";
                    case "-s" -> "use --shared" + where + ", and give the writers --exclusive";
                    case "-x", "-e" -> "leave it out, or use --exclusive" + where + " if other jobs have --shared";
                    case "-u", "--unlock" -> "a lease ends with its COMMAND, or by 'leasehold revoke'";
                    case "-o", "--close", "-F", "--no-fork" -> "leave it out";
                    default -> null;
                });
    }
}
