package io.leasehold.compatibility;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Keeps the published modules working with SLF4J 1.7, which the AWS SDK brings, for example. Each method that SLF4J 2 added to {@code Logger} takes or
 * returns a type that a class file then names, such as {@code LoggingEventBuilder} or {@code Level}.
 */
class Slf4jTest {

    private static final Pattern TYPE = Pattern.compile("org/slf4j/[A-Za-z/]+");

    @Test
    void publishedModulesUseOnlyWhatSlf4j17Has() throws IOException {
        Map<String, Set<String>> users = new TreeMap<>();
        for (PublishedModule module : PublishedModule.onClassPath()) {
            Path classes = module.classes();
            try (FileSystem jar = Files.isDirectory(classes) ? null : FileSystems.newFileSystem(classes)) {
                addUsers(jar == null ? classes : jar.getPath("/"), users);
            }
        }
        assertThat(users.remove("org/slf4j/Logger")).contains("io.leasehold.client.EngineBuilder");
        users.remove("org/slf4j/LoggerFactory");
        assertThat(users).as("other types of SLF4J, and who uses them").isEmpty();
    }

    private static void addUsers(Path root, Map<String, Set<String>> users) throws IOException {
        for (String name : PublishedModule.classesIn(root)) {
            String bytes = Files.readString(root.resolve(name.replace('.', '/') + ".class"), ISO_8859_1);
            TYPE.matcher(bytes)
                    .results()
                    .forEach(type -> users.computeIfAbsent(type.group(), unused -> new TreeSet<>())
                            .add(name));
        }
    }
}
