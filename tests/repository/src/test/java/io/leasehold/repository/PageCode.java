package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.ToolProvider;

/**
 * Cuts blocks of Java out of a page, and compiles them as members of a {@link DrillInstance}. Classes of the page become nested classes. All of the code
 * can use the {@link DrillWork} in the static field {@code work}.
 */
record PageCode(String source) {

    private static final Pattern BLOCK = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL);
    private static final Pattern IMPORT = Pattern.compile("^import .*;$", Pattern.MULTILINE);
    private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();

    /** Shared, so that the jars are opened only once. */
    private static final JavaFileManager JARS = COMPILER.getStandardFileManager(null, null, null);

    /** Short examples leave out their imports. */
    private static final String PACKAGES = """
            java.nio.file java.time java.util java.util.concurrent
            io.leasehold io.leasehold.fencing io.leasehold.recipe io.leasehold.repository io.leasehold.spring
            org.springframework.boot org.springframework.boot.autoconfigure
            org.springframework.boot.jms.autoconfigure org.springframework.boot.jms org.springframework.context
            org.springframework.context.annotation org.springframework.data.mongodb org.springframework.http
            org.springframework.jms.annotation org.springframework.jms.config org.springframework.kafka.annotation
            org.springframework.kafka.config org.springframework.stereotype org.springframework.transaction.annotation
            org.springframework.scheduling.annotation org.springframework.web.bind.annotation""";

    /** Takes the first block of a how-to that contains each of the texts. */
    static PageCode of(String howTo, String... texts) {
        List<String> blocks = blocksIn(textOf(howTo));
        return ofBlocks(Stream.of(texts)
                .map(text -> blocks.stream()
                        .filter(block -> block.contains(text))
                        .findFirst()
                        .orElseThrow(() -> new AssertionError(howTo + " shows no code with " + text)))
                .toList());
    }

    static PageCode ofBlocks(List<String> blocks) {
        return new PageCode(blocks.stream()
                .map(block -> block.startsWith("@Bean") ? "@Configuration\nclass Beans {\n" + block + "}\n" : block)
                .collect(Collectors.joining()));
    }

    static List<String> blocksIn(String page) {
        return BLOCK.matcher(page).results().map(block -> block.group(1)).toList();
    }

    /** Returns the first code inside a sentence that begins like this. */
    static String inline(String howTo, String start) {
        return ManualTable.codeIn(BLOCK.matcher(textOf(howTo)).replaceAll("")).stream()
                .filter(code -> code.startsWith(start))
                .findFirst()
                .orElseThrow(() -> new AssertionError(howTo + " does not mention " + start));
    }

    /** Returns the first value that a how-to gives a property. */
    static String property(String howTo, String name) {
        return Pattern.compile(Pattern.quote(name) + "=(\\w+)")
                .matcher(textOf(howTo))
                .results()
                .findFirst()
                .orElseThrow(() -> new AssertionError(howTo + " does not set " + name))
                .group(1);
    }

    private static String textOf(String howTo) {
        return ManualTable.page("how-to/" + howTo + ".md");
    }

    /** Puts the reader's work in place of what stands for it, such as a {@code println}. */
    PageCode replacing(String regex, String replacement) {
        assertThat(source).containsPattern(regex);
        return new PageCode(source.replaceAll(regex, replacement));
    }

    /** Adds the reader's own code. The page's code goes where that says {@code SHOWN}, or else before it. */
    PageCode with(String own) {
        return new PageCode(own.contains("SHOWN") ? own.replace("SHOWN", source) : source + own);
    }

    Class<? extends DrillInstance> compile(Path directory) throws IOException, ClassNotFoundException {
        String imports = Stream.concat(
                        Stream.of(PACKAGES.split("\\s+")).map(name -> "import " + name + ".*;"),
                        IMPORT.matcher(source).results().map(MatchResult::group))
                .collect(Collectors.joining("\n"));
        String members =
                source.replaceAll("(?m)^(import|package) .*;$", "").replaceAll("(?m)^(public )?class ", "static $0");
        String whole = """
                package shown;
                %s
                public class Page extends DrillInstance {
                    static DrillWork work;
                    public Page(Setup setup) { super(setup); work = setup.work(); }
                %s
                }""".formatted(imports, members);
        Path classes = Files.createTempDirectory(directory, "page");
        StringWriter errors = new StringWriter();
        List<String> options = List.of("-proc:none", "-parameters", "-d", classes.toString());
        boolean isCompiled = COMPILER.getTask(
                        errors, JARS, null, options, null, List.of(new ShownCode.Source("Page", whole)))
                .call();
        assertThat(isCompiled).as("%s", errors).isTrue();
        return new URLClassLoader(
                        new URL[] {classes.toUri().toURL()}, getClass().getClassLoader())
                .loadClass("shown.Page")
                .asSubclass(DrillInstance.class);
    }
}
