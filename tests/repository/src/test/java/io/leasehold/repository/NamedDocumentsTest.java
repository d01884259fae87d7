package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Messages, help texts and alerts name documents. Those of the previous release cannot be changed, so their paths must stay. */
@NullMarked
class NamedDocumentsTest {

    private static final Path ROOT = Path.of("../..");
    private static final String DOCUMENT = "\\b(?:docs|tck|packaging|provider-[\\w-]+)/[\\w/-]+\\.md(?:#[\\w-]+)?";

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            docs/history-format.md                  | H9
            docs/how-to/lock-an-entity.md#if-you-cannot-take-the-lease-first | REPEATABLE READ
            docs/how-to/lock-an-entity.md#take-the-lease-before-you-read | OptimisticLockingFailureException
            docs/how-to/message-listeners.md        | container
            docs/RECORD.md                          | schema
            docs/SPEC.md                            | rules
            docs/operate/class-paths.md             | ServicesResourceTransformer
            docs/operate/raft.md#a-disk-fills-up    | disk
            docs/operate/raft.md#grow-a-group       | raft add
            docs/operate/raft.md#rafthasnoleader    | RaftHasNoLeader
            docs/operate/raft.md#raftisslow         | RaftIsSlow
            docs/operate/raft.md#raftleaderchangesoften | RaftLeaderChangesOften
            docs/operate/raft.md#raftmemberisbehind | RaftMemberIsBehind
            docs/operate/raft.md#raftmemorynearlyfull | RaftMemoryNearlyFull
            docs/operate/raft.md#renew-the-certificates | certificate
            docs/operate/raft.md#replace-a-member   | raft remove
            docs/operate/upgrade.md                 | migrate-redis-or-raft
            docs/operate/upgrade.md                 | forget-keys
            provider-mongodb/README.md              | privileges
            provider-mongodb/README.md              | write concern
            provider-raft/member/README.md#settings | snapshot-every
            """)
    void whatAReleaseNamesStillLeadsToItsTopic(String named, String topic) throws IOException {
        assertThat(MainSources.text(requireDocument(named))).as(named).contains(topic);
    }

    @Test
    void whatThisBuildNamesExists() throws IOException {
        assertThat(shippedTexts().stream()
                        .flatMap(text -> MainSources.find(DOCUMENT, text))
                        .map(MatchResult::group)
                        .distinct())
                .contains("docs/operate/class-paths.md", "provider-raft/member/README.md#settings")
                .anyMatch(named -> named.endsWith("#rafthasnoleader"))
                .allSatisfy(NamedDocumentsTest::requireDocument);
    }

    private static List<String> shippedTexts() throws IOException {
        List<String> texts = new ArrayList<>();
        MainSources.files("*", "provider-raft/*", "integrations/*").forEach(file -> texts.add(MainSources.code(file)));
        for (String directory : List.of("packaging", "integrations/micrometer/monitoring")) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(directory))) {
                files.filter(Files::isRegularFile).map(MainSources::text).forEach(texts::add);
            }
        }
        return texts;
    }

    private static Path requireDocument(String named) throws IOException {
        String[] pathAndAnchor = named.split("#", 2);
        Path document = ROOT.resolve(pathAndAnchor[0]);
        assertThat(document).isRegularFile();
        if (pathAndAnchor.length == 2) {
            assertThat(DocumentedCodeTest.anchorsOf(document)).as(named).contains(pathAndAnchor[1]);
        }
        return document;
    }
}
