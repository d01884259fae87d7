package io.leasehold.benchmarks;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Starts other JVMs that run a subcommand of this program. On Linux they end when this JVM ends, even by {@code kill -9}. */
final class ChildJvm {

    private static final String HEAP = "-Xmx512m";
    private static final String HEAP_OF_SUITES = "-Xmx1g";

    private static final Path SETPRIV = Path.of("/usr/bin/setpriv");

    private ChildJvm() {}

    static Process start(String... arguments) throws IOException {
        return new ProcessBuilder(endingWithThisJvm(command(Benchmarks.class.getName(), List.of(arguments))))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** Runs suites on this JVM's terminal, and returns the exit code. If this JVM is stopped, the child gets the time to remove its servers. */
    static int runSuites(List<String> arguments) throws IOException, InterruptedException {
        List<String> command = command(Benchmarks.class.getName(), arguments);
        command.set(command.indexOf(HEAP), HEAP_OF_SUITES);
        Process child =
                new ProcessBuilder(endingWithThisJvm(command)).inheritIO().start();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            child.destroy();
            child.onExit().join();
        }));
        return child.waitFor();
    }

    /** Runs a subcommand and returns the figures that it writes. Its last argument is the directory for them. */
    static List<Figure> figuresOf(String... arguments) throws IOException {
        Path directory = Server.newDirectory();
        String[] all = Arrays.copyOf(arguments, arguments.length + 1);
        all[arguments.length] = directory.toString();
        Process child = start(all);
        try (BufferedReader output = child.inputReader()) {
            output.lines().forEach(System.out::println);
            Path figures = directory.resolve("child.json");
            if (Files.notExists(figures)) {
                throw new IllegalStateException("the process for " + String.join(" ", all) + " has failed");
            }
            child.onExit().join();
            return Run.read(figures).figures();
        } finally {
            Server.delete(directory);
        }
    }

    /** In the child: writes the figures and ends this JVM. The threads of a rival may still run. */
    static void finish(List<Figure> figures, String directory) throws IOException {
        new Run("child", Map.of(), figures).write(Path.of(directory));
        Runtime.getRuntime().halt(0);
    }

    /** The command line of a JVM that has the class path and the options {@code -XX} of this one. */
    static List<String> command(String mainClass, List<String> arguments) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(options());
        command.addAll(List.of("-cp", classPath(), mainClass));
        command.addAll(arguments);
        return command;
    }

    /** The options of such a JVM. */
    static List<String> options() {
        List<String> options = new ArrayList<>();
        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(option -> option.startsWith("-XX:"))
                .forEach(options::add);
        options.addAll(List.of(HEAP, "-Dorg.slf4j.simpleLogger.defaultLogLevel=error"));
        Stream.of("aws.accessKeyId", "aws.secretAccessKey")
                .filter(name -> System.getProperty(name) != null)
                .forEach(name -> options.add("-D" + name + "=" + System.getProperty(name)));
        return options;
    }

    /** Absolute, because a server has another working directory. */
    private static String classPath() {
        return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .map(entry -> Path.of(entry).toAbsolutePath().toString())
                .collect(Collectors.joining(File.pathSeparator));
    }

    /** Lets the system kill a program when the thread that started it ends, if the system can do that. */
    static List<String> endingWithThisJvm(List<String> command) {
        Stream<String> prefix =
                Files.isExecutable(SETPRIV) ? Stream.of(SETPRIV.toString(), "--pdeathsig", "KILL") : Stream.of();
        return Stream.concat(prefix, command.stream()).toList();
    }
}
