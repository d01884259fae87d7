package io.leasehold.examples.store;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.UUID;
import java.util.stream.Stream;

/** Reads and writes the files of the store: segments, which never change, and a manifest that lists the current ones. It knows no leases. */
final class StoreFiles {

    private final Path directory;
    private final Path segments;
    private final Path manifest;

    StoreFiles(Path directory) throws IOException {
        this.directory = directory;
        this.segments = Files.createDirectories(directory.resolve("segments"));
        this.manifest = directory.resolve("manifest");
    }

    /** The current segments, the oldest first. */
    List<String> manifest() throws IOException {
        return Files.notExists(manifest) ? List.of() : Files.readAllLines(manifest);
    }

    /** Replaces the manifest in one step. The caller must exclude other writers. */
    Path publish(List<String> names) throws IOException {
        Path next = Files.write(directory.resolve("manifest.next"), names);
        fsync(next);
        Files.move(next, manifest, StandardCopyOption.ATOMIC_MOVE);
        fsync(directory);
        return manifest;
    }

    /** The entries of these segments. A later segment overrides an earlier one. */
    Map<String, String> read(List<String> names) throws IOException {
        Map<String, String> entries = new HashMap<>();
        for (String name : names) {
            Properties segment = new Properties();
            try (InputStream in = Files.newInputStream(segments.resolve(name))) {
                segment.load(in);
            }
            segment.stringPropertyNames().forEach(key -> entries.put(key, segment.getProperty(key)));
        }
        return entries;
    }

    /** Writes a segment and returns its name, which is never used again. */
    String write(Map<String, String> entries) throws IOException {
        String name = UUID.randomUUID().toString();
        Properties segment = new Properties();
        segment.putAll(entries);
        try (OutputStream out =
                Files.newOutputStream(segments.resolve(name), StandardOpenOption.CREATE_NEW, StandardOpenOption.SYNC)) {
            segment.store(out, null);
        }
        fsync(segments);
        return name;
    }

    /** The segments on the disk that the manifest does not list. */
    List<String> unlisted() throws IOException {
        List<String> listed = manifest();
        try (Stream<Path> all = Files.list(segments)) {
            return all.map(file -> segments.relativize(file).toString())
                    .filter(name -> !listed.contains(name))
                    .toList();
        }
    }

    void delete(String name) throws IOException {
        Files.deleteIfExists(segments.resolve(name));
    }

    private static void fsync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path)) {
            channel.force(true);
        }
    }
}
