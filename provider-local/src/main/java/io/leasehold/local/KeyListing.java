package io.leasehold.local;

import io.leasehold.InvalidLeaseRecordException;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the keys of a directory in pages. One I/O thread at a time calls {@link #next}; the caller may close it meanwhile. */
final class KeyListing {

    private static final Logger LOG = LoggerFactory.getLogger(KeyListing.class);
    private static final int FILES_PER_PAGE = 1_000;

    private final LeaseDirectory directory;
    private final String prefix;
    private @Nullable DirectoryStream<Path> stream;
    private @Nullable Iterator<Path> files;
    private boolean isReading;
    private boolean isOver;

    /** The keys of some files, and the files that tell none. */
    record Page(List<String> keys, List<InvalidLeaseRecordException> nameless) {}

    KeyListing(LeaseDirectory directory, String prefix) {
        this.directory = directory;
        this.prefix = prefix;
    }

    synchronized boolean isOver() {
        return isOver;
    }

    Page next() throws IOException {
        Page page = new Page(new ArrayList<>(), new ArrayList<>());
        if (begin()) {
            boolean hasMore = false;
            try {
                hasMore = fill(page);
            } finally {
                end(hasMore);
            }
        }
        return page;
    }

    private synchronized boolean begin() {
        isReading = !isOver;
        return isReading;
    }

    private boolean fill(Page page) throws IOException {
        if (files == null) {
            stream = directory.records();
            files = stream.iterator();
        }
        for (int i = 0; i < FILES_PER_PAGE && files.hasNext(); i++) {
            try {
                directory
                        .keyOf(files.next())
                        .filter(key -> key.startsWith(prefix))
                        .ifPresent(page.keys()::add);
            } catch (InvalidLeaseRecordException e) {
                page.nameless().add(e);
            }
        }
        return files.hasNext();
    }

    private synchronized void end(boolean hasMore) {
        isReading = false;
        if (isOver || !hasMore) {
            close();
        }
    }

    /** Does not wait for a disk that hangs: then the I/O thread closes the directory when it comes back. */
    synchronized void close() {
        isOver = true;
        if (!isReading && stream != null) {
            try {
                stream.close();
            } catch (IOException e) {
                LOG.debug("the listing of {} could not be closed", directory.path(), e);
            }
        }
    }
}
