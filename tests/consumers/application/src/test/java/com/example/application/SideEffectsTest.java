package com.example.application;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Starts one Spring Boot application without Leasehold, and then with each module of our BOM. {@code -Donly=REGEX} chooses modules by name. */
@NullMarked
class SideEffectsTest {

    private static final String BOOT = "4.2.1";
    private static final Pattern MODULE = Pattern.compile("<artifactId>(leasehold-(?!bom).*)</artifactId>");

    private static final List<String> LIBRARIES = Stream.concat(
                    Stream.of("cache", "restclient", "data-jpa", "jackson")
                            .map(starter -> "org.springframework.boot:spring-boot-starter-" + starter + ":" + BOOT),
                    Stream.of("com.h2database:h2:2.5.252"))
            .toList();

    private static final String CACHE = "cache: ConcurrentMapCacheManager";
    private static final String BUILDER = "builder's requests: [Java-http-client {\"postal_code\":\"1000\"}]";
    private static final String PLAIN = "plain requests: [Java-http-client {\"postal_code\":\"1000\"}]";
    private static final String COLUMN = "column: {\"postal_code\":\"1000\"}";

    @TestFactory
    Stream<DynamicTest> theCacheTheHttpClientAndTheJsonMapperStayTheSame() throws Exception {
        Project without = shop("without-leasehold");
        List<Project> withOne = MODULE.matcher(Files.readString(Path.of("../../../../bom/pom.xml")))
                .results()
                .map(module -> module.group(1))
                .filter(module -> module.matches(System.getProperty("only", ".*")))
                .map(module -> shop(module, dependenciesFor(module)))
                .toList();
        Project.build(Stream.concat(Stream.of(without), withOne.stream()).toList());
        String classes = without.directory().resolve("classes").toString();
        Programs.compile("-proc:none", "-cp", without.resolved(), "-d", classes, "../src/programs/java/shop/Shop.java");

        assertThat(choices(without, classes)).containsExactly(CACHE, BUILDER, PLAIN, COLUMN);
        return withOne.stream().map(project -> DynamicTest.dynamicTest(project.name(), () -> check(project, classes)));
    }

    /** The starter does not start without a provider. */
    private static String[] dependenciesFor(String module) {
        String artifact = "io.leasehold:" + module + ":" + System.getProperty("leasehold.version");
        return module.endsWith("-starter") ? new String[] {artifact, "local"} : new String[] {artifact};
    }

    private static Project shop(String name, String... ours) {
        return Project.of(name, Stream.concat(LIBRARIES.stream(), Stream.of(ours)).toArray(String[]::new))
                .under("org.springframework.boot:spring-boot-dependencies:" + BOOT);
    }

    private static void check(Project project, String classes) throws Exception {
        assertThat(project.resolved()).contains(project.name() + "-" + System.getProperty("leasehold.version"));
        if (project.name().equals("leasehold-provider-azure-blob")) { // its SDK needs Jackson 2, which Hibernate prefers
            assertThat(choices(project, classes)).containsExactly(CACHE, BUILDER, PLAIN, "column: {\"postalCode\":\"1000\"}");
            assertThat(choices(project, classes, "--spring.jpa.properties.hibernate.type.json_format_mapper=jackson3"))
                    .as("with the setting that the manual names")
                    .containsExactly(CACHE, BUILDER, PLAIN, COLUMN);
        } else {
            assertThat(choices(project, classes)).containsExactly(CACHE, BUILDER, PLAIN, COLUMN);
        }
    }

    private static List<String> choices(Project project, String classes, String... settings) throws IOException, InterruptedException {
        Stream<String> start = Stream.of("-cp", classes + File.pathSeparator + project.resolved(), "shop.Shop", "--leasehold.uri=local:shop");
        String output = Programs.java(project.directory(), Stream.concat(start, Stream.of(settings)).toList());
        assertThat(output).as("what %s printed", project.name()).contains("column: ");
        return output.lines().filter(line -> line.matches("(cache|.* requests|column): .*")).toList();
    }
}
