package io.leasehold.manifest;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.Deadline;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Replaces a file conditionally without a lock, which a paused process would keep. The version is a hash of the file.
 *
 * <p>A writer creates a draft, deletes all other drafts, checks the version, and renames its draft over the file. Of
 * two writers that are between their check and their rename, the one with the younger draft has seen the older draft and
 * deleted it. So at most one rename succeeds, however long a writer is paused. If both have lost their drafts, they
 * begin again.
 */
final class FileManifestStore implements ManifestStore {

    private static final String DRAFT = ".draft";
    private static final Duration FIRST_PAUSE = Duration.ofMillis(2);
    private static final Duration LONGEST_PAUSE = Duration.ofMillis(200);

    /** What a write has done so far. */
    enum Step {
        DRAFTED,
        CLEARED,
        CHECKED,
        RENAMED
    }

    /** Lets a test pause or fail a write after each step. */
    interface Observer {
        void after(Step step) throws IOException;
    }

    private final Path file;
    private final Path directory;
    private final Path drafts;
    private final Observer observer;

    /** The drafts of this store that may have been renamed, without an fsync of the directory since. */
    private final Set<Path> unsynced = ConcurrentHashMap.newKeySet();

    /** Follows links once, here, so that all paths of one file lead to the same drafts. */
    FileManifestStore(Path path, Observer observer) {
        try {
            boolean isThere = Files.exists(path) || Files.isSymbolicLink(path);
            Path absolute = isThere ? path.toRealPath() : path.toAbsolutePath();
            Path parent = absolute.getParent();
            if (parent == null || !Files.isDirectory(parent) || (isThere && !Files.isRegularFile(absolute))) {
                throw new IllegalArgumentException(
                        "manifest " + path + " is not a regular file in a directory that exists");
            }
            this.directory = parent.toRealPath();
            this.file = directory.resolve(absolute.getFileName());
        } catch (IOException e) {
            throw new IllegalArgumentException("the path of manifest " + path + " cannot be followed: " + e, e);
        }
        this.drafts = directory.resolve(file.getFileName() + ".drafts");
        this.observer = observer;
    }

    @Override
    public String location() {
        return file.toString();
    }

    @Override
    public Optional<Stored> read(Duration timeout) throws IOException {
        Optional<Stored> found = readFile();
        if (!unsynced.isEmpty()) {
            syncDirectory(); // the caller may acknowledge a failed write because it finds it here
        }
        return found;
    }

    private Optional<Stored> readFile() throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            return Optional.of(new Stored(bytes, versionOf(bytes)));
        } catch (NoSuchFileException e) {
            if (!Files.isDirectory(directory)) {
                throw new NoSuchFileException(directory.toString(), null, "the directory is gone");
            }
            return Optional.empty();
        }
    }

    @Override
    public Optional<String> replace(String expected, byte[] bytes, Duration timeout)
            throws IOException, InterruptedException {
        Deadline deadline = new Deadline(timeout, LeaseClock.system());
        Backoff backoff = Backoff.withJitter(FIRST_PAUSE, LONGEST_PAUSE);
        while (hasVersion(expected)) { // so a late writer deletes no draft of its successor
            Path draft = drafts.resolve(UUID.randomUUID() + DRAFT);
            if (prepare(draft, bytes, expected) && publish(draft)) {
                return Optional.of(versionOf(bytes));
            }
            if (hasVersion(expected) && !backoff.sleepWithin(deadline)) {
                throw deadline.timedOut("the write of manifest " + file + " among other writers");
            }
        }
        return Optional.empty();
    }

    private boolean hasVersion(String expected) {
        try {
            return readFile().map(Stored::version).orElse(ABSENT).equals(expected);
        } catch (IOException e) {
            throw notWritten(e);
        }
    }

    /** Returns whether the draft may be renamed. The order of the steps is what excludes other writers. */
    private boolean prepare(Path draft, byte[] bytes, String expected) {
        try {
            write(draft, bytes);
            observer.after(Step.DRAFTED);
            deleteDraftsBut(draft);
            observer.after(Step.CLEARED);
            if (!hasVersion(expected)) {
                Files.deleteIfExists(draft);
                return false;
            }
            observer.after(Step.CHECKED);
            return true;
        } catch (IOException e) {
            throw notWritten(e); // the next write deletes the draft
        }
    }

    private void write(Path draft, byte[] bytes) throws IOException {
        if (!Files.isDirectory(drafts)) {
            Files.createDirectories(drafts);
        }
        try (FileChannel channel = FileChannel.open(draft, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            ByteBuffer rest = ByteBuffer.wrap(bytes);
            while (rest.hasRemaining()) {
                channel.write(rest);
            }
            channel.force(true);
        }
    }

    private void deleteDraftsBut(Path own) throws IOException {
        try (DirectoryStream<Path> all =
                Files.newDirectoryStream(drafts, path -> path.toString().endsWith(DRAFT))) {
            for (Path draft : all) {
                if (!draft.equals(own)) {
                    Files.deleteIfExists(draft);
                }
            }
        }
    }

    /** Returns false if another writer has deleted the draft. */
    private boolean publish(Path draft) throws IOException {
        unsynced.add(draft);
        try {
            Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (NoSuchFileException e) {
            unsynced.remove(draft);
            return false;
        }
        observer.after(Step.RENAMED);
        syncDirectory();
        unsynced.remove(draft);
        return true;
    }

    private void syncDirectory() throws IOException {
        if (!directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            return; // Windows opens no directories
        }
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    private LeaseUnavailableException notWritten(IOException cause) {
        return new LeaseUnavailableException("manifest " + file + " was not written: " + cause, cause);
    }

    private static String versionOf(byte[] bytes) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }
}
