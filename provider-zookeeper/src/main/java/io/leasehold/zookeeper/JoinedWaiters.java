package io.leasehold.zookeeper;

import io.leasehold.LeaseRecord;
import io.leasehold.LeaseRecord.Waiter;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.spi.LeaseRules;
import io.leasehold.zookeeper.Requests.Read;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;

/**
 * If somebody waits for a key already, the next waiters join beside its record, as children of the znode. So they never get into the way
 * of the holder's release. Whoever reads the record sees them at the end of the queue, and whoever writes it next takes them over.
 */
final class JoinedWaiters {

    /** The sequence number at the end of a child's name. */
    private static final int SEQUENCE_DIGITS = 10;

    private JoinedWaiters() {}

    /** The name of a child is a record with only the term and the waiter, so that one request reads all waiters. */
    static String nameOf(String key, long term, Waiter waiter) {
        LeaseRecord joined = LeaseRecord.neverUsed(key).toBuilder()
                .term(term)
                .queue(List.of(waiter))
                .build();
        String json = new String(RecordCodec.encode(joined), StandardCharsets.UTF_8);
        StringBuilder name = new StringBuilder(json.length());
        for (int i = 0; i < json.length(); i++) {
            char c = json.charAt(i);
            if (c == '/' || c > '~') {
                name.append("\\u").append(HexFormat.of().toHexDigits(c));
            } else {
                name.append(c);
            }
        }
        return name.toString();
    }

    /** The record of a znode, with the waiters among its children at the end of the queue. */
    static Stored stored(String key, Read<byte[]> znode, List<String> children, String ofBucket) {
        LeaseRecord record = RecordCodec.decode(key, Guards.recordIn(znode.content()));
        String guard = children.stream().filter(Guards::isId).findFirst().orElse(ofBucket);
        List<String> inOrder = children.stream()
                .filter(name -> !name.equals(guard))
                .sorted(Comparator.comparing(name -> name.substring(Math.max(0, name.length() - SEQUENCE_DIGITS))))
                .toList();
        for (String name : inOrder) {
            byte[] json = name.substring(0, Math.max(0, name.length() - SEQUENCE_DIGITS))
                    .getBytes(StandardCharsets.UTF_8);
            record = LeaseRules.withJoined(record, RecordCodec.decode(key, json));
        }
        return new Stored(
                record,
                ZnodeVersion.of(znode.stat(), guard, String.join("/", inOrder)).toVersion());
    }
}
