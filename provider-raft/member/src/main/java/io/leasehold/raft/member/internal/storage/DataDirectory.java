package io.leasehold.raft.member.internal.storage;

import io.leasehold.raft.member.internal.base.MemberSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/** Locks the directory of one member for as long as this is open. Its file {@code lock} has the pid of the process that uses it. */
public final class DataDirectory implements AutoCloseable {

    private static final int MAX_PID_LENGTH = 20;

    private final MemberSettings settings;
    private final Layout layout;
    private final FileChannel lock;

    /**
     * Locks, and creates if need be, the directory of a member.
     *
     * @throws IllegalStateException if another process uses it
     * @throws IOException if it cannot be read or written
     */
    public DataDirectory(MemberSettings settings) throws IOException {
        this.settings = settings;
        this.layout = Layout.of(settings);
        Path path = Files.createDirectories(settings.directory());
        this.lock = FileChannel.open(
                path.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
        try {
            lock(path, lock);
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    private static void lock(Path path, FileChannel channel) throws IOException {
        @Nullable FileLock held;
        try {
            held = channel.tryLock();
        } catch (OverlappingFileLockException e) {
            held = null; // by this process
        }
        if (held == null) {
            ByteBuffer holder = ByteBuffer.allocate(MAX_PID_LENGTH);
            channel.read(holder, 0);
            throw new IllegalStateException("directory " + path + " is in use by process "
                    + new String(holder.array(), 0, holder.position(), StandardCharsets.US_ASCII));
        }
        channel.truncate(0);
        channel.write(StandardCharsets.US_ASCII.encode(
                Long.toString(ProcessHandle.current().pid())));
    }

    public Layout layout() {
        return layout;
    }

    /**
     * Reads whose directory this is, and makes an empty one this member's.
     *
     * @throws IllegalStateException as {@link Identity#read}
     */
    public Identity identity() throws IOException {
        Path file = layout.identity();
        boolean wasUsed = Files.exists(layout.vote())
                || Files.exists(layout.copies())
                || !Disk.list(layout.snapshots()).isEmpty();
        if (wasUsed && !Files.exists(file)) {
            throw new FileDamageException(file, "it is missing");
        }
        Identity identity = Files.exists(file) ? Identity.read(file, settings) : Identity.ofEmptyDisk(settings);
        if (identity.isComplete() && !wasUsed) { // only the name of the disk is left
            identity = Identity.ofEmptyDisk(settings);
        }
        identity.write(file);
        return identity;
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
