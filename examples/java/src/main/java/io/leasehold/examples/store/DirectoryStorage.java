package io.leasehold.examples.store;

import io.leasehold.manifest.ManifestStore;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/** Keeps the store in a directory of this host. */
final class DirectoryStorage implements Storage {

    private final Path directory;
    private final Path segments;

    DirectoryStorage(Path directory) throws IOException {
        this.directory = directory;
        this.segments = Files.createDirectories(directory.resolve("segments"));
    }

    @Override
    public ManifestStore manifestStore() {
        return ManifestStore.file(directory.resolve("MANIFEST"));
    }

    @Override
    public void write(String segment, byte[] bytes) throws IOException {
        Files.write(segments.resolve(segment), bytes, StandardOpenOption.CREATE_NEW, StandardOpenOption.SYNC);
        try (FileChannel names = FileChannel.open(segments)) {
            names.force(true);
        }
    }

    @Override
    public byte[] read(String segment) throws IOException {
        return Files.readAllBytes(segments.resolve(segment));
    }

    @Override
    public List<String> list() throws IOException {
        try (Stream<Path> all = Files.list(segments)) {
            return all.map(file -> segments.relativize(file).toString()).toList();
        }
    }

    @Override
    public void delete(String segment) throws IOException {
        Files.deleteIfExists(segments.resolve(segment));
    }
}
