package io.leasehold.local;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseSpec;
import io.leasehold.UnsafeBackendException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of one directory. A key's files are named by the SHA-256 of the key, so no key can leave the directory and no two
 * keys share a file, also where the file system ignores case:
 * <ul>
 * <li>{@code HASH.rec}: the records of the key, see {@link RecordFile};
 * <li>{@code HASH.mutex}: empty, only ever locked (see {@link #tryLocked});
 * <li>{@code HASH.*.tmp}: a new file on its way; left over if a process was killed, and then removed after an hour.
 * </ul>
 * The first two are deleted only when the key is forgotten. All methods do I/O and belong on a thread that nobody interrupts: an interrupt would
 * close the channel under them.
 */
final class LeaseDirectory {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseDirectory.class);
    private static final String RECORD_SUFFIX = ".rec";
    private static final String TEMPORARY_SUFFIX = ".tmp";
    private static final int ALL_BITS = 07777;
    private static final int STICKY = 01000;

    private final Path path;
    private final Object identity;
    private final Disk disk;
    private final boolean isForcible;
    /** Of the directory, if other users than its owner may write it. */
    private final Optional<PosixFileAttributes> shared;

    private final String writer = UUID.randomUUID().toString();
    private final AtomicLong writes = new AtomicLong();

    /** What runs on an I/O thread. */
    @FunctionalInterface
    interface Action<T> {
        T run() throws IOException;
    }

    /** What bytes are kept on; tests put something else in its place. */
    @FunctionalInterface
    interface Disk {
        /** The size of a record's file never changes, so its data is enough, without the journal of the file system. */
        Disk REAL = (path, channel) -> channel.force(Files.isDirectory(path));

        /** Makes the content of that file, or the names in that directory, survive the loss of power. */
        void force(Path path, FileChannel channel) throws IOException;

        /** Tells the type of the file system that an existing path is on, such as {@code ext4}. */
        default String type(Path path) throws IOException {
            return Files.getFileStore(path).type();
        }

        /** Called before anything is read. */
        default void reading() throws IOException {}

        default void write(Path path, FileChannel channel, byte[] bytes, long position) throws IOException {
            ByteBuffer rest = ByteBuffer.wrap(bytes);
            while (rest.hasRemaining()) {
                channel.write(rest, position + rest.position());
            }
        }

        default void rename(Path from, Path to) throws IOException {
            Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        }
    }

    private LeaseDirectory(Path path, Disk disk) throws IOException {
        this.path = path.toRealPath();
        this.disk = disk;
        this.identity = identityOf(this.path);
        this.isForcible = isForcible(this.path);
        this.shared = shared(this.path);
    }

    /** The directory at that path; created for its owner alone, and durably, if it does not exist. */
    static LeaseDirectory open(Path path, Disk disk) throws IOException {
        if (Files.notExists(path)) {
            create(path);
        }
        if (!Files.isDirectory(path)) {
            throw new NotDirectoryException(path.toString());
        }
        if (!Files.isWritable(path)) {
            throw notWritable(path, path);
        }
        return new LeaseDirectory(path, disk);
    }

    private static void create(Path path) throws IOException {
        Path parent = path.toAbsolutePath().getParent();
        if (parent != null && Files.notExists(parent)) {
            create(parent);
        }
        FileAttribute<?> ownerOnly = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
        try {
            Files.createDirectory(path, isPosix(path) ? new FileAttribute<?>[] {ownerOnly} : new FileAttribute<?>[0]);
        } catch (FileAlreadyExistsException e) {
            return; // another process was faster
        }
        if (parent != null && isForcible(parent)) {
            try (FileChannel channel = FileChannel.open(parent, StandardOpenOption.READ)) {
                channel.force(true);
            }
        }
    }

    /** Says what to do, because trying again would not help. */
    private static UnsafeBackendException notWritable(Path what, Path directory) {
        return new UnsafeBackendException(
                "permissions of " + what,
                "that this user may not write it",
                "write permission; to share the leases with a group, their owner runs chgrp -R GROUP " + directory
                        + "; chmod -R g+rwX " + directory);
    }

    private static Optional<PosixFileAttributes> shared(Path path) throws IOException {
        if (!isPosix(path)) {
            return Optional.empty();
        }
        PosixFileAttributes attributes = Files.readAttributes(path, PosixFileAttributes.class);
        Set<PosixFilePermission> permissions = attributes.permissions();
        if (!permissions.contains(PosixFilePermission.GROUP_WRITE)
                && !permissions.contains(PosixFilePermission.OTHERS_WRITE)) {
            return Optional.empty();
        }
        int mode = (int) Files.getAttribute(path, "unix:mode") & ALL_BITS;
        if ((mode & STICKY) != 0) {
            throw new UnsafeBackendException(
                    "mode of " + path,
                    Integer.toOctalString(mode) + ", where no user may replace the files of another",
                    "a directory of its own, or no sticky bit (chmod -t " + path + ")");
        }
        return Optional.of(attributes);
    }

    private static boolean isPosix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }

    private static boolean isForcible(Path directory) {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            return channel.isOpen();
        } catch (IOException e) {
            return false; // Windows opens no directories
        }
    }

    private static Object identityOf(Path path) throws IOException {
        Object inode = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
        return inode == null ? path : inode; // null on Windows, where what is open cannot be replaced
    }

    Path path() {
        return path;
    }

    Disk disk() {
        return disk;
    }

    /** Whether this platform can make renames durable. */
    boolean isForcible() {
        return isForcible;
    }

    static String hash(String key) {
        try {
            MessageDigest sha256 = MessageDigest.getInstance("SHA-256");
            return HexFormat.of().formatHex(sha256.digest(key.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    Path record(String key) {
        return path.resolve(hash(key) + RECORD_SUFFIX);
    }

    private Path mutex(String key) {
        return path.resolve(hash(key) + ".mutex");
    }

    Path newTemporary(String key) {
        return path.resolve(hash(key) + "." + writer + "-" + writes.incrementAndGet() + TEMPORARY_SUFFIX);
    }

    /**
     * Runs a short action under the mutex of a key, which excludes all threads of all processes of one host.
     *
     * <p>POSIX drops a process's locks on a file as soon as the process closes <em>any</em> descriptor of it. So the file is opened,
     * locked, unlocked and closed within one Java monitor that the whole JVM shares, other class loaders included: an interned
     * string named after the directory's inode. No JVM ever has two descriptors of a mutex file, and none between two actions.
     *
     * <p>The action may delete the file. Then the lock on the old one counts for nothing, and the process that gets it gives it up.
     *
     * @return what the action gives; empty if it did not run, because another process is inside
     */
    <T> Optional<T> tryLocked(String key, Action<T> action) throws IOException {
        Path mutex = mutex(key);
        String monitor = "io.leasehold.file:" + identity + "/" + mutex.getFileName();
        synchronized (monitor.intern()) {
            Object inode = inode(mutex);
            if (inode == null) {
                createMutex(key, mutex);
                inode = inode(mutex);
            }
            try (FileChannel channel = open(mutex);
                    FileLock lock = channel == null ? null : tryLock(channel)) {
                // equal before opening and after locking: the descriptor and the path are one file
                boolean isInside = lock != null && inode != null && inode.equals(inode(mutex));
                return isInside ? Optional.of(action.run()) : Optional.empty();
            }
        }
    }

    /** Null if another process has just forgotten the key. */
    private static @Nullable Object inode(Path mutex) throws IOException {
        try {
            return identityOf(mutex);
        } catch (NoSuchFileException e) {
            return null;
        }
    }

    private @Nullable FileChannel open(Path mutex) throws IOException {
        try {
            return FileChannel.open(mutex, StandardOpenOption.WRITE);
        } catch (NoSuchFileException e) {
            return null;
        } catch (AccessDeniedException e) {
            throw notWritable(mutex, path);
        }
    }

    private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
        try {
            return channel.tryLock();
        } catch (OverlappingFileLockException e) {
            return null; // code outside this library locks the file; it is another party like any other
        }
    }

    private void createMutex(String key, Path mutex) throws IOException {
        requireSameDirectory();
        try {
            if (shared.isEmpty()) {
                Files.createFile(mutex);
                return;
            }
            Path temporary = Files.createFile(newTemporary(key));
            try {
                share(temporary);
                Files.createLink(mutex, temporary); // other users never find one that is still closed to them
            } finally {
                delete(temporary);
            }
        } catch (FileAlreadyExistsException e) {
            LOG.debug("another process made {} first", mutex);
        }
    }

    /** Lets everybody who may write the directory write the file, whatever the umask and the group of this process. */
    void share(Path file) throws IOException {
        if (shared.isEmpty()) {
            return;
        }
        PosixFileAttributeView view = Files.getFileAttributeView(file, PosixFileAttributeView.class);
        Set<PosixFilePermission> permissions = EnumSet.copyOf(shared.get().permissions());
        if (!permissions.contains(PosixFilePermission.OTHERS_WRITE)) {
            view.setGroup(shared.get().group());
        }
        permissions.removeIf(permission -> permission.name().endsWith("EXECUTE"));
        view.setPermissions(permissions);
    }

    /** The file of the key; empty if it was never written. Without the mutex, it may show half a write. */
    Optional<RecordFile> read(String key) throws IOException {
        disk.reading();
        requireSameDirectory();
        try {
            return Optional.of(new RecordFile(key, bytes(record(key))));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /** An unmounted or exchanged directory looks empty, and empty would mean that every key is free. */
    private void requireSameDirectory() throws IOException {
        if (!identityOf(path).equals(identity)) {
            throw new IOException(
                    "directory " + path + " is not the one that was opened; it was replaced or unmounted");
        }
    }

    /** What is longer than any record is cut, and then found to be none. */
    private static byte[] bytes(Path file) throws IOException {
        try (InputStream bytes = Files.newInputStream(file)) {
            return bytes.readNBytes(RecordFile.MAX_BYTES + 1);
        }
    }

    /**
     * Deletes the files of a key while its mutex is held. Whoever waits for the mutex finds that its file is gone, and makes a new one. After a loss of
     * power the files may be back, as they were.
     */
    void delete(String key) throws IOException {
        Files.delete(record(key));
        Files.delete(mutex(key));
    }

    static void delete(Path temporary) {
        try {
            Files.deleteIfExists(temporary);
        } catch (IOException e) {
            LOG.warn("the temporary file {} stays behind: {}", temporary, e.toString());
        }
    }

    /** The files of all records. */
    @SuppressWarnings("StreamResourceLeak") // why: the caller closes it
    DirectoryStream<Path> records() throws IOException {
        requireSameDirectory();
        return Files.newDirectoryStream(path, "*" + RECORD_SUFFIX);
    }

    /**
     * Reads whose record a file is.
     *
     * @return empty if the key has just been forgotten
     * @throws InvalidLeaseRecordException if the file does not tell
     */
    Optional<String> keyOf(Path file) throws IOException {
        String name = file.getFileName().toString();
        byte[] bytes;
        try {
            bytes = bytes(file);
        } catch (NoSuchFileException e) {
            requireSameDirectory();
            return Optional.empty();
        }
        return Optional.of(RecordFile.keys(bytes)
                .filter(key -> name.equals(hash(key) + RECORD_SUFFIX))
                .findFirst()
                .map(LeaseSpec::requireKey)
                .orElseThrow(() -> new InvalidLeaseRecordException(
                        file.toString(),
                        "file",
                        bytes.length == 0 ? "empty" : "without a key",
                        "the record of the key whose SHA-256 is the file's name")));
    }

    /** Removes what writers left behind that were killed before this instant, in milliseconds since the epoch. */
    void sweep(long beforeMillis) throws IOException {
        try (var files = Files.newDirectoryStream(path, "*" + TEMPORARY_SUFFIX)) {
            for (Path file : files) {
                if (Files.getLastModifiedTime(file).toMillis() < beforeMillis) {
                    delete(file);
                }
            }
        } catch (NoSuchFileException e) {
            LOG.debug("another process removed {} first", e.getFile());
        }
    }
}
