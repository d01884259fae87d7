package io.leasehold.history;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import io.leasehold.LeaseClock;
import io.leasehold.TextFile;
import io.leasehold.recordstore.json.Json;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The format of the files of a history. Each line is a JSON object, and the first line is the header; docs/history-format.md names the
 * fields. {@link LineFields} maps an {@link Entry} to them.
 */
@SuppressWarnings("ReferenceEquality") // why: it asks for the same object
final class HistoryFile {

    /** The longest line, in bytes. The final content of a register is the longest there is. */
    static final int MAX_LINE_BYTES = 8 << 20;

    static final Logger LOG = LoggerFactory.getLogger(FlightRecorder.class);

    private static final String VERSION = "leasehold-history";

    private static final JsonFactory STRICT = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(3)
                    .maxStringLength(1 << 16)
                    .build())
            .build();

    /** The forms of a line, by action and kind. */
    private static final Map<String, Class<? extends Entry>> FORMS = new HashMap<>();

    static {
        for (Class<?> type : Entry.class.getPermittedSubclasses()) {
            for (String line : type.getAnnotation(Line.class).value()) {
                FORMS.put(line, type.asSubclass(Entry.class));
            }
        }
    }

    private HistoryFile() {}

    /**
     * The first line: who recorded, and with which clock. All JVMs of one Linux host read the same monotonic clock, which has the name
     * of the host's boot id. Any other clock gets a random name. It is compared by the wall clock, which was read together with it.
     */
    record Header(String source, String clock, long anchorNanos, long anchorWallMillis) {

        private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

        static Header of(String source, LeaseClock clock) {
            String name = UUID.randomUUID().toString();
            if (clock == LeaseClock.system() && Files.exists(BOOT_ID)) {
                try {
                    name = Files.readString(BOOT_ID).strip();
                } catch (IOException e) {
                    LOG.warn("the clock of '{}' gets a random name: {} cannot be read", source, BOOT_ID, e);
                }
            }
            return new Header(source, name, clock.nanoTime(), clock.wallMillis());
        }

        /** What to add to a reading to place it on the wall clock. */
        long offsetToWall() {
            return anchorWallMillis * 1_000_000 - anchorNanos;
        }

        String line() {
            return LineFields.write(this, Json.object().put(VERSION, 1)) + "\n";
        }
    }

    /** The line of an event, without its source: the header names that. */
    static String line(long sequence, long nanoTime, Actor actor, Entry entry) {
        Line form = entry.getClass().getAnnotation(Line.class);
        String[] name = form.value()[0].split(" ", 2);
        Json line = Json.object()
                .put("seq", sequence)
                .put("at", nanoTime)
                .put("process", actor.process())
                .put("client", actor.client())
                .put("action", name[0])
                .put("kind", name[1]);
        return LineFields.write((Record) entry, line) + "\n"; // an entry's own kind replaces the one above
    }

    /** Makes the error for a damaged line. */
    interface Errors {
        RuntimeException of(Path file, long line, String field, String problem);
    }

    /** What a line after the header says. */
    record Row(long sequence, long nanoTime, Actor actor, Entry entry) {}

    /** Reads a file from its first line to its last. A last line without its newline was cut off by a crash and is left out. */
    static final class Reader implements Closeable {

        private final Path file;
        private final Errors errors;
        private final TextFile text;
        private long number;

        Reader(Path file, Errors errors) throws IOException {
            this.errors = errors;
            this.file = file;
            this.text = TextFile.open(file, MAX_LINE_BYTES);
        }

        /** Reads the first line. */
        Header header() throws IOException {
            LineFields fields = next(0);
            if (fields == null) {
                throw invalid("line", "found the end of the file, expected a header");
            }
            long version = fields.integer(VERSION);
            if (version != 1) {
                throw invalid(VERSION, "found " + version + ", expected version 1");
            }
            return fields.rest(Header.class);
        }

        /** Reads all other lines, and adds the offset to each reading of the source's clock. */
        <E> List<E> events(long offset, int maxEvents, Function<Row, E> asEvent) throws IOException {
            List<E> events = new ArrayList<>();
            for (LineFields line = next(offset); line != null; line = next(offset)) {
                Row row = row(line);
                if (row.sequence() != events.size() + 1) {
                    throw invalid("seq", "found " + row.sequence() + ", expected " + (events.size() + 1));
                } else if (events.size() == maxEvents) {
                    throw invalid("line", "found another event, expected at most " + maxEvents + " events");
                }
                events.add(asEvent.apply(row));
            }
            return events;
        }

        private Row row(LineFields line) {
            long sequence = line.integer("seq");
            long nanoTime = line.integer("at");
            Actor actor = new Actor(line.text("process"), line.text("client"));
            String name = line.text("action") + " " + LineFields.word(line.constant("kind", Kind.values()));
            Class<? extends Entry> form = FORMS.get(name);
            if (form == null) {
                throw invalid("action", "found '" + name + "', expected one of " + FORMS.keySet());
            }
            return new Row(sequence, nanoTime, actor, line.rest(form));
        }

        /** The next line, or null at the end of the file. */
        private @Nullable LineFields next(long offset) throws IOException {
            try {
                Optional<String> line = text.nextLine().filter(unused -> !text.endedWithinLine());
                number = Math.max(1, text.lineNumber());
                return line.isEmpty() ? null : new LineFields(object(line.get()), offset, this::invalid);
            } catch (TextFile.MalformedException e) {
                number = text.lineNumber();
                if (text.endedWithinLine()) {
                    return null;
                }
                throw invalid("line", "found that " + e.getMessage());
            }
        }

        private Map<?, ?> object(String line) throws IOException {
            try {
                if (Json.parse(line, STRICT).value() instanceof Map<?, ?> fields) {
                    return fields;
                }
                throw invalid("line", "found " + line + ", expected a JSON object");
            } catch (JsonProcessingException e) {
                throw invalid("line", "found " + line + ", expected one JSON object: " + e.getOriginalMessage());
            }
        }

        private RuntimeException invalid(String field, String problem) {
            return errors.of(file, number, field, problem);
        }

        @Override
        public void close() throws IOException {
            text.close();
        }
    }
}
