package io.leasehold.raft.member.internal.storage;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.util.AtomicFileOutputStream;
import org.apache.ratis.util.MD5FileUtil;

/** Writes, verifies and opens a snapshot on the disk. Its MD5 sum is in a second file. Ratis's own check never reads the snapshot. */
public record SnapshotFile(Path path) {

    /** The file system makes the log wait for everything that is not on the disk yet, so that must never be much. */
    private static final int SYNCED_AT_ONCE = 1 << 20;

    public static SnapshotFile at(Path directory, TermIndex last) {
        return new SnapshotFile(
                directory.resolve(SimpleStateMachineStorage.getSnapshotFileName(last.getTerm(), last.getIndex())));
    }

    /** The newest comes first. */
    public static List<SnapshotFile> in(Path directory) throws IOException {
        return Disk.list(directory).stream()
                .filter(file -> SimpleStateMachineStorage.SNAPSHOT_REGEX
                        .matcher(file.toFile().getName())
                        .matches())
                .map(SnapshotFile::new)
                .sorted(Comparator.comparing(SnapshotFile::last).reversed())
                .toList();
    }

    /** The newest entry that it contains. */
    public TermIndex last() {
        return SimpleStateMachineStorage.getTermIndexFromSnapshotFile(path.toFile());
    }

    public Path checksum() {
        return MD5FileUtil.getDigestFileForFile(path.toFile()).toPath();
    }

    /** The file gets its name when it is complete, and its checksum after that. */
    public MD5Hash write(RecordTable.Snapshot snapshot) throws IOException {
        Path draft = AtomicFileOutputStream.getTemporaryFile(path.toFile()).toPath();
        MessageDigest digest = MD5FileUtil.newMD5();
        try {
            try (OutputStream out = new BufferedOutputStream(
                    new DigestOutputStream(syncing(FileChannel.open(draft, CREATE, TRUNCATE_EXISTING, WRITE)), digest),
                    SYNCED_AT_ONCE)) {
                snapshot.writeTo(out);
            }
            Disk.move(draft, path);
        } finally {
            Files.deleteIfExists(draft);
        }
        MD5Hash sum = MD5Hash.newInstance(digest.digest());
        MD5FileUtil.saveMD5File(path.toFile(), sum);
        Disk.sync(path.resolveSibling(".")); // the log before it is deleted next
        return sum;
    }

    private static OutputStream syncing(FileChannel file) {
        return new FilterOutputStream(Channels.newOutputStream(file)) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                out.write(bytes, offset, length);
                file.force(false);
            }
        };
    }

    /** Reads the whole file, and throws a {@link FileDamageException} unless it matches its checksum. */
    public void verify() throws IOException {
        if (!Files.exists(checksum())) {
            throw new FileDamageException(path, "its checksum " + checksum() + " is missing");
        }
        MD5Hash expected;
        try {
            expected = MD5FileUtil.readStoredMd5ForFile(path.toFile());
        } catch (IOException e) {
            throw new FileDamageException(checksum(), "it has no checksum of " + path.getFileName());
        }
        MessageDigest digest = MD5FileUtil.newMD5();
        try (InputStream in = open()) {
            in.transferTo(new DigestOutputStream(OutputStream.nullOutputStream(), digest));
        }
        if (!Objects.equals(expected, MD5Hash.newInstance(digest.digest()))) {
            throw new FileDamageException(path, "it does not match its checksum in " + checksum());
        }
    }

    public InputStream open() throws IOException {
        return new BufferedInputStream(Files.newInputStream(path));
    }

    void delete() throws IOException {
        Files.deleteIfExists(path);
        Files.deleteIfExists(checksum());
    }
}
