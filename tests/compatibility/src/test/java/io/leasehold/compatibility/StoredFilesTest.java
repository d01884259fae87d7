package io.leasehold.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The exports and histories of releases can be read, and releases can read today's manifests. */
class StoredFilesTest {

    static Stream<Sample> histories() throws IOException {
        return Sample.all().stream().filter(sample -> sample.has(Sample.HISTORY));
    }

    static Stream<Sample> exports() throws IOException {
        return histories().filter(sample -> sample.has(Sample.EXPORT));
    }

    @ParameterizedTest
    @MethodSource("exports")
    void anExportIsImported(Sample sample, @TempDir Path work) throws Exception {
        String uri = new FileStore(work).start();
        Build.inThisJvm("import", sample.file(Sample.EXPORT).toString(), "--term", "8", "--provider", uri)
                .requireSuccess();
        try (LeaseClient client = LeaseClient.open(uri)) {
            assertThat(client.admin().list("", Sample.TIMEOUT))
                    .filteredOn(record -> record.term() == 8)
                    .map(LeaseRecord::key)
                    .containsAll(sample.records(Sample.EXPORT).keySet());
            sample.requireHigherTokens(client, spec -> spec.term(8));
        }
    }

    static Stream<Sample> manifests() throws IOException {
        return histories().filter(Sample::hasManifest);
    }

    @ParameterizedTest
    @MethodSource("manifests")
    void aManifestIsWrittenAsTheReleaseWroteIt(Sample sample, @TempDir Path work) throws Exception {
        ManifestScenario.write("file:", work);

        assertThat(Manifests.withoutRandomParts(work.resolve(ManifestScenario.NAME)))
                .isEqualTo(Manifests.withoutRandomParts(sample.file(ManifestScenario.NAME)));
    }

    static Stream<Sample> exportsWithAChecksum() throws IOException {
        return exports().filter(sample -> !sample.isEarly());
    }

    @ParameterizedTest
    @MethodSource("exportsWithAChecksum")
    void aChangedExportIsRefused(Sample sample, @TempDir Path work) throws Exception {
        Path changed = Files.writeString(
                work.resolve(Sample.EXPORT),
                Files.readString(sample.file(Sample.EXPORT)).replace("\"orders\"", "\"others\""));
        Build.Result refused =
                Build.inThisJvm("import", changed.toString(), "--term", "8", "--provider", new FileStore(work).start());
        assertThat(refused.exitCode()).isNotZero();
        assertThat(refused.err()).contains("checksum");
    }

    @ParameterizedTest
    @MethodSource("histories")
    void aHistoryGivesTheSameReport(Sample sample) throws Exception {
        String report = Build.inThisJvm(
                        "check", "--json", sample.file(Sample.HISTORY).toString())
                .requireSuccess();
        JsonNode today = new ObjectMapper().readTree(report);
        JsonNode released =
                new ObjectMapper().readTree(sample.file(Sample.REPORT).toFile());
        assertThat(released.properties())
                .isNotEmpty()
                .allSatisfy(field -> assertThat(today.get(field.getKey())).isEqualTo(field.getValue()));
    }
}
