package io.leasehold.repository;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.lang.module.FindException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleDescriptor.Requires;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The build compiles on the class path, so the compiler does not notice a library that a {@code module-info.java} lacks. */
class ModuleDescriptorsTest {

    /** Only the compiler reads these annotations, and Caffeine is relocated into the module that imports it. */
    private static final String NOT_NEEDED = "(org\\.jspecify|com\\.google\\.errorprone|com\\.github\\.benmanes)\\..*";

    private static final List<ModuleDescriptor> LIBRARIES = Stream.of(
                    System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> entry.endsWith(".jar"))
            .flatMap(ModuleDescriptorsTest::asModule)
            .filter(module -> !module.name().startsWith("io.leasehold"))
            .toList();

    private static Stream<ModuleDescriptor> asModule(String jar) {
        try {
            return ModuleFinder.of(Path.of(jar)).findAll().stream().map(ModuleReference::descriptor);
        } catch (FindException e) {
            return Stream.empty(); // no module can require this jar
        }
    }

    static Stream<String> modules() {
        return Stream.of(new File("../..").list()).filter(module -> Files.exists(descriptorOf(module)));
    }

    private static Path descriptorOf(String module) {
        return Path.of("../..", module, "src/main/module/module-info.java");
    }

    @ParameterizedTest
    @MethodSource("modules")
    void eachImportedLibraryIsRequired(String module) {
        Set<String> packages = MainSources.files(module).stream()
                .flatMap(file -> MainSources.find("import (?:static )?([a-z0-9.]+)\\.[A-Z]", MainSources.code(file)))
                .map(found -> found.group(1))
                .filter(name -> !name.matches(NOT_NEEDED))
                .collect(toSet());
        List<String> imported = LIBRARIES.stream()
                .filter(library -> !Collections.disjoint(library.packages(), packages))
                .map(ModuleDescriptor::name)
                .toList();
        assertThat(imported).isNotEmpty().isSubsetOf(readBy(module));
    }

    private static Set<String> readBy(String module) {
        Set<String> required = MainSources.find(
                        "requires (?:static )?(?:transitive )?([\\w.]+);", MainSources.code(descriptorOf(module)))
                .map(found -> found.group(1))
                .collect(toSet());
        Set<String> read = new HashSet<>(required);
        LIBRARIES.stream()
                .filter(library -> required.contains(library.name()))
                .flatMap(library -> library.requires().stream())
                .filter(further -> further.modifiers().contains(Requires.Modifier.TRANSITIVE))
                .forEach(further -> read.add(further.name()));
        return read;
    }
}
