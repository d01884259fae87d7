package io.leasehold.raft.member.internal.storage;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Replaces, moves and fsyncs files so that the change survives a power loss. */
public final class Disk {

    private Disk() {}

    /** After a crash, the file has its old content or the new one. */
    static void replace(Path file, byte[] content) throws IOException {
        Path draft = file.resolveSibling(file.getFileName() + ".new");
        Files.write(draft, content);
        sync(draft);
        move(draft, file);
    }

    public static void move(Path from, Path to) throws IOException {
        Files.move(from, to, ATOMIC_MOVE);
        sync(to.resolveSibling("."));
    }

    /** Fsyncs a file, or the names in a directory. */
    public static void sync(Path path) throws IOException {
        boolean isDirectory = Files.isDirectory(path);
        if (isDirectory && File.separatorChar == '\\') {
            return; // Windows cannot open a directory
        }
        try (FileChannel channel = FileChannel.open(path, isDirectory ? READ : WRITE)) {
            channel.force(true);
        }
    }

    /** Fsyncs a directory and everything in it. */
    public static void syncAll(Path directory) throws IOException {
        for (Path path : list(directory)) {
            if (Files.isDirectory(path)) {
                syncAll(path);
            } else {
                sync(path);
            }
        }
        sync(directory);
    }

    /** What is in a directory; nothing if it does not exist. */
    public static List<Path> list(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.sorted().toList();
        }
    }
}
