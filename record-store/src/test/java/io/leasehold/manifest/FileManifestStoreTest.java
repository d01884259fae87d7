package io.leasehold.manifest;

import static io.leasehold.manifest.FencedManifestTest.bytes;
import static io.leasehold.manifest.FencedManifestTest.fence;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.manifest.FileManifestStore.Step;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What only the file has. The TCK's module runs the TCK on it. */
class FileManifestStoreTest {

    private static final Duration LONG = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    private Path file() {
        return directory.resolve("MANIFEST");
    }

    /** A write that takes one step when the test says so. */
    private static final class SteppedWrite {
        private final Semaphore allowed = new Semaphore(0);
        private final Semaphore taken = new Semaphore(0);
        private final FutureTask<Optional<String>> result;

        SteppedWrite(Path file, String content) {
            ManifestStore store = new FileManifestStore(file, step -> {
                taken.release();
                allowed.acquireUninterruptibly();
            });
            result = new FutureTask<>(() -> {
                try {
                    allowed.acquireUninterruptibly();
                    return store.replace(ManifestStore.ABSENT, bytes(content), LONG);
                } finally {
                    taken.release(Step.values().length);
                }
            });
            new Thread(result, "stepped write").start();
        }

        void step() throws InterruptedException {
            allowed.release();
            taken.acquire();
        }

        boolean finish() throws Exception {
            allowed.release(Short.MAX_VALUE);
            return result.get().isPresent();
        }
    }

    @Test
    void inEveryOrderOfTheirStepsExactlyOneOfTwoWritesIsApplied() throws Exception {
        int steps = Step.values().length;
        List<String> winners = new ArrayList<>();
        for (int order = 0; order < 1 << (2 * steps); order++) {
            if (Integer.bitCount(order) != steps) {
                continue;
            }
            Path file = directory.resolve("order-" + order);
            List<SteppedWrite> writes = List.of(new SteppedWrite(file, "0"), new SteppedWrite(file, "1"));
            for (int place = 0; place < 2 * steps; place++) {
                writes.get((order >> place) & 1).step();
            }
            boolean hasFirstWon = writes.get(0).finish();

            assertThat(writes.get(1).finish()).as("order %d", order).isNotEqualTo(hasFirstWon);
            assertThat(file).hasContent(hasFirstWon ? "0" : "1");
            winners.add(Files.readString(file));
        }
        assertThat(winners).hasSize(70).contains("0", "1");
    }

    @ParameterizedTest
    @EnumSource(Step.class)
    void aWriterThatIsPausedAnywhereBlocksNobodyAndUndoesNothing(Step pausedAfter) throws Exception {
        SteppedWrite paused = new SteppedWrite(file(), "of the paused");
        for (Step step : Step.values()) {
            if (step.compareTo(pausedAfter) <= 0) {
                paused.step();
            }
        }

        ManifestStore successor = ManifestStore.file(file());
        assertThat(successor.replace(successor.version(LONG), bytes("of the successor"), LONG))
                .isPresent();

        assertThat(paused.finish()).isEqualTo(pausedAfter == Step.RENAMED);
        assertThat(file()).hasContent("of the successor");
        assertThat(directory.resolve("MANIFEST.drafts")).isEmptyDirectory();
    }

    @ParameterizedTest
    @EnumSource(Step.class)
    void aFailingDiskRefusesACommitOnlyBeforeTheRename(Step failsAfter) throws Exception {
        AtomicBoolean isFailing = new AtomicBoolean();
        FencedManifest manifest = FencedManifest.of(new FileManifestStore(file(), step -> {
            if (step == failsAfter && isFailing.getAndSet(false)) {
                throw new IOException("No space left on device");
            }
        }));
        FencedManifest.Writer writer = manifest.enter(fence(1));
        writer.commit(bytes("a"));
        isFailing.set(true);

        if (failsAfter == Step.RENAMED) {
            writer.commit(bytes("b"));
        } else {
            assertThatThrownBy(() -> writer.commit(bytes("b")))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("No space left");
        }

        assertThat(manifest.read().content()).isEqualTo(bytes(failsAfter == Step.RENAMED ? "b" : "a"));
        writer.commit(bytes("c"));
        assertThat(directory.resolve("MANIFEST.drafts")).isEmptyDirectory();
    }

    @Test
    void aReaderWritesNothingAndAMissingDirectoryIsNoEmptyManifest() throws Exception {
        Path data = Files.createDirectory(directory.resolve("data"));
        FencedManifest manifest = FencedManifest.of(ManifestStore.file(data.resolve("MANIFEST")));
        assertThat(manifest.hasChangedSince(manifest.read())).isFalse();
        Files.delete(data); // fails unless it is empty

        assertThatThrownBy(manifest::read)
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("the directory is gone");
        assertThatThrownBy(() -> ManifestStore.file(data.resolve("MANIFEST")))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> ManifestStore.file(directory)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aHugeFileIsRefusedWithoutBeingRead() throws Exception {
        try (RandomAccessFile sparse = new RandomAccessFile(file().toFile(), "rw")) {
            sparse.setLength(3L << 30);
        }

        assertThatThrownBy(FencedManifest.of(ManifestStore.file(file()))::read)
                .isInstanceOf(InvalidLeaseRecordException.class);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aLinkLeadsToTheSameManifest() throws Exception {
        FencedManifest manifest = FencedManifest.of(ManifestStore.file(file()));
        manifest.enter(fence(1));
        Path link = Files.createSymbolicLink(directory.resolve("link"), file());

        FencedManifest.of(ManifestStore.file(link)).enter(fence(2)).commit(bytes("a"));

        assertThat(manifest.read().content()).isEqualTo(bytes("a"));
        assertThat(link).isSymbolicLink();
    }
}
