package io.leasehold.compatibility;

import java.io.PrintStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Lists the commands with their flags, arguments and exit codes. Flags that the help hides count too. */
final class CommandSurface {

    private final List<String> lines = new ArrayList<>();

    private CommandSurface() {}

    static Collection<String> list() throws ReflectiveOperationException {
        CommandSpec root = root().getCommandSpec();
        CommandSurface surface = new CommandSurface();
        surface.list("leasehold", root);
        for (String codes : root.usageMessage().exitCodeList().keySet()) {
            for (String code : codes.split(", ")) {
                surface.lines.add("leasehold: exit code " + code);
            }
        }
        return surface.lines;
    }

    /** The command has no Java API. */
    private static CommandLine root() throws ReflectiveOperationException {
        Method all = Stream.of(Class.forName(Build.MAIN).getDeclaredMethods())
                .filter(method -> method.getName().equals("all"))
                .findFirst()
                .orElseThrow();
        Class<?> console = all.getParameterTypes()[0]; // its package is internal, and may differ between releases
        Constructor<?> constructor =
                console.getDeclaredConstructor(PrintStream.class, PrintStream.class, String[].class);
        constructor.setAccessible(true);
        all.setAccessible(true);
        return (CommandLine) all.invoke(null, constructor.newInstance(System.out, System.err, new String[0]));
    }

    private void list(String name, CommandSpec command) {
        lines.add(name + ": command");
        for (OptionSpec option : command.options()) {
            for (String flag : option.names()) {
                lines.add(name + ": " + flag + (option.arity().max() > 0 ? " VALUE" : ""));
            }
            if (option.required()) {
                lines.add(name + Surface.DEMAND + option.longestName());
            }
        }
        for (PositionalParamSpec argument : command.positionalParameters()) {
            String text = "argument " + (argument.index().min() + 1);
            lines.add(name + ": " + text + (argument.isMultiValue() ? " and more" : ""));
            if (argument.arity().min() > 0) {
                lines.add(name + Surface.DEMAND + text);
            }
        }
        command.subcommands().forEach((word, sub) -> list(name + " " + word, sub.getCommandSpec()));
    }
}
