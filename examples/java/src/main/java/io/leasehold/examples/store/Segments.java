package io.leasehold.examples.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.UUID;

/** The formats of the store. A segment has properties, and the content of the manifest has the name of a segment on each line. */
final class Segments {

    private Segments() {}

    /** The segments that a manifest lists, the oldest first. */
    static List<String> listedIn(byte[] content) {
        return new String(content, UTF_8).lines().toList();
    }

    static byte[] asContent(List<String> segments) {
        return String.join("\n", segments).getBytes(UTF_8);
    }

    /** The entries of these segments. A later segment overrides an earlier one. */
    static Map<String, String> read(Storage storage, List<String> names) throws IOException {
        Map<String, String> entries = new HashMap<>();
        for (String name : names) {
            Properties segment = new Properties();
            segment.load(new ByteArrayInputStream(storage.read(name)));
            segment.stringPropertyNames().forEach(key -> entries.put(key, segment.getProperty(key)));
        }
        return entries;
    }

    /** Writes a segment and returns its name, which is never used again. */
    static String write(Storage storage, Map<String, String> entries) throws IOException {
        Properties segment = new Properties();
        segment.putAll(entries);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        segment.store(bytes, null);
        String name = UUID.randomUUID().toString();
        storage.write(name, bytes.toByteArray());
        return name;
    }
}
