package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What all documents show: code compiles with the dependencies that they name, links lead somewhere, named commands exist, and no command hides from {@code build/shown}, which runs them. */
class DocumentedCodeTest {

    private static final Pattern COMMAND = Pattern.compile("\\./leasehold ([a-z][a-z-]*)");
    private static final Pattern BLOCK =
            Pattern.compile("^ *```(\\S*)\\n(.*?)^ *```$", Pattern.MULTILINE | Pattern.DOTALL);
    private static final Pattern LOOKS_LIKE_A_COMMAND =
            Pattern.compile("^ *(\\$ |\\./|(mvn|java|docker|leasehold) )", Pattern.MULTILINE);
    private static final Pattern EXCERPT =
            Pattern.compile("<!-- (\\S+) -->\n```(?:java|kotlin)\n(.*?)```", Pattern.DOTALL);
    private static final Pattern JAVADOC_EXAMPLE =
            Pattern.compile("<pre>(?:\\{@code\n)?(.*?)(?: *\\* \\})?</pre>", Pattern.DOTALL);
    private static final Pattern LINK = Pattern.compile("\\]\\((?!http)([^)#]*)(?:#([^)]*))?\\)");
    private static final Pattern HEADING = Pattern.compile("^#+ (.*)$", Pattern.MULTILINE);
    private static final Path ROOT = Path.of("../..");

    @TempDir
    Path classes;

    static Stream<Path> documents() {
        return documentsIn(ROOT).stream();
    }

    private static List<Path> documentsIn(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted()
                    .flatMap(entry -> Files.isDirectory(entry)
                            ? isSource(entry) ? documentsIn(entry).stream() : Stream.of()
                            : Stream.of(entry).filter(file -> file.toString().endsWith(".md")))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean isSource(Path directory) {
        String name = directory.getFileName().toString();
        return !name.startsWith(".") && !name.equals("target");
    }

    @ParameterizedTest
    @MethodSource("documents")
    void codeThatStandsForItselfCompiles(Path document) throws IOException {
        for (ShownCode code : ShownCode.in(document)) {
            assertThat(code.errors(classes))
                    .as("%s: %s", document, code.source())
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @MethodSource("documents")
    void allOtherCodeStandsInTheFileThatItNames(Path document) throws IOException {
        String text = Files.readString(document);
        List<MatchResult> excerpts = EXCERPT.matcher(text).results().toList();
        for (MatchResult excerpt : excerpts) {
            requireExcerpt(excerpt.group(2), ROOT.resolve(excerpt.group(1)));
        }
        assertThat(BLOCK.matcher(text).results().filter(block -> block.group(1).matches("java|kotlin")))
                .as("blocks of code; each needs a comment that names the file it is from, or a form of ShownCode")
                .hasSize(excerpts.size() + ShownCode.in(document).size());
    }

    @Test
    void eachJavadocExampleOfTheRecipesAndGatesStandsInItsTest() throws IOException {
        List<String> examples = MainSources.files("api").stream()
                .filter(file ->
                        file.getParent().endsWith("recipe") || file.getParent().endsWith("fencing"))
                .flatMap(file -> JAVADOC_EXAMPLE.matcher(MainSources.text(file)).results())
                .map(example -> example.group(1).replaceAll("(?m)^ *\\* ?", ""))
                .toList();
        assertThat(examples).anyMatch(code -> code.contains("SingleWriter.open"));
        assertThat(examples).anyMatch(code -> code.contains("JdbcFencingGate.on"));
        for (String example : examples) {
            requireExcerpt(example, Path.of("src/test/java/io/leasehold/repository/JavadocExamplesTest.java"));
        }
    }

    /** An excerpt may leave out the indentation of the enclosing classes. */
    private static void requireExcerpt(String shown, Path file) throws IOException {
        assertThat(Files.readString(file)).containsAnyOf(shown, indented(shown, 4), indented(shown, 8));
    }

    private static String indented(String code, int spaces) {
        return code.replaceAll("(?m)^(?=.)", " ".repeat(spaces));
    }

    @ParameterizedTest
    @MethodSource("documents")
    void aBlockThatIsNotRunShowsNoCommand(Path document) throws IOException {
        assertThat(BLOCK.matcher(Files.readString(document)).results())
                .filteredOn(block -> !block.group(1).equals("sh"))
                .allSatisfy(block -> assertThat(block.group(2)).doesNotContainPattern(LOOKS_LIKE_A_COMMAND));
    }

    @ParameterizedTest
    @MethodSource("documents")
    void itsLinksLeadSomewhere(Path document) throws IOException {
        List<String> broken = new ArrayList<>();
        for (MatchResult link :
                LINK.matcher(Files.readString(document)).results().toList()) {
            Path target = link.group(1).isEmpty() ? document : document.resolveSibling(link.group(1));
            if (!Files.exists(target)
                    || (link.group(2) != null && !anchorsOf(target).contains(link.group(2)))) {
                broken.add(link.group());
            }
        }
        assertThat(broken)
                .as("links of %s to a missing file or heading", document)
                .isEmpty();
    }

    /** The anchors that GitHub makes of the headings. */
    static List<String> anchorsOf(Path document) throws IOException {
        String withoutBlocks = BLOCK.matcher(Files.readString(document)).replaceAll("");
        return HEADING.matcher(withoutBlocks)
                .results()
                .map(heading -> heading.group(1)
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^a-z0-9_ -]", "")
                        .replace(' ', '-'))
                .toList();
    }

    @Test
    void theDocumentsAreFound() {
        assertThat(documents()).contains(ROOT.resolve("README.md"), ROOT.resolve("provider-local/README.md"));
        assertThat(ManualTest.pages())
                .contains(ROOT.resolve("docs/start/plain-java.md"), ROOT.resolve("docs/operate/raft.md"));
    }

    @Test
    void theCompilerIsAsked() {
        assertThat(ShownCode.body("", "", "java.util.*", "Lost lost = null;").errors(classes))
                .contains("Lost");
        assertThat(ShownCode.body("", "int one", "java.util.*", "int two = one;")
                        .errors(classes))
                .isEmpty();
    }

    @Test
    void theCommandsThatTheDocumentsNameExist() throws IOException {
        Set<String> named = new TreeSet<>();
        for (Path document : documents().toList()) {
            COMMAND.matcher(Files.readString(document)).results().forEach(match -> named.add(match.group(1)));
        }
        assertThat(named).contains("exec", "tck").isSubsetOf(commandsInTheHelp());
    }

    private static List<String> commandsInTheHelp() throws IOException {
        Process help = new ProcessBuilder(CommandLine.of("--help"))
                .redirectErrorStream(true)
                .start();
        try (BufferedReader text = help.inputReader()) {
            return text.lines()
                    .filter(line -> line.matches(" {2}[a-z-]+ {2}.*"))
                    .map(line -> line.strip().split(" ", 2)[0])
                    .toList();
        }
    }
}
