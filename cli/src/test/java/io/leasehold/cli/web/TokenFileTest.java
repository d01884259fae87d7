package io.leasehold.cli.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.cli.Invocation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class TokenFileTest {

    /** The refusal of a short token shows which line was read. The provider does not exist, so that no page is served if a comment passes. */
    @ParameterizedTest
    @CsvSource({"secret, 6", "'', 0"})
    void aCommentIsNotTheToken(String token, int length, @TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "#".repeat(40) + "\n\n  # for the page\n" + token);

        Invocation refused = Invocation.of("ui", "--listen=0", "--provider=nosuch:", "--token-file=" + file);

        assertThat(refused.err()).contains("has " + length + " characters");
    }
}
