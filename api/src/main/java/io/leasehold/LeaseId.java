package io.leasehold;

import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * 128 random bits, new for every attempt to acquire. Ownership is decided by it alone, and one id never gets two
 * tokens. It guards against error, not against malice: whoever may write the back end may do anything.
 *
 * @param high the first 64 bits
 * @param low the last 64 bits
 */
public record LeaseId(long high, long low) {

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final int TEXT_LENGTH = 32;

    /** Makes a new id from the platform's secure random source. */
    public static LeaseId random() {
        byte[] bytes = new byte[2 * Long.BYTES];
        RANDOM.nextBytes(bytes);
        ByteBuffer bits = ByteBuffer.wrap(bytes);
        return new LeaseId(bits.getLong(), bits.getLong());
    }

    /**
     * Reads {@link #toString()}.
     *
     * @throws IllegalArgumentException if the text is anything but 32 hexadecimal digits
     */
    public static LeaseId parse(String text) {
        if (text.length() != TEXT_LENGTH || !text.chars().allMatch(HexFormat::isHexDigit)) {
            throw new IllegalArgumentException("lease id '" + Secrets.excerpt(text) + "' is not 32 hexadecimal digits");
        }
        int half = TEXT_LENGTH / 2;
        return new LeaseId(
                HexFormat.fromHexDigitsToLong(text, 0, half), HexFormat.fromHexDigitsToLong(text, half, TEXT_LENGTH));
    }

    // those of a record take 15 ms at their first use, in each command that starts a JVM

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof LeaseId id && id.high == high && id.low == low;
    }

    @Override
    public int hashCode() {
        return Long.hashCode(high ^ low);
    }

    /** The 32 lower-case hexadecimal digits. */
    @Override
    public String toString() {
        HexFormat hex = HexFormat.of();
        return hex.toHexDigits(high) + hex.toHexDigits(low);
    }
}
