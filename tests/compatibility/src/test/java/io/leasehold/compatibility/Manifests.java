package io.leasehold.compatibility;

import static io.leasehold.compatibility.ManifestScenario.LAST_WRITER;
import static io.leasehold.compatibility.ManifestScenario.NAME;
import static io.leasehold.compatibility.ManifestScenario.fence;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.StaleTokenException;
import io.leasehold.manifest.FencedManifest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/** Checks today's build against what a release wrote in the {@link ManifestScenario}. */
final class Manifests {

    private static final Pattern WRITER = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

    private Manifests() {}

    static void requireWholeAndFenced(Sample sample, String leases, Path work) throws Exception {
        if (sample.has(NAME)) {
            Files.copy(sample.file(NAME), work.resolve(NAME));
        }
        try (FencedManifest manifest = ManifestScenario.open(leases, work)) {
            FencedManifest.Snapshot released = manifest.read();
            assertThat(released.content()).isEqualTo(ManifestScenario.CONTENT);
            assertThat(released.revision()).isEqualTo(ManifestScenario.REVISION);
            assertThatThrownBy(() -> manifest.enter(fence(LAST_WRITER - 1))).isInstanceOf(StaleTokenException.class);

            FencedManifest.Writer next = manifest.enter(fence(LAST_WRITER + 1));
            assertThat(next.content()).isEqualTo(ManifestScenario.CONTENT);
            next.commit(new byte[] {2});
            assertThat(manifest.read().content()).containsExactly(2);
            assertThat(manifest.read().revision()).isGreaterThan(released.revision());
        }
    }

    /** The bytes of a manifest, with numbers for the random ids of its writers, and a word for the checksum if that is right. */
    static String withoutRandomParts(Path file) throws IOException {
        String text = Files.readString(file, ISO_8859_1);
        CRC32C checksum = new CRC32C();
        checksum.update(text.split("\n", 3)[2].getBytes(ISO_8859_1));
        List<String> writers =
                WRITER.matcher(text).results().map(MatchResult::group).toList();
        return WRITER.matcher(text)
                .replaceAll(id -> "WRITER-" + writers.indexOf(id.group()))
                .replace("%08x".formatted(checksum.getValue()), "CHECKSUM");
    }
}
