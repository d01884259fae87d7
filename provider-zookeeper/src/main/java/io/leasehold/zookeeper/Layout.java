package io.leasehold.zookeeper;

import io.leasehold.LeaseSpec;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.zip.CRC32;

/**
 * Which znode holds the record of a key: {@code ROOT/BUCKET/NAME}. The name is the key, percent-encoded where it is not a letter,
 * a digit or one of {@code - _ . :}, so that no key can leave its bucket and no two share a name (rule 13.1). Names are spread
 * over 256 buckets, because a znode with more children than fit into one packet can neither be listed nor removed.
 *
 * @param root an absolute path without a trailing slash
 */
record Layout(String root) {

    /** The data of the root: what is below it is ours. */
    static final byte[] MARKER = "leasehold-records 1\n".getBytes(StandardCharsets.UTF_8);

    /** The data of a root whose keys may be forgotten. It keeps out a client that knows only {@link #MARKER}, which would repeat the tokens of a deleted key. */
    static final byte[] FORGETTING_MARKER = "leasehold-records 2\n".getBytes(StandardCharsets.UTF_8);

    private static final int BUCKETS = 256;

    /** What ZooKeeper takes as a path, without its own subtree. */
    private static final String PATH = "(?!/zookeeper(/|$))(/(?![.]{1,2}(/|$))[A-Za-z0-9_.:-]+)+";

    Layout {
        if (!root.matches(PATH)) {
            throw new IllegalArgumentException(
                    "'" + root + "' is no path for records; needed: names of letters, digits and"
                            + " - _ . : joined by /, none of them '.' or '..', the first not 'zookeeper'");
        }
    }

    String pathOf(String key) {
        String name = encode(key);
        return bucketOf(name) + "/" + name;
    }

    private String bucketOf(String name) {
        CRC32 sum = new CRC32();
        sum.update(name.getBytes(StandardCharsets.US_ASCII));
        return root + "/" + HexFormat.of().toHexDigits((byte) sum.getValue());
    }

    String mailboxOf(String name) {
        return root + "/mail-" + name;
    }

    List<String> buckets() {
        return IntStream.range(0, BUCKETS)
                .mapToObj(i -> root + "/" + HexFormat.of().toHexDigits((byte) i))
                .toList();
    }

    /** The paths from the topmost znode to the parent of this one. */
    static List<String> above(String path) {
        List<String> parents = new ArrayList<>();
        for (int slash = path.indexOf('/', 1); slash > 0; slash = path.indexOf('/', slash + 1)) {
            parents.add(path.substring(0, slash));
        }
        return parents;
    }

    /** The key whose record would be that child of that bucket; empty for a znode that no key has. */
    Optional<String> keyOf(String bucket, String name) {
        try {
            String key = LeaseSpec.requireKey(URLDecoder.decode(name, StandardCharsets.UTF_8));
            return pathOf(key).equals(bucket + "/" + name) ? Optional.of(key) : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static String encode(String key) {
        String name = URLEncoder.encode(key, StandardCharsets.UTF_8)
                .replace("+", "%20")
                .replace("*", "%2A")
                .replace("%3A", ":");
        return name.startsWith(".") ? "%2E" + name.substring(1) : name; // a znode cannot be named "." or ".."
    }
}
