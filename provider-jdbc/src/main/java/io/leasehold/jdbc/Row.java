package io.leasehold.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.recordstore.spi.KeyNames;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;

/**
 * Holds what one write stores: the record as JSON, and a new version.
 *
 * <p>A version is {@code GENERATION/RANDOM}, and on PostgreSQL {@code @SCOPE} behind it. So no two writes have the same version, even if a server has taken over that knows only one of
 * them.
 */
record Row(String key, String name, String version, LeaseRecord record, String json) {

    static Row of(String key, LeaseRecord record, StoreOptions options) {
        String json = new String(RecordCodec.encode(record), UTF_8);
        return new Row(
                key,
                KeyNames.of(key),
                nextVersion(record, options),
                record,
                options.holdsUnicode() ? json : inAscii(key, json));
    }

    String message() {
        return Notifications.message(name, version, json);
    }

    /** The values with which each statement that writes begins. */
    List<Object> values(Database database) {
        return new ArrayList<>(List.of(version, database.text(json), name));
    }

    /** The column has 64 characters. */
    private static String nextVersion(LeaseRecord record, StoreOptions options) {
        String random = UUID.randomUUID().toString();
        return record.generation() + "/"
                + (options.scope().isEmpty() ? random : random.replace("-", "") + "@" + options.scope());
    }

    /** The same JSON with escapes, which each reader understands. */
    private static String inAscii(String key, String json) {
        StringBuilder ascii = new StringBuilder(json.length());
        for (int i = 0; i < json.length(); i++) {
            char next = json.charAt(i);
            if (next < 0x80) {
                ascii.append(next);
            } else {
                ascii.append("\\u").append(HexFormat.of().toHexDigits(next));
            }
        }
        if (ascii.length() > RecordCodec.MAX_BYTES) {
            throw new LeaseUnavailableException("the record of '" + key + "' would have " + ascii.length()
                    + " bytes with the escapes that the table's character set needs; the limit is "
                    + RecordCodec.MAX_BYTES + ". Keep the table in UTF-8");
        }
        return ascii.toString();
    }
}
