package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.leasehold.client.SimulatedClientCode;
import io.leasehold.recipe.SimulatedRecipes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/**
 * Compiles and loads other versions of the client and the protocol. The public API and the stores stay today's, so several versions can meet in one
 * world.
 */
final class Builds {

    static final ClientCode TODAY = new SimulatedClientCode();

    static final String FIRST_RELEASE = "1a1d4582";
    static final String SECOND_RELEASE = "d1fec402";
    static final String THIRD_RELEASE = "3ab54918";

    private static final Path REPOSITORY = Path.of("../..");
    private static final String SOURCES = "api/src/main/java/io/leasehold/";

    /** The classes that each build has for itself. */
    private static final Pattern OWN = Pattern.compile(
            "io\\.leasehold\\.(client\\..*|internal\\.move\\..*|recordstore\\.(?!RecordStore\\b)[A-Z].*|spi\\.(LeaseRules|QueueRules).*)");

    private static final Pattern RECIPES = Pattern.compile("io\\.leasehold\\.recipe\\..*");

    private static final Set<ClientCode> OF_FIRST_RELEASE = ConcurrentHashMap.newKeySet();

    private static final Set<ClientCode> BEFORE_THIRD_RELEASE = ConcurrentHashMap.newKeySet();

    private static final Set<ClientCode> BEFORE_FOURTH_RELEASE = ConcurrentHashMap.newKeySet();

    private static final Set<RecipeCode> OF_THIRD_RELEASE = ConcurrentHashMap.newKeySet();

    private Builds() {}

    /** Today's code with one passage replaced. White space does not count. */
    static ClientCode mutated(String file, String right, String wrong, Path directory) throws IOException {
        String source = mutatedSource(file, right, wrong);
        return load(List.of(write(directory, file, source)), directory);
    }

    /** Today's recipes with one passage replaced, for today's client. */
    static RecipeCode mutatedRecipes(String file, String right, String wrong, Path directory) throws IOException {
        List<Path> sources = List.of(write(directory, file, mutatedSource(file, right, wrong)));
        return load(sources, directory, RECIPES, SimulatedRecipes.class, RecipeCode.class);
    }

    static String mutatedSource(String file, String right, String wrong) throws IOException {
        String source = Files.readString(REPOSITORY.resolve(SOURCES + file));
        Pattern passage = Pattern.compile(Pattern.compile("\\w+|\\S")
                .matcher(right)
                .results()
                .map(token -> Pattern.quote(token.group()))
                .collect(Collectors.joining("\\s*")));
        assertThat(passage.matcher(source).results().count())
                .as("how often %s has '%s'", file, right)
                .isOne();
        return passage.matcher(source).replaceFirst(Matcher.quoteReplacement(wrong));
    }

    /** The released commits, oldest first. */
    static List<String> releases() throws IOException {
        return Files.readAllLines(REPOSITORY.resolve("tests/compatibility/src/test/resources/baseline/commits"));
    }

    /** The code of a commit, which the clone must have. */
    static ClientCode released(String commit, Path directory) throws IOException, InterruptedException {
        ClientCode code = load(checkOut(commit, OWN, directory), directory);
        if (Stream.of(FIRST_RELEASE, SECOND_RELEASE, THIRD_RELEASE).anyMatch(commit::startsWith)) {
            BEFORE_FOURTH_RELEASE.add(code);
        }
        if (commit.startsWith(FIRST_RELEASE) || commit.startsWith(SECOND_RELEASE)) {
            BEFORE_THIRD_RELEASE.add(code);
        }
        if (commit.startsWith(FIRST_RELEASE)) {
            OF_FIRST_RELEASE.add(code);
        }
        return code;
    }

    /** The recipes of a commit, for today's client. */
    static RecipeCode releasedRecipes(String commit, Path directory) throws IOException, InterruptedException {
        List<Path> sources = checkOut(commit, RECIPES, directory);
        RecipeCode code = load(sources, directory, RECIPES, SimulatedRecipes.class, RecipeCode.class);
        if (commit.startsWith(THIRD_RELEASE)) {
            OF_THIRD_RELEASE.add(code);
        }
        return code;
    }

    private static List<Path> checkOut(String commit, Pattern classes, Path directory)
            throws IOException, InterruptedException {
        assumeTrue(Files.exists(REPOSITORY.resolve(".git")), "needs the Git history, which a source archive lacks");
        List<Path> files = new ArrayList<>();
        for (String path :
                git("ls-tree", "-r", "--name-only", commit, SOURCES).lines().toList()) {
            String file = path.substring(SOURCES.length());
            String name = "io.leasehold." + file.replace(".java", "").replace('/', '.');
            if (classes.matcher(name).matches() && !file.endsWith("package-info.java")) {
                files.add(write(directory, file, git("show", commit + ":" + path)));
            }
        }
        return files;
    }

    /** The worlds excuse the known faults of that release. Later releases must pass all checks. */
    static boolean isFirstRelease(ClientCode code) {
        return OF_FIRST_RELEASE.contains(code);
    }

    /** Those clients neither queue their calls nor know a first grant in steps. */
    static boolean isBeforeFourthRelease(ClientCode code) {
        return BEFORE_FOURTH_RELEASE.contains(code);
    }

    static boolean isBeforeThirdRelease(ClientCode code) {
        return BEFORE_THIRD_RELEASE.contains(code);
    }

    /** After a pause, a worker of the third release can call {@code onAssigned} with a lost lease, whoever runs beside it. */
    static boolean assignsLostPartitions(RecipeCode code) {
        return OF_THIRD_RELEASE.contains(code);
    }

    private static String git(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("git", "-C", REPOSITORY.toString()));
        command.addAll(List.of(arguments));
        Process git = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(git.waitFor()).as("%s: %s", command, output).isZero();
        return output;
    }

    private static Path write(Path directory, String file, String source) throws IOException {
        Path path = directory.resolve(file);
        Files.createDirectories(path.getParent());
        return Files.writeString(path, source);
    }

    private static ClientCode load(List<Path> sources, Path directory) {
        return load(sources, directory, OWN, SimulatedClientCode.class, ClientCode.class);
    }

    private static <T> T load(
            List<Path> sources, Path directory, Pattern own, Class<? extends T> entry, Class<T> shared) {
        List<String> arguments = new ArrayList<>(List.of(
                "-proc:none", "-nowarn", "-cp", System.getProperty("java.class.path"), "-d", directory.toString()));
        sources.forEach(source -> arguments.add(source.toString()));
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        int status = ToolProvider.getSystemJavaCompiler().run(null, errors, errors, arguments.toArray(String[]::new));
        assertThat(status).as(errors.toString(StandardCharsets.UTF_8)).isZero();
        try {
            return new OwnClassesFirst(directory, own)
                    .loadClass(entry.getName())
                    .asSubclass(shared)
                    .getConstructor()
                    .newInstance();
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("the build cannot be loaded", e);
        }
    }

    /** Takes a class of the build from the directory, or else today's bytes of it. */
    private static final class OwnClassesFirst extends ClassLoader {
        private final Path directory;

        private final Pattern own;

        OwnClassesFirst(Path directory, Pattern own) {
            super(Builds.class.getClassLoader());
            this.own = own;
            this.directory = directory;
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!own.matcher(name).matches()) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            if (loaded != null) {
                return loaded;
            }
            String file = name.replace('.', '/') + ".class";
            Path compiled = directory.resolve(file);
            try (InputStream in = Files.exists(compiled)
                    ? Files.newInputStream(compiled)
                    : getParent().getResourceAsStream(file)) {
                byte[] bytes = in.readAllBytes();
                return defineClass(name, bytes, 0, bytes.length);
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
    }
}
