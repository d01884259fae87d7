package io.leasehold.etcd;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Ints;
import io.leasehold.InvalidLeaseRecordException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * The value under a record's key in etcd: the record, then its checksum (CRC-32C, 4 bytes). The checksum tells a record that was changed by
 * hand, truncated or damaged. Every heartbeat adds a value to etcd's history, so each byte counts.
 */
final class Value {

    private static final int CHECKSUM = 4;
    private static final int SHOWN = 40;

    /** A stored value may have this line before the record, with the checksum in hexadecimal digits. */
    private static final String EARLIER = "leasehold-etcd 1 crc32c=";

    private static final int EARLIER_LINE = EARLIER.length() + 2 * CHECKSUM + 1;

    private Value() {}

    static byte[] of(byte[] record) {
        return Bytes.concat(record, checksum(record));
    }

    private static byte[] checksum(byte[] record) {
        CRC32C checksum = new CRC32C();
        checksum.update(record);
        return Ints.toByteArray((int) checksum.getValue());
    }

    /** Returns the record in a value. */
    static byte[] read(String key, byte[] value) {
        String start = new String(value, 0, Math.min(EARLIER_LINE, value.length), US_ASCII);
        boolean earlier = start.startsWith(EARLIER) && start.length() == EARLIER_LINE;
        int end = earlier ? value.length : Math.max(0, value.length - CHECKSUM);
        byte[] record = Arrays.copyOfRange(value, earlier ? EARLIER_LINE : 0, end);
        String found = earlier
                ? start.substring(EARLIER.length(), EARLIER_LINE - 1)
                : HexFormat.of().formatHex(value, end, value.length);
        String needed = HexFormat.of().formatHex(checksum(record));
        if (!found.equals(needed)) {
            throw new InvalidLeaseRecordException(
                    key, "value in etcd", shown(value) + " with checksum " + found, "checksum " + needed);
        }
        return record;
    }

    private static String shown(byte[] value) {
        String text = new String(value, 0, Math.min(SHOWN, value.length), US_ASCII);
        return "'" + text.replaceAll("[^\\x20-\\x7e]", "?") + "'";
    }
}
