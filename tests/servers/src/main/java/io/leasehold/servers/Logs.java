package io.leasehold.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.CopyOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The logs of one test, or of one class: the files {@code *.log} below some directories. Thread-safe. */
final class Logs {

    private final List<Path> directories = new ArrayList<>();
    private @Nullable Path own;
    private int created;

    synchronized void add(Path directory) {
        directories.add(directory);
    }

    synchronized Path create(String name) {
        created++;
        try {
            return Files.createFile(own().resolve(name + "-" + created + ".log"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Moves the logs out of a directory that is about to be deleted. */
    synchronized void rescue(Path directory) {
        directories.remove(directory);
        for (Path log : below(directory)) {
            transfer(Files::move, log, own().resolve(withNameOf(directory, log)));
        }
    }

    synchronized boolean exist() {
        return own != null
                || directories.stream().anyMatch(directory -> !below(directory).isEmpty());
    }

    synchronized void copyTo(Path target) {
        for (Path directory : directories) {
            below(directory).forEach(log -> transfer(Files::copy, log, target.resolve(withNameOf(directory, log))));
        }
        if (own != null) {
            for (Path log : below(own)) {
                transfer(Files::copy, log, target.resolve(own.relativize(log)));
            }
        }
    }

    /** Deletes the logs that were created or rescued. */
    synchronized void discard() {
        if (own != null) {
            Directories.delete(own);
            own = null;
        }
    }

    private Path own() {
        if (own == null) {
            own = Directories.createTemporary("leasehold-logs-");
        }
        return own;
    }

    /** Two directories may have logs of the same name. */
    private static Path withNameOf(Path directory, Path log) {
        return directory.getFileName().resolve(directory.relativize(log));
    }

    private static List<Path> below(Path directory) {
        List<Path> logs = new ArrayList<>();
        try {
            Files.walkFileTree(directory, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                    if (attributes.isRegularFile() && file.toString().endsWith(".log")) {
                        logs.add(file);
                    }
                    return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFileFailed(Path file, IOException failure) {
                    return FileVisitResult.CONTINUE; // servers delete files, and tests take rights away
                }

                @Override
                public FileVisitResult postVisitDirectory(Path visited, @Nullable IOException failure) {
                    return FileVisitResult.CONTINUE;
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return logs;
    }

    private interface Transfer {
        void apply(Path from, Path to, CopyOption... options) throws IOException;
    }

    /** A log that cannot be had must neither fail its test nor cost the other logs. */
    private static void transfer(Transfer transfer, Path from, Path to) {
        try {
            Files.createDirectories(to.resolveSibling(""));
            transfer.apply(from, to);
        } catch (NoSuchFileException e) {
            // its server has deleted it
        } catch (IOException e) {
            System.err.println("The log " + from + " cannot be kept: " + e);
        }
    }
}
