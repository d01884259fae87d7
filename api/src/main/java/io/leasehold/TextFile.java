package io.leasehold;

import java.io.BufferedReader;
import java.io.Closeable;
import java.io.FilterInputStream;
import java.io.FilterReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads a text file as editors and shells save it: in UTF-8, or in UTF-16 with a byte order mark, with LF, CRLF or CR at the end of its lines. The file may be
 * a pipe. No error quotes the content, which may be a secret. All methods block. An open file is not thread-safe.
 */
public final class TextFile implements Closeable {

    /** The largest file that is read at once, in bytes: 1 MiB. */
    public static final int MAX_SIZE = 1 << 20;

    /** Stands for bytes that cannot be decoded, so that the error can name their line. No valid text has this half of a surrogate pair alone. */
    private static final char UNDECODABLE = '\uDBFF';

    private final Charset charset;
    private final int maxLineSize;
    private final LineSource source;
    private final BufferedReader lines;
    private long lineNumber;
    private boolean endedWithinLine;

    /** A file is no text, or is too large. The message says why, and does not name the file. */
    public static final class MalformedException extends IOException {

        private static final long serialVersionUID = 1L;

        private MalformedException(String message) {
            super(message);
        }
    }

    private TextFile(InputStream in, int maxLineSize) throws IOException {
        PushbackInputStream bytes = new PushbackInputStream(in, 2);
        byte[] mark = bytes.readNBytes(2);
        this.charset = switch (HexFormat.of().formatHex(mark)) {
            case "fffe" -> StandardCharsets.UTF_16LE;
            case "feff" -> StandardCharsets.UTF_16BE;
            default -> {
                bytes.unread(mark);
                yield StandardCharsets.UTF_8;
            }
        };
        CharsetDecoder decoder = charset.newDecoder()
                .onMalformedInput(CodingErrorAction.REPLACE)
                .replaceWith(String.valueOf(UNDECODABLE));
        this.maxLineSize = maxLineSize;
        this.source = new LineSource(new InputStreamReader(bytes, decoder));
        this.lines = new BufferedReader(source);
    }

    /**
     * Reads a whole file. Each line of the result ends with LF, and keeps its spaces.
     *
     * @throws MalformedException if the file is no text, or is larger than {@link #MAX_SIZE}
     */
    public static String read(Path file) throws IOException {
        StringBuilder all = new StringBuilder();
        try (TextFile text = openSmall(file)) {
            for (String line; (line = text.readLine()) != null; ) {
                all.append(text.requireText(line)).append('\n');
            }
        }
        return all.toString();
    }

    /** Does the same as {@link #read} for a format that only counts ASCII, and may have comments in any encoding. */
    static String readAscii(Path file) throws IOException {
        StringBuilder all = new StringBuilder();
        try (TextFile text = openSmall(file)) {
            for (String line; (line = text.readLine()) != null; ) {
                all.append(Whitespace.strip(line)).append('\n');
            }
        }
        return all.toString();
    }

    /**
     * Opens a file of at most {@link #MAX_SIZE} bytes, which the caller closes.
     *
     * @throws MalformedException if it is larger; for a pipe, {@link #nextLine} throws that
     */
    public static TextFile openSmall(Path file) throws IOException {
        if (Files.isRegularFile(file) && Files.size(file) > MAX_SIZE) {
            throw tooLarge();
        }
        return over(new SizeLimit(Files.newInputStream(file)), Integer.MAX_VALUE);
    }

    /**
     * Opens a file of any size, which the caller closes. Only one line is in memory at a time.
     *
     * @param maxLineSize the longest line, in bytes
     */
    public static TextFile open(Path file, int maxLineSize) throws IOException {
        return over(Files.newInputStream(file), maxLineSize);
    }

    private static TextFile over(InputStream in, int maxLineSize) throws IOException {
        try {
            return new TextFile(in, maxLineSize);
        } catch (IOException e) {
            in.close();
            throw e;
        }
    }

    /** Says in a few words why a file could not be read, without its name: {@code it does not exist}. */
    public static String reason(IOException error) {
        if (error instanceof NoSuchFileException) {
            return "it does not exist";
        } else if (error instanceof AccessDeniedException) {
            return "permission denied";
        }
        String reason = error instanceof FileSystemException named ? named.getReason() : error.getMessage();
        return reason == null ? error.getClass().getSimpleName() : reason;
    }

    /**
     * Reads the next line that is not blank, without the spaces around it. Empty at the end of the file.
     *
     * @throws MalformedException if the line is no text, or is too long
     */
    public Optional<String> nextLine() throws IOException {
        for (String line; (line = readLine()) != null; ) {
            String text = Whitespace.strip(requireText(line));
            if (!text.isEmpty()) {
                return Optional.of(text);
            }
        }
        return Optional.empty();
    }

    /** {@return the number of the line that was read last, from 1; blank lines count} */
    public long lineNumber() {
        return lineNumber;
    }

    /** {@return whether the file ended within the line that was read last, as after a crash of its writer} */
    public boolean endedWithinLine() {
        return endedWithinLine;
    }

    @Override
    public void close() throws IOException {
        lines.close();
    }

    /** Returns null at the end of the file. */
    private @Nullable String readLine() throws IOException {
        source.charsOfLine = 0;
        lineNumber++;
        String line = lines.readLine();
        endedWithinLine = line != null && source.isAtEnd;
        if (line == null) {
            lineNumber--;
        } else if (line.getBytes(charset).length > maxLineSize) {
            throw lineTooLong();
        }
        return line;
    }

    private String requireText(String line) throws MalformedException {
        if (line.indexOf(UNDECODABLE) >= 0 && !charset.newEncoder().canEncode(line)) {
            throw new MalformedException("line " + lineNumber + " is not " + charset + "; save the file as UTF-8 text");
        } else if (line.indexOf('\0') >= 0) {
            throw new MalformedException("line " + lineNumber + " has a NUL character; save the file as UTF-8 text");
        }
        // any line may have a byte order mark, because files get concatenated
        return line.startsWith("\uFEFF") ? line.replaceFirst("\uFEFF+", "") : line;
    }

    private MalformedException lineTooLong() {
        endedWithinLine = false; // no writer of ours has begun such a line
        return new MalformedException("line " + lineNumber + " is longer than " + maxLineSize + " bytes");
    }

    private static MalformedException tooLarge() {
        return new MalformedException("it is larger than the maximum of 1 MiB");
    }

    /** Limits a pipe, whose size nobody knows beforehand. */
    private static final class SizeLimit extends FilterInputStream {
        private long size;

        SizeLimit(InputStream file) {
            super(file);
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            int count = in.read(buffer, offset, length);
            size += Math.max(count, 0);
            if (size > MAX_SIZE) {
                throw tooLarge();
            }
            return count;
        }
    }

    /** Stops a line without an end before it fills the heap, and notes the end of the file. */
    private final class LineSource extends FilterReader {
        private long charsOfLine;
        private boolean isAtEnd;

        LineSource(Reader decoded) {
            super(decoded);
        }

        @Override
        public int read(char[] buffer, int offset, int length) throws IOException {
            if (charsOfLine - 1 > maxLineSize) { // the first one may be the LF of the line before
                throw lineTooLong();
            }
            int count = in.read(buffer, offset, length);
            charsOfLine += count;
            isAtEnd = count < 0;
            return count;
        }
    }
}
