package io.leasehold.local;

import io.leasehold.InvalidLeaseRecordException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The content of a key's file: three slots of whole disk blocks, each with one record or none. The newest record counts. A write never
 * touches the slot of the newest record, nor that of its base, which is surely on the disk. So neither a reader nor the loss of power finds
 * a file without a whole record.
 *
 * <p>A slot begins with a line of numbers and a line with the key. The JSON record follows, then zeros:
 *
 * <pre>
 * leasehold-file 2 crc32c=0f3c2a11 version=42 base=41 length=311
 * orders-db
 * {"schema":1,…}
 * </pre>
 *
 * <p>A file of format 1 is one such slot without {@code base} and without zeros. It is read as it is, and the next write replaces it.
 *
 * <p>Not thread-safe.
 */
final class RecordFile {

    /** The largest file. A slot of 12 KiB has room for the longest key and record. */
    static final int MAX_BYTES = 36 * 1024;

    /** Of 18 digits. */
    static final long MAX_VERSION = 999_999_999_999_999_999L;

    private static final int BLOCK = 4 * 1024;
    private static final List<Integer> SLOTS = List.of(0, 1, 2);
    private static final String FORMAT = "leasehold-file 2 crc32c=";
    private static final int CHECKED_FROM = FORMAT.length() + 8;
    private static final String BEFORE_BASE = "(?<checksum>[0-9a-f]{8}) version=(?<version>[1-9]\\d{0,17})";
    private static final String AFTER_BASE = " length=(?<length>\\d{1,5})\n(?<key>[^\n]+)\n";
    private static final Pattern HEAD = Pattern.compile(FORMAT + BEFORE_BASE + " base=(?<base>\\d{1,18})" + AFTER_BASE);
    private static final Pattern FORMAT_1_HEAD = Pattern.compile("leasehold-file 1 crc32c=" + BEFORE_BASE + AFTER_BASE);

    private final String key;
    private final int slotSize;
    private final Entry[] slots = new Entry[SLOTS.size()];
    private Optional<InvalidLeaseRecordException> damage = Optional.empty();
    private boolean isFormat1;

    /**
     * One record in the file.
     *
     * @param key whose record it is
     * @param version grows by one with each write, from any number; 0 in an empty slot
     * @param base the version of a record in the file that is surely on the disk, and counts if this one is lost. 0 if this one must not be
     *     lost: then it counts only when it is on the disk, too
     * @param payload the record as JSON
     */
    @SuppressWarnings("ArrayRecordComponent") // why: never compared; the bytes are handed through
    record Entry(String key, long version, long base, byte[] payload) {

        boolean mustNotBeLost() {
            return base == 0;
        }

        /** The same record once more: it tells everybody that the first one is on the disk. */
        Entry confirmed() {
            return new Entry(key, version, version, payload);
        }

        byte[] toBytes() {
            String head = " version=" + version + " base=" + base + " length=" + payload.length + "\n" + key + "\n";
            byte[] checked = concat(head.getBytes(StandardCharsets.UTF_8), payload);
            return concat((FORMAT + checksum(checked, 0, checked.length)).getBytes(StandardCharsets.UTF_8), checked);
        }

        private static byte[] concat(byte[] first, byte[] second) {
            byte[] both = Arrays.copyOf(first, first.length + second.length);
            System.arraycopy(second, 0, both, first.length, second.length);
            return both;
        }
    }

    private static String checksum(byte[] bytes, int from, int to) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, to - from);
        return HexFormat.of().toHexDigits((int) crc.getValue());
    }

    private RecordFile(String key, int slotSize) {
        this.key = key;
        this.slotSize = slotSize;
        Arrays.fill(slots, new Entry(key, 0, 0, new byte[0]));
    }

    /** A new file. */
    RecordFile(Entry first) {
        this(first.key(), (first.toBytes().length + BLOCK - 1) / BLOCK * BLOCK);
        slots[0] = first;
    }

    /** The file of that key, as it was read. */
    RecordFile(String key, byte[] bytes) {
        this(key, bytes.length / SLOTS.size());
        format1Head(bytes).ifPresentOrElse(head -> readFormat1(bytes, head), () -> readSlots(bytes));
    }

    private static Optional<Matcher> format1Head(byte[] bytes) {
        return Optional.of(FORMAT_1_HEAD.matcher(text(bytes, 0, Math.min(bytes.length, BLOCK))))
                .filter(Matcher::lookingAt);
    }

    private void readFormat1(byte[] bytes, Matcher head) {
        try {
            int length = head.end() + Integer.parseInt(head.group("length"));
            if (bytes.length != length) {
                throw invalid("length", bytes.length + " bytes", length + " bytes");
            }
            slots[0] = parse(bytes, 0, length, head, 0);
            isFormat1 = true;
        } catch (InvalidLeaseRecordException e) {
            damage = Optional.of(e);
        }
    }

    private void readSlots(byte[] bytes) {
        boolean wholeBlocks = slotSize > 0 && bytes.length % (SLOTS.size() * BLOCK) == 0;
        for (int slot : SLOTS) {
            try {
                if (!wholeBlocks) {
                    requireFormat(text(bytes, 0, bytes.length));
                    throw invalid("length", bytes.length + " bytes", "a multiple of " + SLOTS.size() * BLOCK);
                }
                int from = slot * slotSize;
                if (bytes[from] != 0) {
                    Matcher head = requireFormat(text(bytes, from, slotSize));
                    slots[slot] = parse(bytes, from, from + slotSize, head, Long.parseLong(head.group("base")));
                }
            } catch (InvalidLeaseRecordException e) {
                damage = damage.or(() -> Optional.of(e));
            }
        }
    }

    private Entry parse(byte[] bytes, int from, int to, Matcher head, long base) {
        int start = from + head.end();
        int end = Math.min(start + Integer.parseInt(head.group("length")), to);
        String computed = checksum(bytes, from + CHECKED_FROM, end);
        if (!head.group("checksum").equals(computed)) {
            String covered = end - from - CHECKED_FROM + " bytes";
            throw invalid("checksum", head.group("checksum"), computed + " as computed over " + covered);
        }
        if (!keyIn(head).equals(key)) {
            throw invalid("key", quoted(keyIn(head)), quoted(key));
        }
        long version = Long.parseLong(head.group("version"));
        return new Entry(key, version, base, Arrays.copyOfRange(bytes, start, end));
    }

    private Matcher requireFormat(String text) {
        Matcher head = HEAD.matcher(text);
        if (!head.lookingAt()) {
            throw invalid("format", quoted(text), "'" + FORMAT + "…'");
        }
        return head;
    }

    /**
     * The record that counts.
     *
     * @throws InvalidLeaseRecordException if the file is damaged in another way than by a write that was cut off
     */
    Entry newest() {
        Entry newest = slots[newestSlot()];
        if (newest.version() == 0 || baseSlot().isEmpty()) {
            throw damage.orElseGet(() -> invalid("base", "no record", "one of version " + newest.base()));
        }
        return newest;
    }

    private int newestSlot() {
        // a grant and its confirmation have one version; the confirmation has the higher base
        Comparator<Integer> byAge = Comparator.comparingLong(slot -> slots[slot].version());
        return Collections.max(SLOTS, byAge.thenComparingLong(slot -> slots[slot].base()));
    }

    /** Where the record is that counts if the newest is lost. */
    private Optional<Integer> baseSlot() {
        Entry newest = slots[newestSlot()];
        long version = newest.mustNotBeLost() ? newest.version() : newest.base();
        return SLOTS.stream()
                .filter(slot -> slots[slot].mustNotBeLost() && slots[slot].version() == version)
                .findFirst();
    }

    /** Whether the newest record or its base is surely on the disk, and no slot is torn. If not, a new file must take its place. */
    boolean isSettled() {
        return damage.isEmpty()
                && !slots[newestSlot()].mustNotBeLost()
                && baseSlot().isPresent();
    }

    /** Whether a reader must finish a write before it relies on the record. Format 1 has no confirmations to wait for. */
    boolean needsSettling() {
        return !isSettled() && !isFormat1;
    }

    boolean hasRoomFor(Entry next) {
        return next.toBytes().length <= slotSize;
    }

    /** Puts a record into the slot that is needed least, and gives the position of that slot in the file. */
    long put(Entry next) {
        int newest = newestSlot();
        int base = baseSlot().orElse(newest);
        int free = SLOTS.stream()
                .filter(slot -> slot != newest && slot != base)
                .min(Comparator.comparingLong(slot -> slots[slot].version()))
                .orElseThrow();
        slots[free] = next;
        return (long) free * slotSize;
    }

    /** All slots. */
    byte[] toBytes() {
        ByteBuffer bytes = ByteBuffer.allocate(SLOTS.size() * slotSize);
        SLOTS.stream()
                .filter(slot -> slots[slot].version() > 0)
                .forEach(slot -> bytes.put(slot * slotSize, slots[slot].toBytes()));
        return bytes.array();
    }

    /** What the slots of a file name as their key, unchecked. For lists of keys, whose records are read afterwards. */
    static Stream<String> keys(byte[] bytes) {
        int slotSize = bytes.length / SLOTS.size();
        Stream<Matcher> heads = SLOTS.stream()
                .map(slot -> HEAD.matcher(text(bytes, slot * slotSize, slotSize)))
                .filter(Matcher::lookingAt);
        return Stream.concat(format1Head(bytes).stream(), heads).map(RecordFile::keyIn);
    }

    private static String keyIn(Matcher head) {
        return new String(head.group("key").getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    }

    /** One character a byte, so that positions are the same. */
    private static String text(byte[] bytes, int from, int length) {
        return new String(bytes, from, length, StandardCharsets.ISO_8859_1);
    }

    private InvalidLeaseRecordException invalid(String field, String found, String expected) {
        return new InvalidLeaseRecordException(key, field, found, expected);
    }

    private static String quoted(String text) {
        String printable = text.replaceAll("\\p{Cntrl}", "?");
        return "'" + (printable.length() > 60 ? printable.substring(0, 60) + "…" : printable) + "'";
    }
}
