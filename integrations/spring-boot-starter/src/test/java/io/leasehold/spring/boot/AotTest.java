package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An application is processed ahead of time, and started on the JVM. */
class AotTest {

    private static final String FENCED = "-Dleasehold.fenced-transactions=";

    @TempDir
    Path directory;

    private String processAndStartWithFencing(Class<?> application, boolean isProcessedWithFencing) throws Exception {
        Path sources = directory.resolve("sources");
        List<Path> generated = List.of(directory.resolve("resources"), directory.resolve("classes"));
        String output = Jvm.run(
                List.of(),
                FENCED + isProcessedWithFencing,
                "org.springframework.boot.SpringApplicationAotProcessor",
                application.getName(),
                "" + sources,
                "" + generated.get(0),
                "" + generated.get(1),
                "example",
                "shop");
        assertThat(sources).as(output).exists();
        try (Stream<Path> files = Files.walk(sources)) {
            String[] arguments = Stream.concat(
                            Stream.of(
                                    "-proc:none",
                                    "-nowarn",
                                    "-cp",
                                    Jvm.classPath(generated),
                                    "-d",
                                    "" + generated.get(1)),
                            files.filter(Files::isRegularFile).map(Path::toString))
                    .toArray(String[]::new);
            assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments))
                    .isZero();
        }
        return Jvm.run(
                generated,
                FENCED + true,
                "-Dspring.aot.enabled=true",
                "-Xlog:class+load:file=" + directory.resolve("loaded"),
                application.getName());
    }

    /** Returns the generated hints without blanks and escapes, and with single quotes. */
    private String hints() throws Exception {
        Path file = directory.resolve("resources/META-INF/native-image/example/shop/reachability-metadata.json");
        return Files.readString(file).replaceAll("[\\s\\\\]", "").replace('"', '\'');
    }

    @Test
    void proxiesAndHintsAreGenerated() throws Exception {
        String output = processAndStartWithFencing(AotApplication.class, true);

        assertThat(output).contains("shipped: true");
        assertThat(output.lines().filter(line -> line.startsWith("proxy ")))
                .hasSize(2)
                .allSatisfy(line -> assertThat(directory.resolve(
                                "classes/" + line.substring("proxy ".length()).replace('.', '/') + ".class"))
                        .exists());
        assertThat(hints())
                .contains("'glob':'io/leasehold/jdbc/")
                .contains("'proxy':['java.sql.PreparedStatement'", "'proxy':['javax.sql.DataSource'");
        List<String> caches = Pattern.compile("caffeine\\.cache\\.[A-Z]{3,}\\b")
                .matcher(Files.readString(directory.resolve("loaded")))
                .results()
                .map(found -> found.group())
                .toList();
        assertThat(caches).isNotEmpty();
        assertThat(hints()).contains(caches).contains("taskDecorator");
    }

    @Test
    @Tag("slow")
    void anEntityFromBeforeTheLeaseOverwritesNothing() throws Exception {
        assertThat(processAndStartWithFencing(AotJpaApplication.class, true))
                .contains("balance: 1", "Jobs.under would overwrite " + Bank.Account.class.getName());
        assertThat(hints()).contains("org.hibernate.Version", "EntityManagerHolder", "datasource.ConnectionHolder");
    }

    @Test
    @Tag("slow")
    void fencingThatTheBuildLeftOutStopsTheStart() throws Exception {
        assertThat(processAndStartWithFencing(AotApplication.class, false))
                .contains("APPLICATION FAILED TO START", "process-aot")
                .doesNotContain("shipped");
    }
}
