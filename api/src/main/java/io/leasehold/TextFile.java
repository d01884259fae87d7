package io.leasehold;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/**
 * Reads a text file as editors and shells save it: in UTF-8, or in UTF-16 with a byte order mark, with LF, CRLF or CR at the end of its lines. The file may be
 * a pipe. No error quotes the content, which may be a secret. All methods block. An open file is not thread-safe.
 */
public final class TextFile implements Closeable {

    /** The largest file that is read at once, in bytes: 1 MiB. */
    public static final int MAX_SIZE = 1 << 20;

    private final InputStream in;
    private final long maxSize;
    private final int maxLineSize;
    private final byte[] buffer = new byte[8192];
    private int position;
    private int limit;
    private long size;

    private Charset charset = StandardCharsets.UTF_8;
    private byte[] line = new byte[256];
    private int lineSize;
    private long lineNumber;
    private boolean hasLineEnd;
    private boolean isAfterCarriageReturn;

    /** A file is no text, or is too large. The message says why, and does not name the file. */
    public static final class MalformedException extends IOException {

        private static final long serialVersionUID = 1L;

        private MalformedException(String message) {
            super(message);
        }
    }

    private TextFile(Path file, long maxSize, int maxLineSize) throws IOException {
        this.in = Files.newInputStream(file);
        this.maxSize = maxSize;
        this.maxLineSize = maxLineSize;
    }

    /**
     * Reads a whole file. Each line of the result ends with LF, and keeps its spaces.
     *
     * @throws MalformedException if the file is no text, or is larger than {@link #MAX_SIZE}
     */
    public static String read(Path file) throws IOException {
        StringBuilder all = new StringBuilder();
        try (TextFile text = openSmall(file)) {
            while (text.readLine()) {
                all.append(text.decode()).append('\n');
            }
        }
        return all.toString();
    }

    /** Does the same as {@link #read} for a format that only counts ASCII, and may have comments in any encoding. */
    static String readAscii(Path file) throws IOException {
        StringBuilder all = new StringBuilder();
        try (TextFile text = openSmall(file)) {
            while (text.readLine()) {
                all.append(Whitespace.strip(new String(text.line, 0, text.lineSize, text.charset)))
                        .append('\n');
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
        return new TextFile(file, MAX_SIZE, MAX_SIZE);
    }

    /**
     * Opens a file of any size, which the caller closes. Only one line is in memory at a time.
     *
     * @param maxLineSize the longest line, in bytes
     */
    public static TextFile open(Path file, int maxLineSize) throws IOException {
        return new TextFile(file, Long.MAX_VALUE, maxLineSize);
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
        while (readLine()) {
            String text = Whitespace.strip(decode());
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
        return !hasLineEnd && lineSize > 0 && limit < 0;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }

    /** Puts the bytes of the next line into {@link #line}. They are decoded later, so that an error can name its line. */
    private boolean readLine() throws IOException {
        if (size == 0) {
            detectCharset();
        }
        lineSize = 0;
        hasLineEnd = false;
        lineNumber++;
        for (int unit = readCodeUnit(); unit >= 0; unit = readCodeUnit()) {
            boolean endsCrLf = unit == '\n' && isAfterCarriageReturn;
            isAfterCarriageReturn = unit == '\r';
            if (unit == '\r' || unit == '\n') {
                lineSize -= charset.equals(StandardCharsets.UTF_8) ? 1 : 2;
                if (!endsCrLf) {
                    hasLineEnd = true;
                    return true;
                }
            } else if (lineSize > maxLineSize) {
                throw new MalformedException("line " + lineNumber + " is longer than " + maxLineSize + " bytes");
            }
        }
        if (lineSize == 0) {
            lineNumber--;
        }
        return lineSize > 0;
    }

    private void detectCharset() throws IOException {
        if (limit < 0) {
            return;
        }
        limit = in.readNBytes(buffer, 0, 2);
        size = limit;
        int mark = limit < 2 ? 0 : (buffer[0] & 0xFF) << 8 | (buffer[1] & 0xFF);
        if (mark == 0xFFFE || mark == 0xFEFF) {
            charset = mark == 0xFFFE ? StandardCharsets.UTF_16LE : StandardCharsets.UTF_16BE;
            position = 2;
        }
    }

    /** Appends one code unit to the line and returns it; -1 at the end of the file. */
    private int readCodeUnit() throws IOException {
        int first = readByte();
        if (first < 0 || charset.equals(StandardCharsets.UTF_8)) {
            return first;
        }
        int second = readByte();
        if (second < 0) {
            return second;
        }
        return charset.equals(StandardCharsets.UTF_16LE) ? second << 8 | first : first << 8 | second;
    }

    private int readByte() throws IOException {
        if (position == limit) {
            position = 0;
            limit = in.read(buffer);
            size += Math.max(limit, 0);
            if (size > maxSize) {
                throw tooLarge();
            }
        }
        if (limit < 0) {
            return -1;
        }
        if (lineSize == line.length) {
            line = Arrays.copyOf(line, (int) Math.min(2L * lineSize, maxLineSize + 2L)); // and one code unit
        }
        line[lineSize++] = buffer[position];
        return buffer[position++] & 0xFF;
    }

    private String decode() throws MalformedException {
        try {
            String text = charset.newDecoder()
                    .decode(ByteBuffer.wrap(line, 0, lineSize))
                    .toString();
            if (text.indexOf('\0') >= 0) {
                throw new MalformedException(
                        "line " + lineNumber + " has a NUL character; save the file as UTF-8 text");
            }
            int start = 0;
            while (text.startsWith("\uFEFF", start)) { // in any line, because files get concatenated
                start++;
            }
            return text.substring(start);
        } catch (CharacterCodingException e) {
            throw new MalformedException("line " + lineNumber + " is not " + charset + "; save the file as UTF-8 text");
        }
    }

    private static MalformedException tooLarge() {
        return new MalformedException("it is larger than the maximum of 1 MiB");
    }
}
