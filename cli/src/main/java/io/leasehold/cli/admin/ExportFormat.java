package io.leasehold.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import io.leasehold.cli.base.Console;
import io.leasehold.cli.show.RecordView;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.zip.CRC32C;

/**
 * Makes the first and the last line of an export, which show that it is complete. An instance counts the lines between them. {@code docs/RECORD.md} defines
 * the format.
 */
final class ExportFormat {

    static final int VERSION = 1;

    /** The field that only the first line has. Its value is the version. */
    static final String BEGIN = "leaseholdExport";

    /** The field that only the last line has. */
    static final String END = "endOfExport";

    /** The field of a line that stands for a record which could not be read. Its value is the key. */
    static final String UNREADABLE = "unreadable";

    static final String LINES = "lines";
    static final String LOWEST_TERM = "lowestTerm";

    private static final String CHECKSUM = "crc32c";

    private final CRC32C checksum = new CRC32C();
    private long lines;

    static String firstLine() {
        return Console.toJson(Map.of(BEGIN, VERSION));
    }

    static String unreadableLine(RecordView view) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put(UNREADABLE, view.key());
        fields.put("why", view.damage());
        return Console.toJson(fields);
    }

    void add(String line) {
        lines++;
        checksum.update(line.getBytes(StandardCharsets.UTF_8));
    }

    long lines() {
        return lines;
    }

    String lastLine(long lowestTerm) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put(END, true);
        fields.put(LINES, lines);
        fields.put(LOWEST_TERM, Long.toString(lowestTerm));
        fields.put(CHECKSUM, checksumWith(Long.toString(lowestTerm)));
        return Console.toJson(fields);
    }

    /** Whether the last line has the checksum of the lines that were added. Call it once. */
    boolean endsWith(JsonNode lastLine) {
        return checksumWith(lastLine.path(LOWEST_TERM).asText())
                .equals(lastLine.path(CHECKSUM).asText());
    }

    private String checksumWith(String lowestTerm) {
        checksum.update(lowestTerm.getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().toHexDigits((int) checksum.getValue());
    }
}
