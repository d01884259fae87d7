package io.leasehold.internal;

import io.leasehold.LeaseRecord;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Tells through which records others find the seat of a reader, a member or a worker. Block 0 has four seats, and each further one doubles their number. */
@NullMarked
public final class SeatKeys {

    public static final int FIRST_SEATS = 4;

    /** The attribute with which the record of a block closes it, by naming its own term. */
    public static final String CLOSED_IN_TERM = "leasehold.closed";

    private static final String RECIPE = "(.+/~(?:group|partitions|readwrite)/)";
    private static final Pattern SEAT = Pattern.compile(RECIPE + "seat-([1-9][0-9]{0,3})", Pattern.DOTALL);
    private static final Pattern SIZE = Pattern.compile(RECIPE + "size-[1-9]", Pattern.DOTALL);

    private SeatKeys() {}

    public static int blockOf(int seat) {
        return Integer.SIZE - Integer.numberOfLeadingZeros(seat / FIRST_SEATS);
    }

    /** Whether this is the key of a block's record. */
    public static boolean isSize(String key) {
        return SIZE.matcher(key).matches();
    }

    /** Whether somebody may sit in the block of this record. */
    public static boolean isOpen(LeaseRecord size) {
        return !Long.toString(size.term()).equals(size.attributes().get(CLOSED_IN_TERM));
    }

    /** The records that must have a higher term than this seat: that of block 1, and that of its own. Empty for block 0, and for a key that is no seat. */
    public static List<String> sizeKeysOf(String key) {
        if (!key.contains("/seat-")) {
            return List.of();
        }
        Matcher seat = SEAT.matcher(key);
        int block = seat.matches() ? blockOf(Integer.parseInt(seat.group(2))) : 0;
        return block == 0
                ? List.of()
                : IntStream.of(1, block)
                        .distinct()
                        .mapToObj(number -> seat.group(1) + "size-" + number)
                        .toList();
    }
}
