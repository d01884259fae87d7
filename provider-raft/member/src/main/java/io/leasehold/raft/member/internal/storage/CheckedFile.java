package io.leasehold.raft.member.internal.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/** Encodes and reads a small file of {@code name=value} lines. Its last line is the CRC-32C of the others. */
public final class CheckedFile {

    private static final String SUM = "crc32c=";
    private static final int MAX_BYTES = 1 << 20;

    private CheckedFile() {}

    static byte[] content(Map<String, String> values) {
        StringBuilder lines = new StringBuilder();
        new TreeMap<>(values).forEach((name, value) -> lines.append(name + "=" + value + "\n"));
        CRC32C sum = new CRC32C();
        sum.update(lines.toString().getBytes(UTF_8));
        return (lines + SUM + HexFormat.of().toHexDigits((int) sum.getValue()) + "\n").getBytes(UTF_8);
    }

    /** @throws FileDamageException if the checksum is wrong or missing */
    static Map<String, String> read(Path file) throws IOException {
        String text = text(file);
        Map<String, String> values = values(text);
        values.remove("crc32c");
        if (!text.equals(new String(content(values), UTF_8))) {
            throw new FileDamageException(file, "it does not match its checksum");
        }
        return values;
    }

    /** For files from before the checksum. */
    public static Map<String, String> readUnchecked(Path file) throws IOException {
        return values(text(file));
    }

    private static String text(Path file) throws IOException {
        if (Files.size(file) > MAX_BYTES) {
            throw new FileDamageException(file, "it has more than " + MAX_BYTES + " bytes");
        }
        return new String(Files.readAllBytes(file), UTF_8);
    }

    private static Map<String, String> values(String text) {
        Map<String, String> values = new HashMap<>();
        text.lines()
                .map(line -> line.split("=", 2))
                .forEach(pair -> values.put(pair[0], pair.length == 2 ? pair[1] : ""));
        return values;
    }
}
