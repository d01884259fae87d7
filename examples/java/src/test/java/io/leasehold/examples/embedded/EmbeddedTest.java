package io.leasehold.examples.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LeaseId;
import io.leasehold.LossReason;
import io.leasehold.StaleTokenException;
import io.leasehold.examples.support.Child;
import io.leasehold.examples.support.Children;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledOnOs(OS.LINUX)
class EmbeddedTest {

    @TempDir
    private Path directory;

    @RegisterExtension
    private final Children children = new Children();

    @ParameterizedTest
    @ValueSource(strings = {"SQLite", "RocksDB"})
    void aReaderWritesWhenTheWriterIsPaused(String engine) throws Exception {
        String[] arguments = {engine, directory.toString(), "file:" + directory.resolve("leases")};
        Child first = children.start(directory, Embedded.class, arguments);
        first.awaitLine("writes entry 1");
        Child second = children.start(directory, Embedded.class, arguments);
        second.awaitLine("reads [1-9]");
        first.pauseAnywhere();
        second.awaitLine("writes entry");
        assertThat(first.awaitExit()).isEqualTo(137);
    }

    @Test
    void afterSqliteHasRolledBackByItselfNoFailedWriteIsStored() throws Exception {
        Fence fence = new Fence("journal", new FencingToken(1, 1), new LeaseId(1, 1));
        Journal journal = Journal.of("SQLite", directory);
        journal.onPromoted(fence);
        try (Connection other = DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("journal.db"));
                Statement sql = other.createStatement()) {
            sql.execute("CREATE TRIGGER disk BEFORE INSERT ON journal WHEN NEW.entry = 'large'"
                    + " BEGIN SELECT RAISE(ROLLBACK, 'the disk is full'); END");
        }

        assertThatThrownBy(() -> journal.append(fence, "large")).hasMessageContaining("the disk is full");
        assertThatThrownBy(() -> journal.append(fence, "small")).isInstanceOf(SQLException.class);
        journal.onDemoted(fence.token(), LossReason.RESIGNED);
        assertThat(journal.entries()).isEmpty();
    }

    @Test
    void theGateInTheSqliteFileRefusesTheOldWriterFromThePromotionOn() throws Exception {
        Fence before = new Fence("journal", new FencingToken(1, 1), new LeaseId(1, 1));
        Fence after = new Fence("journal", new FencingToken(1, 2), new LeaseId(2, 2));
        Journal old = Journal.of("SQLite", directory);
        Journal successor = Journal.of("SQLite", directory);
        old.onPromoted(before);
        old.append(before, "first");
        successor.onPromoted(after);

        assertThatThrownBy(() -> old.append(before, "late")).isInstanceOf(StaleTokenException.class);
        successor.append(after, "second");
        old.onDemoted(before.token(), LossReason.EXPIRED);
        successor.onDemoted(after.token(), LossReason.RESIGNED);
        assertThat(old.entries()).containsExactly("first", "second");
    }
}
