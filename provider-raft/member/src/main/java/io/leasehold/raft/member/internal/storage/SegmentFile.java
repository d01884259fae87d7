package io.leasehold.raft.member.internal.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Reads one file of Ratis's log, as far as it is sound. The file has a header, and for each entry a varint with its length, the entry and a CRC-32C
 * of both. Zeros follow, which reserve space.
 *
 * <p>Ratis's own reader cannot tell a write that a crash has interrupted from damage. It refuses the former, and takes a damaged length for
 * the end of the log. An interrupted write leaves zeros or the end of the file where bytes should be; damage leaves other bytes.
 */
public final class SegmentFile {

    private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);
    private static final int CHECKSUM = Integer.BYTES;
    private static final int MAX_VARINT_BYTES = 3;

    /** What a disk writes whole or not at all. */
    private static final int SECTOR = 512;

    /** Each entry begins with the tag of its Raft term. */
    private static final byte FIRST_TAG = 0x08;

    private final Path file;
    private final byte[] bytes;
    private final int endOfData;
    private final List<LogEntryProto> entries = new ArrayList<>();
    private int end;

    /** What follows the last sound entry. */
    public enum Rest {
        NOTHING,
        /** A write that has stopped at some byte. */
        CUT,
        /** A write of which the disk has kept later sectors, but not an earlier one. A sector that was lost afterwards looks the same. */
        HOLE,
        DAMAGE
    }

    public SegmentFile(Path file) throws IOException {
        this.file = file;
        byte[] stored = Files.readAllBytes(file);
        int data = stored.length;
        while (data > 0 && stored[data - 1] == 0) {
            data--;
        }
        endOfData = data;
        bytes = Arrays.copyOf(stored, data + SECTOR); // whether or not the space was reserved
        if (Arrays.equals(bytes, 0, HEADER.length, HEADER, 0, HEADER.length)) {
            for (end = HEADER.length; isEntry(end); end = endOfEntry(end)) {
                int body = end + sizeOfVarint(end);
                entries.add(LogEntryProto.parseFrom(ByteBuffer.wrap(bytes, body, endOfEntry(end) - CHECKSUM - body)));
            }
        }
    }

    public List<LogEntryProto> entries() {
        return entries;
    }

    /** Where the last sound entry ends. */
    public int end() {
        return end;
    }

    /** Drops what follows the last sound entry. This needs no free space. */
    void trim() throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.wrap(bytes, end - 1, 1), end - 1); // see isEntry
            channel.truncate(end);
        }
    }

    public Rest rest() {
        if (endOfData <= end) {
            return Rest.NOTHING;
        }
        if (end == 0) { // the header is fsynced before any entry is written
            boolean isCut = endOfData < HEADER.length && Arrays.equals(bytes, 0, endOfData, HEADER, 0, endOfData);
            return isCut ? Rest.CUT : Rest.DAMAGE;
        }
        OptionalInt later = IntStream.range(end + 1, endOfData)
                .filter(start -> bytes[start + sizeOfVarint(start)] == FIRST_TAG && isEntry(start))
                .findFirst();
        if (IntStream.concat(later.stream(), IntStream.range(endOfData, endOfData + CHECKSUM))
                .anyMatch(this::hasWrongLength)) {
            return Rest.DAMAGE;
        }
        if (hasEmptySector()) {
            return later.isPresent() ? Rest.HOLE : Rest.CUT;
        }
        if (later.isPresent()) {
            return Rest.DAMAGE;
        }
        int claimed = endOfEntry(end);
        boolean hasChecksum = claimed - CHECKSUM < endOfData;
        boolean looksWhole = claimed >= endOfData || bytes[end + sizeOfVarint(end)] == FIRST_TAG;
        return hasChecksum && looksWhole && !isCutInChecksum(claimed) ? Rest.DAMAGE : Rest.CUT;
    }

    /** An entry that lacks only the last byte of its checksum is sound. A flipped bit can do that, too, so it must not be dropped. */
    private boolean isEntry(int start) {
        int next = endOfEntry(start);
        if (bytes[start] == 0 || next > bytes.length) {
            return false;
        }
        int sum = checksum(start, next - CHECKSUM);
        if (next - 1 == endOfData && intAt(next - CHECKSUM) == (sum & ~0xff)) {
            bytes[next - 1] = (byte) sum;
        }
        return intAt(next - CHECKSUM) == sum;
    }

    /** Whether the first unsound entry would be sound if its length said that it ends there. */
    private boolean hasWrongLength(int next) {
        for (int size = 1; size <= MAX_VARINT_BYTES && end + size < next - CHECKSUM; size++) {
            int length = next - CHECKSUM - end - size;
            CRC32C sum = new CRC32C();
            for (int i = 0; i < size; i++) {
                sum.update(((length >> (7 * i)) & 0x7f) | (i < size - 1 ? 0x80 : 0));
            }
            sum.update(bytes, end + size, length);
            if ((int) sum.getValue() == intAt(next - CHECKSUM)) {
                return true;
            }
        }
        return false;
    }

    /** Whether a part of the first unsound entry is missing, although data follow. */
    private boolean hasEmptySector() {
        int limit = Math.min(endOfEntry(end), endOfData);
        for (int from = end; from < limit; from = nextSector(from)) {
            if (Arrays.equals(bytes, from, nextSector(from), new byte[SECTOR], 0, nextSector(from) - from)) {
                return true;
            }
        }
        return false;
    }

    private static int nextSector(int position) {
        return position - position % SECTOR + SECTOR;
    }

    private boolean isCutInChecksum(int claimed) {
        int missing = claimed - endOfData;
        return missing > 0 && intAt(claimed - CHECKSUM) == (checksum(end, claimed - CHECKSUM) & (-1 << (8 * missing)));
    }

    /** As its length says. */
    private int endOfEntry(int start) {
        int size = sizeOfVarint(start);
        int length = 0;
        for (int i = 0; i < size; i++) {
            length |= (bytes[start + i] & 0x7f) << (7 * i);
        }
        return start + size + length + CHECKSUM;
    }

    private int sizeOfVarint(int start) {
        int size = 1;
        while (size < MAX_VARINT_BYTES && bytes[start + size - 1] < 0) {
            size++;
        }
        return size;
    }

    private int checksum(int from, int to) {
        CRC32C sum = new CRC32C();
        sum.update(bytes, from, to - from);
        return (int) sum.getValue();
    }

    private int intAt(int position) {
        return ByteBuffer.wrap(bytes).getInt(position);
    }
}
