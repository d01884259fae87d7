package io.leasehold.cli.base;

import io.leasehold.TextFile;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.PriorityQueue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Sorts more lines by their keys than fit into memory, and keeps one line of each key. It is an external merge sort: beyond a few megabytes, sorted
 * runs go to a temporary file, which does not outlast the process. Add all lines, then iterate once. Not thread-safe.
 */
public final class SortedLines implements Closeable {

    private static final int RUN_CHARS = 4 << 20;

    /** What an entry of the map needs besides its characters. */
    private static final int ENTRY_CHARS = 128;

    /** Null until the first spill, unless the caller has chosen it. */
    private @Nullable Path directory;

    private final int runChars;
    private final TreeMap<String, String> lines = new TreeMap<>();
    private final List<Run> runs = new ArrayList<>();
    private long chars;
    private @Nullable FileChannel file;

    /** Uses a directory of {@link TemporaryFiles}. */
    public SortedLines() {
        this.runChars = RUN_CHARS;
    }

    public SortedLines(Path directory) {
        this(directory, RUN_CHARS);
    }

    SortedLines(Path directory, int runChars) {
        this.directory = directory;
        this.runChars = runChars;
    }

    public void add(String key, String line) {
        lines.put(key, line);
        chars += key.length() + line.length() + ENTRY_CHARS;
        if (chars >= runChars) {
            spill();
        }
    }

    private void spill() {
        try {
            if (file == null) {
                file = FileChannel.open(
                        directory == null
                                ? TemporaryFiles.inFirstUsable(TemporaryFiles.directories(), this::newFile)
                                : newFile(directory),
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE,
                        StandardOpenOption.DELETE_ON_CLOSE);
            }
            runs.add(new Run(new Section(file, file.position()), lines.size()));
            DataOutputStream out = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file)));
            for (Map.Entry<String, String> line : lines.entrySet()) {
                write(line.getKey(), out);
                write(line.getValue(), out);
            }
            out.flush();
        } catch (IOException e) {
            throw failed(e);
        }
        lines.clear();
        chars = 0;
    }

    private Path newFile(Path parent) throws IOException {
        directory = parent;
        return Files.createTempFile(parent, "leasehold-", ".tmp");
    }

    private static void write(String text, DataOutputStream out) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    private UncheckedIOException failed(IOException cause) {
        return new UncheckedIOException(
                "cannot sort the keys in a temporary file in " + directory + ": " + TextFile.reason(cause), cause);
    }

    /** The lines in the order of their keys. */
    public Iterator<String> sorted() {
        if (runs.isEmpty()) {
            return lines.values().iterator();
        }
        spill();
        return new Merge();
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }

    private final class Merge implements Iterator<String> {

        private final PriorityQueue<Run> heads = new PriorityQueue<>(Comparator.comparing(run -> run.key));

        Merge() {
            runs.forEach(this::advance);
        }

        @Override
        public boolean hasNext() {
            return !heads.isEmpty();
        }

        @Override
        public String next() {
            if (heads.isEmpty()) {
                throw new NoSuchElementException();
            }
            String key = heads.element().key;
            String line = heads.element().line;
            while (!heads.isEmpty() && heads.element().key.equals(key)) {
                advance(heads.remove());
            }
            return line;
        }

        private void advance(Run run) {
            try {
                if (run.advance()) {
                    heads.add(run);
                }
            } catch (IOException e) {
                throw failed(e);
            }
        }
    }

    /** Sorted lines in the file, and the one that was read last. */
    private static final class Run {

        private final DataInputStream in;
        private int left;
        String key = "";
        String line = "";

        Run(Section section, int size) {
            this.in = new DataInputStream(new BufferedInputStream(section));
            this.left = size;
        }

        boolean advance() throws IOException {
            if (left == 0) {
                return false;
            }
            left--;
            key = read();
            line = read();
            return true;
        }

        private String read() throws IOException {
            byte[] bytes = new byte[in.readInt()];
            in.readFully(bytes);
            return new String(bytes, StandardCharsets.UTF_8);
        }
    }

    /** Reads from a position of its own, so that all runs share one file descriptor. */
    private static final class Section extends InputStream {

        private final FileChannel file;
        private long position;

        Section(FileChannel file, long position) {
            this.file = file;
            this.position = position;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            int count = file.read(ByteBuffer.wrap(bytes, offset, length), position);
            position += Math.max(0, count);
            return count;
        }
    }
}
