package io.leasehold.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A version of Leasehold that runs in processes of its own. */
record Build(String classPath) {

    static final Build TODAY = new Build(System.getProperty("java.class.path"));
    static final String MAIN = "io.leasehold.cli.Main";

    /** How a process ended. */
    record Result(int exitCode, String out, String err) {

        String requireSuccess() {
            assertThat(exitCode).as("the exit code after%n%s%s", out, err).isZero();
            return out;
        }
    }

    /** The words that start a JVM. The first argument is a main class or a source file. */
    List<String> java(String... arguments) {
        List<String> words = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dfile.encoding=UTF-8",
                "-Dsun.stdout.encoding=UTF-8",
                "-Dstdout.encoding=UTF-8",
                "-cp",
                classPath));
        words.addAll(List.of(arguments));
        return words;
    }

    Result leasehold(String... arguments) throws IOException, InterruptedException {
        List<String> words = java(MAIN);
        words.addAll(List.of(arguments));
        return run(words);
    }

    /** Runs today's command without the start of a JVM. The command has no Java API. */
    static Result inThisJvm(String... arguments) throws ReflectiveOperationException {
        Method run = Class.forName(MAIN).getDeclaredMethod("run", String[].class, PrintStream.class, PrintStream.class);
        run.setAccessible(true);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int exitCode =
                (int) run.invoke(null, arguments, new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8));
        return new Result(exitCode, out.toString(UTF_8), err.toString(UTF_8));
    }

    static Result run(List<String> words) throws IOException, InterruptedException {
        Path out = Files.createTempFile("leasehold-", ".out");
        Path err = Files.createTempFile("leasehold-", ".err");
        Process process = new ProcessBuilder(words)
                .redirectOutput(out.toFile())
                .redirectError(err.toFile())
                .start();
        try {
            return new Result(process.waitFor(), Files.readString(out), Files.readString(err));
        } finally {
            process.destroyForcibly().waitFor();
            Files.delete(out);
            Files.delete(err);
        }
    }
}
