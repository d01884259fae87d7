package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The jars do not contain the specification, so the Javadoc of a public type states a rule instead of citing it. */
class PublicJavadocTest {

    private static final String CITATION = "\\b[Rr]ules?[\\s*]+\\d|\\bP[1-5]\\b|docs/\\w+";

    @Test
    void noPublicTypeCitesTheSpecification() {
        List<Path> files =
                MainSources.files("api", "watchdog", "testing", "record-store", "history", "integrations/*").stream()
                        .filter(PublicJavadocTest::isPublished)
                        .toList();
        assertThat(files).anyMatch(file -> file.endsWith("LeaseClient.java"));
        assertThat(files.stream().flatMap(PublicJavadocTest::citationsIn)).isEmpty();
    }

    @Test
    void whatIsMarkedInternalIsHidden() {
        List<Path> marked = MainSources.files("*", "provider-raft/*", "integrations/*").stream()
                .filter(file -> MainSources.code(file).contains("@Internal")
                        && !MainSources.code(file).matches("(?s)package [\\w.]*\\binternal\\b.*"))
                .toList();
        assertThat(marked)
                .anyMatch(file -> file.endsWith("Durations.java"))
                .allSatisfy(file -> assertThat(count("@hidden", file))
                        .as("@hidden in %s", file)
                        .isGreaterThanOrEqualTo(count("@Internal", file)));
    }

    private static long count(String word, Path file) {
        return MainSources.find(word + "\\b", MainSources.text(file)).count();
    }

    private static boolean isPublished(Path file) {
        return file.endsWith("package-info.java") || MainSources.text(file).contains("\npublic ");
    }

    private static Stream<String> citationsIn(Path file) {
        return MainSources.find("(?s)/\\*\\*.*?\\*/", MainSources.text(file))
                .flatMap(comment -> MainSources.find(CITATION, comment.group()))
                .map(MatchResult::group)
                .map(citation -> file.getFileName() + ": " + citation);
    }
}
