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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;

/**
 * Compiles and loads other versions of the client and the protocol. The public API and the stores stay today's, so several versions can meet in one
 * world.
 */
final class Builds {

    static final ClientCode TODAY = new SimulatedClientCode();

    private static final Path REPOSITORY = Path.of("../..");
    private static final Path PREVIOUS_RELEASE =
            REPOSITORY.resolve("tests/compatibility/src/test/resources/baseline/commit");
    private static final String SOURCES = "/src/main/java/io/leasehold/";
    private static final String CLIENT = "api" + SOURCES;
    private static final String PROTOCOL = "record-store" + SOURCES;

    /** The classes that each build has for itself. */
    private static final Pattern OWN = Pattern.compile(
            "io\\.leasehold\\.(client\\..*|internal\\.move\\..*|recordstore\\.(?!RecordStore\\b)[A-Z].*|spi\\.(LeaseRules|QueueRules).*)");

    private static final Pattern RECIPES = Pattern.compile("io\\.leasehold\\.recipe\\..*");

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
        String source =
                Files.readString(REPOSITORY.resolve((file.startsWith("recordstore/") ? PROTOCOL : CLIENT) + file));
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

    /** The client and the protocol of the previous release, whose commit the clone must have. */
    static ClientCode released(Path directory) throws IOException, InterruptedException {
        return load(checkOut(OWN, directory), directory);
    }

    /** The recipes of the previous release, for today's client. */
    static RecipeCode releasedRecipes(Path directory) throws IOException, InterruptedException {
        return load(checkOut(RECIPES, directory), directory, RECIPES, SimulatedRecipes.class, RecipeCode.class);
    }

    private static List<Path> checkOut(Pattern classes, Path directory) throws IOException, InterruptedException {
        assumeTrue(Files.exists(REPOSITORY.resolve(".git")), "needs the Git history, which a source archive lacks");
        String commit = Files.readString(PREVIOUS_RELEASE).strip();
        List<Path> files = new ArrayList<>();
        for (String path : git("ls-tree", "-r", "--name-only", commit, CLIENT, PROTOCOL)
                .lines()
                .toList()) {
            String file = path.substring(path.indexOf(SOURCES) + SOURCES.length());
            String name = "io.leasehold." + file.replace(".java", "").replace('/', '.');
            if (classes.matcher(name).matches() && !file.endsWith("package-info.java")) {
                files.add(write(directory, file, forTodaysApi(git("show", commit + ":" + path))));
            }
        }
        return files;
    }

    /** The previous release is compiled against today's public types, so its sources lose what those no longer have, and get what they demand. */
    private static String forTodaysApi(String source) {
        return source.replaceAll(
                        "LeaseSpec.Copies.waitingAs\\((\\w+), (.*)\\);", "LeaseSpec.Copies.withStay($2, Stay.of($1));")
                .replaceAll("InGracePeriod.toStayFor\\(([\\w.]+), ", "Stay.of($1).forGracePeriod(")
                .replace("LeaseSpec.Copies.takesFinishedHold(spec)", "Stay.of(spec).takesFinishedHold()")
                .replace(
                        "LeaseSpec.Copies.waitsOutFinishedHold(keys.spec())",
                        "Stay.of(keys.spec()).awaitsFinishedHold()")
                .replace("LeaseSpec.Copies::waitsOutFinishedHold", "any -> Stay.of(any).awaitsFinishedHold()")
                .replace(
                        "LeaseSpec.Copies::waitsOutGracePeriod", "any -> Stay.of(any).reaches(Stay.Reach.GRACE_PERIOD)")
                .replace(
                        "public void bindTo(",
                        "public boolean isBoundTo(Thread t) { throw new AssertionError(); } public void bindTo(")
                .replace("origin.loss() == Loss.RULED_OUT", "false")
                .replace("SharedPhrases.usesServerClock", "io.leasehold.internal.StoreTraits.usesServerClock")
                .replaceAll("\\bStay\\.", "io.leasehold.internal.Stay.");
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
