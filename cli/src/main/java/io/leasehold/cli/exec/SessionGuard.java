package io.leasehold.cli.exec;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs a second process that ends the session of COMMAND when this one cannot: at the deadline if this process was stopped, at once if
 * it was killed. The guard has its own session too, so that signals for the others do not reach it. If it dies or hangs, it is
 * replaced. The script is {@code session.sh}.
 */
final class SessionGuard implements AutoCloseable {

    private static final String READY = "ready\n";
    private static final int MAX_UNANSWERED = 3;

    /** See session.sh. */
    private static final int EXIT_WITHOUT_FIFO = 73;

    private final Process process;
    private final Path fifo;
    private int unanswered;

    /** Starts the first guard, with its fifo in a new directory. */
    static SessionGuard below(Path parent) throws IOException {
        Path directory = Files.createTempDirectory(parent, "leasehold-");
        try {
            return new SessionGuard(directory.resolve("go"));
        } catch (UncheckedIOException e) {
            Files.delete(directory);
            if (e.getCause() instanceof FileSystemException refusal) { // only then may another directory help
                throw refusal;
            }
            throw e;
        }
    }

    /** Starts a guard. It creates the fifo if there is none, and in the end it deletes the directory of the fifo. */
    SessionGuard(Path fifo) {
        this.fifo = fifo;
        List<String> line = new ArrayList<>(List.of("setsid"));
        line.addAll(Shell.scriptLine(Shell.command(), "session.sh", "guard", fifo.toString()));
        process = Shell.start(new ProcessBuilder(line).redirectError(ProcessBuilder.Redirect.INHERIT));
        try {
            if (process.getInputStream().readNBytes(READY.length()).length < READY.length()) {
                throw process.onExit().join().exitValue() == EXIT_WITHOUT_FIFO
                        ? new FileSystemException(fifo.toString(), null, "mkfifo failed")
                        : new IOException("the guard of COMMAND did not start");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Path fifo() {
        return fifo;
    }

    /** Whether the guard runs and answers. */
    boolean isWell() {
        return process.isAlive() && unanswered < MAX_UNANSWERED;
    }

    /** Sends the guard its session, the time for TERM and the time for KILL. It answers each message with a line. */
    void send(String state) {
        try {
            InputStream answers = process.getInputStream();
            if (answers.available() > 0) {
                answers.skipNBytes(answers.available());
                unanswered = 0;
            }
            unanswered++;
            process.getOutputStream().write(("lease " + state + "\n").getBytes(StandardCharsets.US_ASCII));
            process.getOutputStream().flush();
        } catch (IOException e) {
            unanswered = MAX_UNANSWERED;
        }
    }

    /** Makes the guard kill what is left of the session, and end. */
    @Override
    public void close() {
        try {
            process.getOutputStream().close();
        } catch (IOException e) {
            discard();
        }
    }

    /** Ends the guard only. */
    void discard() {
        process.destroyForcibly();
    }
}
