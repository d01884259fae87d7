package io.leasehold.compatibility;

import java.io.IOException;
import java.nio.file.Path;
import org.springframework.util.FileSystemUtils;

final class FileStore implements Store {

    private final Path directory;

    FileStore(Path work) {
        this.directory = work.resolve("leases");
    }

    @Override
    public String start() {
        return directory.toUri().toString();
    }

    @Override
    public String startWith(Path saved) throws IOException {
        FileSystemUtils.deleteRecursively(directory);
        Zip.load(saved.resolve(Zip.STORE), directory);
        return start();
    }

    @Override
    public void save(Path saved) throws IOException {
        Zip.save(directory, saved.resolve(Zip.STORE));
    }

    @Override
    public void close() {}
}
