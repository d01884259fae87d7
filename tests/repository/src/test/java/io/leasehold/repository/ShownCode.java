package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/**
 * A block of Java that stands for itself. The comment above it has one of these forms:
 *
 * <ul>
 *   <li>{@code Body of a method. Given: PARAMETERS. Imports: NAMES}. It can be run if it is given nothing.
 *   <li>{@code A whole program that prints: TEXT}. It is run until it has printed that.
 *   <li>{@code A bean of a Spring Boot application}. An application starts with it, and acquires a lease.
 * </ul>
 *
 * @param above the page above the block. The code gets the dependencies and the blocks of properties that stand there, and no others
 * @param awaited what a program prints; empty for code that ends by itself
 */
record ShownCode(String above, String mainClass, String source, Optional<String> awaited) {

    private static final Pattern BLOCK = Pattern.compile(
            "<!-- (?:Body of a method[a-zA-Z ]*\\.(?: Given: ([^\n]*?)\\.)? Imports: ([^>\n]*)"
                    + "|A whole program that prints: ([^\n]*)"
                    + "|A bean of a Spring Boot application) -->\n```java\n(.*?)```",
            Pattern.DOTALL);
    private static final Pattern PROPERTIES = Pattern.compile("```properties\n(.*?)```", Pattern.DOTALL);

    private static final String SPRING_APPLICATION = """
            @org.springframework.boot.autoconfigure.EnableAutoConfiguration
            @org.springframework.scheduling.annotation.EnableScheduling
            class Shown {
                public static void main(String[] arguments) throws Exception {
                    var application = new org.springframework.boot.SpringApplication(Shown.class, %s.class);
                    application.setDefaultProperties(java.util.Map.of("leasehold.uri", "local:shown"));
                    try (var beans = application.run()) {
                        beans.getBean(io.leasehold.LeaseClient.class).tryAcquire("shown").orElseThrow().close();
                    }
                }
            }
            """;

    static List<ShownCode> in(Path document) throws IOException {
        String text = Files.readString(document);
        return BLOCK.matcher(text)
                .results()
                .map(block -> of(setupOf(document, block) + text.substring(0, block.start()), block))
                .toList();
    }

    /** The how-to and reference pages build on the project of a start page, and name only what they add to it. */
    private static String setupOf(Path document, MatchResult block) {
        if (Stream.of("../../docs/how-to", "../../docs/reference").noneMatch(document::startsWith)) {
            return "";
        }
        boolean isBean = block.group(2) == null && block.group(3) == null;
        return ManualTable.page(isBean ? "start/spring-boot.md" : "start/plain-java.md");
    }

    private static ShownCode of(String above, MatchResult block) {
        String code = block.group(4);
        if (block.group(2) != null) {
            return body(above, Objects.requireNonNullElse(block.group(1), ""), block.group(2), code);
        }
        String firstClass = first("^(?:public )?class (\\w+)", code);
        if (block.group(3) != null) {
            String mainClass = first("^package (\\S+);", code) + "." + firstClass;
            return new ShownCode(above, mainClass, code, Optional.of(block.group(3)));
        }
        return new ShownCode(above, "Shown", code + SPRING_APPLICATION.formatted(firstClass), Optional.empty());
    }

    /** The body of a method that throws Exception. With parameters, that method is no {@code main} that Java can start. */
    static ShownCode body(String above, String given, String imports, String body) {
        String heads = Stream.of(imports.split(","))
                .map(name -> "import " + name.strip() + ";\n")
                .collect(Collectors.joining());
        String source = "%sclass Shown { public static void main(%s) throws Exception {\n%s} }"
                .formatted(heads, given.isEmpty() ? "String[] arguments" : given, body);
        return new ShownCode(above, "Shown", source, Optional.empty());
    }

    private static String first(String pattern, String code) {
        return Pattern.compile(pattern, Pattern.MULTILINE)
                .matcher(code)
                .results()
                .findFirst()
                .orElseThrow(() -> new AssertionError("nothing matches " + pattern + " in:\n" + code))
                .group(1);
    }

    /** What the compiler says; empty if nothing. */
    String errors(Path directory) {
        StringWriter errors = new StringWriter();
        List<String> options =
                List.of("-proc:none", "-parameters", "-d", directory.toString(), "-cp", classPath(directory));
        boolean compiled = ToolProvider.getSystemJavaCompiler()
                .getTask(errors, null, null, options, null, List.of(new Source(mainClass, source)))
                .call();
        return compiled ? "" : errors.toString();
    }

    /** Runs what {@link #errors} compiled, in a JVM of its own whose files go to that directory. */
    void run(Path directory) throws IOException, InterruptedException {
        Files.write(
                directory.resolve("application.properties"),
                PROPERTIES.matcher(above).results().map(block -> block.group(1)).toList());
        Process jvm = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-ea",
                        "-Djava.io.tmpdir=" + directory,
                        "-cp",
                        classPath(directory),
                        mainClass)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        // the test's timeout cannot interrupt the read of a pipe
        var unused = jvm.onExit()
                .orTimeout(2, TimeUnit.MINUTES)
                .whenComplete((ended, late) -> jvm.toHandle().destroyForcibly());
        try {
            String output = outputOf(jvm);
            if (awaited.isPresent()) {
                assertThat(output).as(source).contains(awaited.get());
            } else {
                assertThat(jvm.waitFor()).as("%s%nprints:%n%s", source, output).isZero();
            }
        } finally {
            jvm.destroyForcibly().waitFor();
        }
    }

    private String outputOf(Process jvm) throws IOException {
        StringBuilder output = new StringBuilder();
        try (BufferedReader lines = jvm.inputReader()) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                output.append(line).append('\n');
                if (awaited.filter(line::contains).isPresent()) {
                    break;
                }
            }
        }
        return output.toString();
    }

    private String classPath(Path directory) {
        return directory + File.pathSeparator + NamedDependencies.classPathOf(above);
    }

    static final class Source extends SimpleJavaFileObject {
        private final String text;

        Source(String className, String text) {
            super(URI.create("string:///" + className.replace('.', '/') + ".java"), JavaFileObject.Kind.SOURCE);
            this.text = text;
        }

        @Override
        public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return text;
        }
    }
}
