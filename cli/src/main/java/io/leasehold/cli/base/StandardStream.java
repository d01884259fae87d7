package io.leasehold.cli.base;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Writes to stdout or stderr of this process. Text is in the encoding of the locale, or in UTF-8 if that is ASCII. */
public final class StandardStream extends PrintStream {

    private static final int FILE_TYPE = 0170000;
    private static final int PIPE = 0010000;
    private static final int SOCKET = 0140000;

    private final String device;

    private StandardStream(FileDescriptor descriptor, String device) {
        super(new FileOutputStream(descriptor), true, localeCharset());
        this.device = device;
    }

    public static StandardStream out() {
        return new StandardStream(FileDescriptor.out, "/dev/stdout");
    }

    public static StandardStream err() {
        return new StandardStream(FileDescriptor.err, "/dev/stderr");
    }

    private static Charset localeCharset() {
        String name = System.getProperty("native.encoding", StandardCharsets.UTF_8.name());
        Charset ofLocale = Charset.isSupported(name) ? Charset.forName(name) : StandardCharsets.UTF_8;
        return ofLocale.equals(StandardCharsets.US_ASCII) ? StandardCharsets.UTF_8 : ofLocale;
    }

    /** Whether output was lost. It was not if the reader of a pipe has read all that it wants, as {@code head} does. */
    public static boolean hasFailed(PrintStream stream) {
        return stream.checkError() && !(stream instanceof StandardStream standard && standard.isPipe());
    }

    private boolean isPipe() {
        try {
            int type = (Integer) Files.getAttribute(Path.of(device), "unix:mode") & FILE_TYPE;
            return type == PIPE || type == SOCKET;
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        }
    }
}
