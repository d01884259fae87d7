package io.leasehold.recordstore.spi;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.LeaseSpec;
import java.math.BigInteger;
import java.net.URLDecoder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Gives each key a name that every server takes. A key may contain anything, but servers forbid slashes, ignore case or limit the
 * length. A name has at most {@value #MAX_LENGTH} of the characters {@code a-z}, {@code 0-9}, {@code -} and {@code _}, and two keys
 * never share one.
 *
 * <p>Most names can be read: {@code orders/db-1} is stored as {@code orders_2fdb-1}.
 */
public final class KeyNames {

    /** The longest name, in characters. */
    public static final int MAX_LENGTH = 822;

    private static final String PLAIN = "abcdefghijklmnopqrstuvwxyz0123456789-";

    /** Begins the name of a key that would be too long in the readable form, where two digits follow each underscore. */
    private static final String COMPACT = "__";

    private static final int COMPACT_RADIX = 32;
    private static final int HASH_BYTES = 16;

    private KeyNames() {}

    /**
     * Names the record of a key.
     *
     * @return its name, always the same
     */
    public static String of(String key) {
        byte[] octets = key.getBytes(UTF_8);
        StringBuilder name = new StringBuilder(octets.length);
        for (byte octet : octets) {
            if (PLAIN.indexOf(octet) >= 0) {
                name.append((char) octet);
            } else {
                name.append('_').append(HexFormat.of().toHexDigits(octet));
            }
        }
        return name.length() <= MAX_LENGTH
                ? name.toString()
                : COMPACT + new BigInteger(1, octets).toString(COMPACT_RADIX);
    }

    /**
     * Names the record of a key for a server that takes only short names. The name is the beginning of the key, a hyphen and 32 digits of its SHA-256:
     * {@code orders/DB-1} becomes {@code orders-db-1-} and the digits. It has only {@code a-z}, {@code 0-9} and {@code -}. It does not tell the key, so store
     * that beside the record.
     *
     * @param maxLength of the name, at least 33
     */
    public static String hashed(String key, int maxLength) {
        int room = maxLength - 2 * HASH_BYTES - 1;
        if (room < 0) {
            throw new IllegalArgumentException(
                    "maxLength is " + maxLength + "; the minimum is " + (2 * HASH_BYTES + 1));
        }
        StringBuilder name = new StringBuilder(maxLength);
        key.codePoints()
                .limit(room)
                .map(letter -> letter >= 'A' && letter <= 'Z' ? Character.toLowerCase(letter) : letter)
                .forEach(letter -> name.appendCodePoint(PLAIN.indexOf(letter) >= 0 ? letter : '-'));
        return name.append('-')
                .append(HexFormat.of().formatHex(sha256(key), 0, HASH_BYTES))
                .toString();
    }

    /**
     * Tells how the names of all keys with a prefix begin, so that a list can ask the server for these alone. Very long keys have names of another form,
     * which is why there can be two beginnings. No name has both. Filter what is listed with {@link #keys}.
     */
    public static List<String> prefixes(String prefix) {
        boolean endsWithinCharacter =
                !prefix.isEmpty() && Character.isHighSurrogate(prefix.charAt(prefix.length() - 1));
        String name = of(endsWithinCharacter ? prefix.substring(0, prefix.length() - 1) : prefix);
        if (name.isEmpty()) {
            return List.of("");
        }
        return name.startsWith(COMPACT) ? List.of(COMPACT) : List.of(name, COMPACT);
    }

    private static byte[] sha256(String key) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(key.getBytes(UTF_8));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM has SHA-256", e);
        }
    }

    /**
     * Finds the keys of names, as {@link io.leasehold.recordstore.RecordStore#keys} needs them. Leaves out names that {@link #of} never
     * gives, so other data may lie beside the records.
     *
     * @param names as the server lists them
     * @return the keys that begin so
     */
    public static List<String> keys(Collection<String> names, String prefix) {
        return names.stream()
                .flatMap(name -> key(name).stream())
                .filter(key -> key.startsWith(prefix))
                .toList();
    }

    private static Optional<String> key(String name) {
        try {
            String key = LeaseSpec.requireKey(name.startsWith(COMPACT) ? expanded(name) : unescaped(name));
            return Optional.of(key).filter(found -> of(found).equals(name));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static String unescaped(String name) {
        return URLDecoder.decode(name.replace('_', '%'), UTF_8);
    }

    private static String expanded(String name) {
        byte[] octets = new BigInteger(name.substring(COMPACT.length()), COMPACT_RADIX).toByteArray();
        int sign = octets[0] == 0 ? 1 : 0; // the number is positive, and a key never begins with a zero
        return new String(octets, sign, octets.length - sign, UTF_8);
    }
}
