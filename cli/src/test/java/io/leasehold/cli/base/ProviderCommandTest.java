package io.leasehold.cli.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.leasehold.ProviderSettings;
import io.leasehold.TextFile;
import io.leasehold.cli.show.ListCommand;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProviderCommandTest {

    private final ProviderCommand command = new ListCommand();

    @Test
    void theDefaultIsTheUsersStateDirectory() {
        assertThat(command.resolve("", Map.of("HOME", "/home/ann")))
                .isEqualTo("file:///home/ann/.local/state/leasehold/leases");
    }

    @Test
    void theDefaultMayBeOnAWindowsDrive() {
        ProviderSettings store = ProviderSettings.parse(command.resolve("", Map.of("HOME", "C:\\Users\\Ann Lee")));
        assertThat(store.hosts()).isEmpty();
        assertThat(store.path()).isEqualTo("C:\\Users\\Ann Lee/.local/state/leasehold/leases");
    }

    @Test
    void theDefaultHonoursAndEncodesTheXdgStateHome() {
        assertThat(command.resolve("", Map.of("HOME", "/home/ann", "XDG_STATE_HOME", "/var/my state?/a%b")))
                .isEqualTo("file:///var/my%20state%3F/a%25b/leasehold/leases");
    }

    @Test
    void aRelativeXdgStateHomeIsIgnoredAsItsSpecificationAsks() {
        assertThat(command.resolve("", Map.of("HOME", "/home/ann", "XDG_STATE_HOME", "state")))
                .startsWith("file:///home/ann/");
    }

    @Test
    void theEnvironmentComesBeforeTheDefault() {
        assertThat(command.resolve("", Map.of("HOME", "/h", "LEASEHOLD_PROVIDER", "redis://h")))
                .isEqualTo("redis://h");
    }

    @Test
    void theOptionComesBeforeTheEnvironment() {
        command.provider = "local:";
        assertThat(command.resolve("", Map.of("LEASEHOLD_PROVIDER", "redis://h")))
                .isEqualTo("local:");
    }

    @Test
    void aFileGivesItsFirstLine(@TempDir Path directory) throws IOException {
        command.providerFile = Files.writeString(directory.resolve("uri"), "redis://:secret@h \nmore\n");
        assertThat(command.resolve("", Map.of())).isEqualTo("redis://:secret@h");
    }

    @Test
    void anEmptyFileIsNamed(@TempDir Path directory) throws IOException {
        command.providerFile = Files.createFile(directory.resolve("uri"));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> command.resolve("", Map.of()))
                .withMessageContaining(command.providerFile + " has no URI in its first line");
    }

    @Test
    void optionAndFileTogetherAreRefused() {
        command.provider = "local:";
        command.providerFile = Path.of("uri");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> command.resolve("", Map.of()))
                .withMessage("--provider and --provider-file are both given; give only one");
    }

    @Test
    void theFileProviderIsToldTheSessionOfCommandAndWhereToRememberWhatItSaw() {
        Map<String, String> environment =
                Map.of("HOME", "/home/ann", "LEASEHOLD_PROVIDER", "file:///a?durability=restart");
        String observations = "observations=/home/ann/.local/state/leasehold/observations";
        assertThat(resolveFor(OptionalLong.of(7), environment))
                .isEqualTo("file:///a?durability=restart&" + observations + "&companion=7");
        command.provider = "file:///a";
        assertThat(resolveFor(OptionalLong.empty(), environment)).isEqualTo("file:///a?" + observations);
        command.provider = "redis://h";
        assertThat(resolveFor(OptionalLong.of(7), environment)).isEqualTo("redis://h");
    }

    @Test
    void aFileIsReadAsAnEditorSavesItUpToTheLimit(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("uri");
        command.providerFile = Files.writeString(file, "\r\n# production\r\n redis://h\r\n", StandardCharsets.UTF_16);
        assertThat(command.resolve("", Map.of())).isEqualTo("redis://h");

        Files.writeString(file, "redis://h" + "\n".repeat(TextFile.MAX_SIZE));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> command.resolve("", Map.of()))
                .withMessageEndingWith("cannot be read: it is larger than the maximum of 1 MiB");
    }

    @Test
    void anEnvironmentFileWithCrlfNamesTheSameDirectories() {
        assertThat(resolveFor(
                        OptionalLong.empty(), Map.of("XDG_STATE_HOME", "/s\r", "LEASEHOLD_PROVIDER", " file:///a\r")))
                .isEqualTo("file:///a?observations=/s/leasehold/observations");
    }

    private String resolveFor(OptionalLong session, Map<String, String> environment) {
        return ProviderCommand.forCommand(command.resolve("", environment), session, environment);
    }
}
