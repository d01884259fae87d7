package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.ProviderSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The {@code file:} URIs that people copy name a directory on Windows, macOS and Linux. */
@NullMarked
class ShownFileUrisTest {

    private static final String PROPERTY = "leasehold.uri=";
    private static final List<String> TEMPORARY_DIRECTORIES =
            List.of("C:\\Users\\Ann Lee\\AppData\\Local\\Temp\\", "/var/folders/zz/T/", "/tmp");

    @ParameterizedTest
    @ValueSource(
            strings = {"docs/start/spring-boot.md", "examples/spring-boot/src/main/resources/application.properties"})
    void theStoreIsInTheTemporaryDirectoryOfEachSystem(String file) throws IOException {
        String uri = Files.readAllLines(Path.of("../..", file)).stream()
                .filter(line -> line.startsWith(PROPERTY))
                .findFirst()
                .orElseThrow()
                .substring(PROPERTY.length());

        for (String directory : TEMPORARY_DIRECTORIES) {
            ProviderSettings store = ProviderSettings.parse(uri.replace("${java.io.tmpdir}", directory));
            assertThat(store.hosts()).isEmpty();
            assertThat(store.path()).startsWith(directory);
        }
    }
}
