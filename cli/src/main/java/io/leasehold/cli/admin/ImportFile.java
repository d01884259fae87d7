package io.leasehold.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseSpec;
import io.leasehold.TextFile;
import io.leasehold.cli.base.Console;
import io.leasehold.cli.base.Progress;
import io.leasehold.cli.base.SortedLines;
import io.leasehold.recipe.RecipeKey;
import io.leasehold.recordstore.json.RecordCodec;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads and checks the file of {@code leasehold import}, and keeps its keys. A line is one of {@code export}, or an object of {@code list --json},
 * which is all that builds without {@code export} can write. The file is read once, because it may be a pipe.
 */
final class ImportFile implements Closeable {

    /** In bytes. A record has at most an eighth of it; the rest is for escapes and UTF-16. */
    static final int MAX_LINE_LENGTH = 64 * 1024;

    private final Path file;
    private final SortedLines keys = new SortedLines();
    private final SortedLines unreadable = new SortedLines();
    private final List<MinimumHold> holds = new ArrayList<>();
    private final Instant now = Instant.ofEpochMilli(LeaseClock.system().wallMillis());
    private long highestTerm;
    private boolean isChecked = true;

    /** Of the export whose last line has not come yet. */
    private @Nullable ExportFormat open;

    ImportFile(Path file) {
        this.file = file;
    }

    /** Throws an {@link IllegalArgumentException} unless the whole file is right. */
    void read(Progress progress) {
        long lines = 0;
        try (TextFile text = TextFile.open(file, MAX_LINE_LENGTH)) {
            for (Optional<String> line = text.nextLine(); line.isPresent(); line = text.nextLine()) {
                String place = "line " + text.lineNumber() + " of " + file;
                take(line.get(), parse(line.get(), place, text.endedWithinLine()), place);
                if (++lines % 1_000 == 0) {
                    progress.add(1_000);
                }
            }
        } catch (IOException e) {
            throw new IllegalArgumentException(file + " cannot be imported: " + TextFile.reason(e), e);
        }
        if (lines == 0) {
            throw incomplete("it is empty");
        }
        if (open != null) {
            throw incomplete("it ends after " + open.lines() + " records, without the last line of an export");
        }
    }

    private JsonNode parse(String line, String place, boolean lacksLineEnd) {
        try {
            return Console.parseJson(line);
        } catch (IllegalArgumentException e) {
            throw lacksLineEnd && line.startsWith("{") ? incomplete("it ends within " + place) : foreign(place);
        }
    }

    private IllegalArgumentException incomplete(String why) {
        return new IllegalArgumentException(file + " is not a complete export: " + why + "; nothing was changed");
    }

    private static IllegalArgumentException foreign(String place) {
        return new IllegalArgumentException(
                place + " was not written by 'leasehold export' or 'leasehold list --json'");
    }

    private void take(String line, JsonNode fields, String place) {
        if (fields.has(ExportFormat.BEGIN)) {
            begin(fields.path(ExportFormat.BEGIN), place);
        } else if (fields.has(ExportFormat.END)) {
            end(fields, place);
        } else {
            if (open == null) {
                isChecked = false;
            } else {
                open.add(line);
            }
            takeKey(line, fields, place);
        }
    }

    /** Exports may follow each other in one file. */
    private void begin(JsonNode version, String place) {
        if (!version.isInt() || version.intValue() != ExportFormat.VERSION) {
            throw new IllegalArgumentException(place + " begins an export of version " + version
                    + "; this command reads version " + ExportFormat.VERSION + ", so use a newer one");
        }
        if (open != null) {
            throw incomplete("another export begins in " + place + ", before the last line of the first");
        }
        open = new ExportFormat();
    }

    private void end(JsonNode fields, String place) {
        if (open == null) {
            throw incomplete(place + " ends an export whose first line is missing");
        }
        if (fields.path(ExportFormat.LINES).asLong(-1) != open.lines()) {
            throw incomplete("it has " + open.lines() + " records, and had " + fields.path(ExportFormat.LINES));
        }
        if (!open.endsWith(fields)) {
            throw incomplete("the checksum in " + place + " is wrong, so a line was changed");
        }
        highestTerm =
                Math.max(highestTerm, fields.path(ExportFormat.LOWEST_TERM).asLong());
        open = null;
    }

    private void takeKey(String line, JsonNode fields, String place) {
        if (fields.has(ExportFormat.UNREADABLE) || fields.path("state").asText().equals("unreadable")) {
            String name = fields.path(fields.has("key") ? "key" : ExportFormat.UNREADABLE)
                    .asText();
            unreadable.add(name, name);
            return;
        }
        String key;
        try {
            key = LeaseSpec.requireKey(fields.path("key").asText());
        } catch (IllegalArgumentException e) {
            throw foreign(place);
        }
        long term = termOf(key, line, fields, place);
        // Recipes raise the terms of seats and sizes themselves, and follow them. So these keys keep terms of their
        // own.
        RecipeKey.Part part = RecipeKey.parse(key).map(RecipeKey::part).orElse(null);
        long minTerm = 1;
        if (part == RecipeKey.Part.SEAT) {
            minTerm = term + 1;
        } else if (part == RecipeKey.Part.SIZE) {
            minTerm = term;
        } else {
            highestTerm = Math.max(highestTerm, term);
        }
        keys.add(key, minTerm + " " + key);
        try {
            MinimumHold.in(key, fields, now).ifPresent(holds::add);
        } catch (DateTimeException e) {
            throw foreign(place);
        }
    }

    /** A key of the file, and the term that it needs even if that of the import is lower. */
    record Entry(String key, long minTerm) {

        /** Reads a line of {@link ImportFile#keys()}. */
        static Entry parse(String line) {
            String[] parts = line.split(" ", 2);
            return new Entry(parts[1], Long.parseLong(parts[0]));
        }
    }

    private static long termOf(String key, String line, JsonNode fields, String place) {
        if (fields.has("schema") || !fields.has("state")) {
            try {
                return RecordCodec.decode(key, line.getBytes(StandardCharsets.UTF_8))
                        .term();
            } catch (InvalidLeaseRecordException e) {
                throw new IllegalArgumentException(
                        place + " has an invalid " + e.field() + " for '" + key + "': found " + e.found()
                                + ", expected " + e.expected() + "; nothing was changed",
                        e);
            }
        }
        JsonNode term = fields.path("term");
        if (!term.isIntegralNumber() || !term.canConvertToLong() || term.longValue() < 1) {
            throw new IllegalArgumentException(
                    place + " lists '" + key + "' without a valid term; needed: a whole number"
                            + " of at least 1. Without it, the key's tokens could go back");
        }
        return term.longValue();
    }

    /** Of its keys, and of those that its store had forgotten. */
    long highestTerm() {
        return Math.max(1, highestTerm);
    }

    /** Whether the file says that it is complete. */
    boolean isChecked() {
        return isChecked;
    }

    Iterator<String> keys() {
        return keys.sorted();
    }

    List<MinimumHold> holds() {
        return holds;
    }

    /** The keys whose records could not be read when the file was written. Their terms are not known. */
    Iterator<String> unreadableKeys() {
        return unreadable.sorted();
    }

    @Override
    public void close() throws IOException {
        try (unreadable) {
            keys.close();
        }
    }
}
