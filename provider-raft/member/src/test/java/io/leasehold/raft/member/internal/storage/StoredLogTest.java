package io.leasehold.raft.member.internal.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.FencingToken;
import io.leasehold.raft.member.DamagedFileException;
import io.leasehold.raft.member.LocalGroup;
import io.leasehold.raft.member.RaftRepair;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.FileUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Damages copies of a real directory, which has a snapshot, a closed and an open file of the log. */
class StoredLogTest {

    private static final long SEED = 34;

    private static Path original;
    private static FencingToken lastToken;

    private final Random random = new Random(SEED);
    private LocalGroup group;
    private Layout layout;
    private Path newest;
    private TermIndex last;

    @BeforeAll
    static void write(@TempDir Path directory) throws Exception {
        try (LocalGroup group = new LocalGroup(directory, 1, Map.of())) {
            original = group.data(1);
            group.startReady(1);
            group.grant("orders");
            group.node(1).group().snapshot(LocalGroup.TIMEOUT);
            group.grant("orders");
            group.stop(1);
            group.startReady(1);
            group.grant("orders");
            lastToken = group.grant("orders");
            // each start adds an entry in the background, which may come after the grants
            await().atMost(LocalGroup.TIMEOUT).until(group.consensus(1).admission()::hasEnlisted);
            long end = group.consensus(1).division().getRaftLog().getNextIndex() - 1;
            await().atMost(LocalGroup.TIMEOUT)
                    .until(() -> CheckedFile.readUnchecked(original.resolve("committed"))
                            .getOrDefault("index", "")
                            .equals("" + end));
        }
    }

    @BeforeEach
    void copy(@TempDir Path directory) throws IOException {
        group = new LocalGroup(directory, 1, Map.of());
        LogFiles.copy(original, group.data(1));
        layout = Layout.of(group.settings(1));
        newest = LogFiles.newest(layout.directory());
        last = check();
    }

    @AfterEach
    void stop() {
        group.close();
    }

    private TermIndex check() throws IOException {
        Identity.read(layout.identity(), group.settings(1));
        return StoredLog.check(layout, new Checkpoints(layout)).last();
    }

    private void requireRefused(Path file, String fault) {
        assertThatThrownBy(this::check, "%s in %s, seed %d", fault, file.getFileName(), SEED)
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining(file.toString())
                .hasMessageContaining("leasehold raft restore");
    }

    private void forgetWhatWasCommitted() throws IOException {
        Files.deleteIfExists(layout.committed());
        Map<String, String> copies = new HashMap<>(CheckedFile.read(layout.copies()));
        copies.remove("index");
        Files.write(layout.copies(), CheckedFile.content(copies));
    }

    private SnapshotFile snapshot() throws IOException {
        return SnapshotFile.in(layout.snapshots()).get(0);
    }

    /** Also in the last entry, and although nothing says that it was committed. */
    @Test
    void aFlippedBitInAnyByteIsRefusedWithTheNameOfItsFile() throws IOException {
        forgetWhatWasCommitted();
        List<Path> files = Stream.concat(
                        LogFiles.in(layout.directory()).stream(),
                        Stream.of(snapshot().path(), layout.identity(), layout.copies(), layout.members()))
                .toList();
        assertThat(files).hasSize(6);
        for (Path file : files) {
            byte[] sound = Files.readAllBytes(file);
            for (int at = 0; at < sound.length; at++) {
                byte[] damaged = sound.clone();
                damaged[at] ^= (byte) (1 << random.nextInt(8));
                Files.write(file, damaged);
                try {
                    assertThat(check())
                            .as("byte %d of %s, seed %d", at, file, SEED)
                            .isEqualTo(last);
                    assertThat(file).as("only the end of a checksum is mended").hasBinaryContent(sound);
                } catch (FileDamageException e) {
                    assertThat(e).hasMessageContaining(file.toString()).hasMessageContaining("leasehold raft restore");
                    assertThat(file).hasBinaryContent(damaged);
                }
            }
            Files.write(file, sound);
        }
    }

    /** With and without the space that Ratis reserves. */
    @Test
    void anEntryThatIsCutAtAnyByteIsDropped() throws IOException {
        byte[] sound = Files.readAllBytes(newest);
        byte[] entry = LogFiles.nextEntry(newest);
        for (int kept = 1;
                kept < entry.length - Integer.BYTES + 3;
                kept += kept < 8 || kept > entry.length - 16 ? 1 : 23) {
            byte[] torn = Arrays.copyOf(sound, sound.length + kept + (random.nextBoolean() ? 4096 : 0));
            System.arraycopy(entry, 0, torn, sound.length, kept);
            Files.write(newest, torn);
            assertThat(check()).as("%d of %d bytes", kept, entry.length).isEqualTo(last);
            assertThat(newest).hasBinaryContent(sound);
        }
    }

    @Test
    void aMemberWithATornEntryStartsAndItsTokensGrow() throws Exception {
        LogFiles.tear(newest, random);
        group.startReady(1);
        assertThat(group.grant("orders").generation()).isEqualTo(lastToken.generation() + 1);
    }

    @Test
    void aLostSectorIsRefusedOnlyAmongCommittedEntries() throws IOException {
        byte[] sound = Files.readAllBytes(newest);
        for (int i = 0; i < 8; i++) {
            Files.write(newest, LogFiles.nextEntry(newest), StandardOpenOption.APPEND);
        }
        byte[] longer = Files.readAllBytes(newest);
        byte[] torn = longer.clone();
        Arrays.fill(torn, sound.length, (sound.length / 512 + 1) * 512, (byte) 0);
        Files.write(newest, torn);
        assertThat(check()).isEqualTo(last);

        Arrays.fill(longer, 512, 1024, (byte) 0);
        Files.write(newest, longer);
        requireRefused(newest, "a lost sector");
    }

    /** Nothing fsyncs the file {@code committed}. */
    @Test
    void aPowerLossThatTearsBothTheLogAndItsHintIsSurvived() throws IOException {
        int sound = (int) Files.size(newest);
        for (int i = 0; i < 8; i++) {
            Files.write(newest, LogFiles.nextEntry(newest), StandardOpenOption.APPEND);
        }
        byte[] torn = Files.readAllBytes(newest);
        Arrays.fill(torn, sound, (sound / 512 + 1) * 512, (byte) 0);
        assertThat(new SegmentFile(Files.write(newest, torn)).rest()).isEqualTo(SegmentFile.Rest.HOLE);
        Files.write(layout.committed(), new byte[8]);
        assertThat(check()).isEqualTo(last);

        Files.write(newest, torn);
        forgetWhatWasCommitted();
        requireRefused(newest, "a lost sector, where nothing tells what was committed");
    }

    @Test
    void theFsyncedIndexFollowsWithinAThousandEntries() throws IOException {
        forgetWhatWasCommitted();
        Checkpoints checkpoints = new Checkpoints(layout);
        List<Long> afterPowerLoss = new ArrayList<>();
        for (long index : List.of(0L, 999L, 1_000L, 1_001L, 5_000L)) {
            checkpoints.saveCommitted(index);
            assertThat(new Checkpoints(layout).committed()).isEqualTo(index);
            Files.write(layout.committed(), new byte[0]);
            afterPowerLoss.add(new Checkpoints(layout).committed());
        }
        assertThat(afterPowerLoss).containsExactly(0L, 0L, 1_000L, 1_000L, 5_000L);
    }

    @Test
    void aDirectoryWithOnlyTheHintGetsTheFsyncedIndexWithoutANewEntry() throws IOException {
        byte[] hint = Files.readAllBytes(layout.committed());
        forgetWhatWasCommitted();
        Files.write(layout.committed(), hint);
        new Checkpoints(layout).saveCommitted(last.getIndex());
        Files.delete(layout.committed());
        assertThat(new Checkpoints(layout).committed()).isEqualTo(last.getIndex());
    }

    @Test
    void aLogThatHasLostCommittedEntriesIsRefused() throws IOException {
        LogFiles.truncate(newest, Files.size(newest) - 10);
        requireRefused(newest, "a cut");
        Files.delete(newest);
        requireRefused(LogFiles.in(layout.directory()).get(0), "a deleted successor");
    }

    @Test
    void aClosedFileThatIsCutOrMissingIsRefused() throws IOException {
        Path closed = StoredLog.Segment.in(layout.segments()).get(0).path();
        LogFiles.truncate(closed, Files.size(closed) - 10);
        requireRefused(closed, "a cut");
        Files.delete(closed);
        requireRefused(newest, "a deleted predecessor");
    }

    @Test
    void aSnapshotThatIsCutOrHasAWrongChecksumIsRefused() throws IOException {
        SnapshotFile snapshot = snapshot();
        LogFiles.truncate(snapshot.path(), Files.size(snapshot.path()) / 2);
        requireRefused(snapshot.path(), "a cut");
        Files.writeString(snapshot.checksum(), "");
        requireRefused(snapshot.checksum(), "no text");
    }

    @Test
    void aSnapshotWithoutItsChecksumIsNotUsed() throws Exception {
        SnapshotFile snapshot = snapshot();
        Files.delete(snapshot.checksum());
        LogFiles.truncate(snapshot.path(), 3);
        group.startReady(1);
        assertThat(group.grant("orders").generation()).isEqualTo(lastToken.generation() + 1);
    }

    @Test
    void aForgottenVoteIsRefused() throws IOException {
        String sound = Files.readString(layout.vote());
        for (String damaged : List.of(sound.replace("term=2", "term=0"), sound.replace("=n1", "=n3"), "")) {
            assertThat(damaged).isNotEqualTo(sound);
            Files.writeString(layout.vote(), damaged);
            requireRefused(layout.vote(), damaged);
        }
        FileUtils.deleteFully(layout.storage());
        forgetWhatWasCommitted();
        requireRefused(layout.members(), "a deleted directory");
    }

    @Test
    void anInterruptedInstallationOfASnapshotIsUndone() throws IOException {
        SnapshotFile snapshot = snapshot();
        Files.move(layout.snapshots(), layout.ofGroup().resolve("sm.tmp20261226_100000_000"));
        Files.createDirectories(layout.arriving().resolve("snapshot-1"));
        assertThat(check()).isEqualTo(last);
        assertThat(snapshot.path()).exists();
        assertThat(layout.arriving()).doesNotExist();
    }

    @Test
    void aSingleMemberIsRecoveredFromWhatIsSound() throws Exception {
        LogFiles.flip(newest, 20, 3);
        assertThatThrownBy(() -> group.start(1))
                .isInstanceOf(DamagedFileException.class)
                .hasNoCause()
                .hasMessageContaining(newest.toString());
        assertThatThrownBy(() -> RaftRepair.restore(group.config(1), LocalGroup.TIMEOUT))
                .hasMessageContaining("leasehold raft recover");
        assertThat(RaftRepair.recover(group.config(1))).contains(newest + " is damaged");
        group.startReady(1);
        assertThat(group.grant("orders")).isGreaterThan(lastToken);
    }

    @Test
    void aSnapshotThatCannotBeWrittenStopsTheMember() throws Exception {
        group.startReady(1);
        FileUtils.deleteFully(layout.snapshots());
        Files.createFile(layout.snapshots());
        var unused = group.consensus(1).snapshot();
        await().atMost(LocalGroup.TIMEOUT).until(group.node(1)::isClosed);
        assertThat(group.node(1).status())
                .contains("its snapshot cannot be written", layout.snapshots().toString());
    }

    @Test
    void aMemberChangesNothingOfTheJvm() throws Exception {
        Thread.UncaughtExceptionHandler usual = Thread.getDefaultUncaughtExceptionHandler();
        Thread.UncaughtExceptionHandler own = (thread, failure) -> {};
        Thread.setDefaultUncaughtExceptionHandler(own);
        try {
            Map<Object, Object> properties = Map.copyOf(System.getProperties());
            group.startReady(1);
            assertThat(Thread.getDefaultUncaughtExceptionHandler()).isSameAs(own);
            assertThat(Map.copyOf(System.getProperties())).isEqualTo(properties);
        } finally {
            Thread.setDefaultUncaughtExceptionHandler(usual);
        }
    }
}
