package io.leasehold.history;

import io.leasehold.LeaseClock;
import io.leasehold.history.HistoryFile.Header;
import io.leasehold.history.LeaseHistory.Event;
import io.leasehold.history.LeaseHistory.Source;
import io.leasehold.internal.Internal;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Numbers events and writes them to a file or into memory. Any thread may record. The order of the calls is the order of the
 * sequence numbers.
 *
 * <p>The operating system gets every line of a file at once, except that of a confirmed heartbeat, so a killed process lacks at most
 * its last heartbeats. After an error, or at its limit, the file gets no further line, and the log says so once.
 */
public final class HistoryRecorder implements AutoCloseable {

    private final Header header;
    private final LeaseClock clock;
    private final List<Event> inMemory = new ArrayList<>();
    private final @Nullable Path file;
    private final OutputStream out;
    private long room;
    private long sequence;
    private boolean closed;

    private HistoryRecorder(Header header, LeaseClock clock, @Nullable Path file, OutputStream out, long room) {
        this.header = header;
        this.clock = clock;
        this.file = file;
        this.out = out;
        this.room = room;
    }

    /** Records into memory, for tests and simulations. {@link #history()} returns it. */
    public static HistoryRecorder inMemory(String source, LeaseClock clock) {
        return new HistoryRecorder(Header.of(source, clock), clock, null, OutputStream.nullOutputStream(), 0);
    }

    /**
     * Records into a new file. An error while recording goes to the log and ends the recording. It never reaches the caller.
     *
     * @param file does not exist yet
     * @param source the recorder's name, unique among the files that are checked together
     * @throws IOException if the file cannot be created
     */
    public static HistoryRecorder toFile(Path file, String source, LeaseClock clock) throws IOException {
        return toFile(file, source, clock, Long.MAX_VALUE);
    }

    static HistoryRecorder toFile(Path file, String source, LeaseClock clock, long maxBytes) throws IOException {
        OutputStream out = new BufferedOutputStream(Files.newOutputStream(file, StandardOpenOption.CREATE_NEW));
        HistoryRecorder recorder = new HistoryRecorder(Header.of(source, clock), clock, file, out, maxBytes);
        recorder.write(recorder.header.line(), true);
        return recorder;
    }

    /**
     * Records what happens now.
     *
     * @hidden
     */
    @Internal
    public synchronized void record(Actor actor, Entry entry) {
        record(actor, entry, clock.nanoTime());
    }

    /**
     * Records what happened.
     *
     * @param nanoTime when, as a reading of the recorder's clock
     * @hidden
     */
    @Internal
    public synchronized void record(Actor actor, Entry entry, long nanoTime) {
        if (closed) {
            return;
        }
        Event event = new Event(header.source(), ++sequence, nanoTime, actor, entry);
        if (file == null) {
            inMemory.add(event);
            return;
        }
        try {
            write(HistoryFile.line(sequence, nanoTime, actor, entry), !(entry instanceof Entry.Extended));
        } catch (IOException e) {
            closed = true;
            HistoryFile.LOG.error("the history in {} ends here: {}", file, e.toString());
        }
    }

    private void write(String line, boolean flush) throws IOException {
        byte[] text = line.getBytes(StandardCharsets.UTF_8);
        if (text.length > room) {
            out.flush();
            throw new IOException("the file has reached its limit");
        }
        room -= text.length;
        out.write(text);
        if (flush) {
            out.flush();
        }
    }

    /**
     * Returns what was recorded so far.
     *
     * @throws IllegalStateException if the recorder writes to a file
     * @hidden
     */
    @Internal
    public synchronized LeaseHistory history() {
        if (file != null) {
            throw new IllegalStateException(
                    "recorder '" + header.source() + "' writes to a file; read it with LeaseHistory.read");
        }
        return new LeaseHistory(List.of(new Source(header.source(), header.clock(), List.copyOf(inMemory))));
    }

    /** Ends the recording. Later events are dropped. May be repeated. */
    @Override
    public synchronized void close() {
        record(new Actor("recorder", "recorder"), new Entry.RecordingEnded());
        closed = true;
        try {
            out.close();
        } catch (IOException e) {
            HistoryFile.LOG.error("the last lines of the history in {} are lost", file, e);
        }
    }
}
