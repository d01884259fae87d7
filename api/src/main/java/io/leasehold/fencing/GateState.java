package io.leasehold.fencing;

import io.leasehold.Fence;
import io.leasehold.InvalidLeaseRecordException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * What one file of a {@link GateTree} says, as text: a header, one line {@link Fence#text()} per key, and the CRC32C of all bytes
 * before the last line. Every line ends with a newline, so that any truncation is noticed.
 *
 * <p>A root that is neither split nor pruned has the header {@code leasehold-gate 1}. All other files have {@code leasehold-gate 2}.
 * Their second line is {@code leaf /NODE} or {@code split /NODE}, and the {@link Floors} follow it.
 *
 * @param node how the hashes of its keys begin; empty for the root
 * @param isSplit whether its keys are in its children
 * @param floors of the whole gate; only the root has them
 */
record GateState(String node, boolean isSplit, Floors floors, Map<String, Fence> fences) {

    static final GateState EMPTY = new GateState(GateTree.ROOT, false, Floors.NONE, Map.of());

    private static final String HEADER = "leasehold-gate ";
    private static final String SINGLE_FILE = "1";
    private static final String TREE = "2";
    private static final Pattern NODE = Pattern.compile("(leaf|split) /([0-9a-f]{0,63})");
    private static final String TRAILER = "crc32c ";

    GateState raisedTo(Fence fence) {
        Map<String, Fence> raised = new LinkedHashMap<>(fences);
        raised.put(fence.key(), fence);
        return new GateState(node, isSplit, floors, raised);
    }

    GateState without(Predicate<Fence> isPruned) {
        Map<String, Fence> rest = new LinkedHashMap<>(fences);
        rest.values().removeIf(isPruned);
        return new GateState(node, isSplit, floors, rest);
    }

    GateState with(Floors raised) {
        return new GateState(node, isSplit, raised, fences);
    }

    byte[] toBytes() {
        StringBuilder body = new StringBuilder(HEADER);
        if (node.equals(GateTree.ROOT) && !isSplit && floors.equals(Floors.NONE)) {
            body.append(SINGLE_FILE).append('\n');
        } else {
            body.append(TREE).append('\n');
            body.append(isSplit ? "split /" : "leaf /").append(node).append('\n');
            body.append(floors.text());
        }
        fences.values().forEach(fence -> body.append(fence.text()).append('\n'));
        return body.append(trailer(body.toString())).toString().getBytes(StandardCharsets.US_ASCII);
    }

    private static String trailer(String body) {
        CRC32C crc = new CRC32C();
        crc.update(body.getBytes(StandardCharsets.ISO_8859_1));
        return TRAILER + "%08x".formatted(crc.getValue()) + '\n';
    }

    /** Reads {@link #toBytes()}; every other content is an error that names what is wrong, never an empty gate. */
    static GateState parse(byte[] bytes, Origin origin) {
        String text = new String(bytes, StandardCharsets.ISO_8859_1);
        if (!text.startsWith(HEADER)) {
            throw origin.invalid("header", shortened(text), HEADER + SINGLE_FILE + " or " + TREE);
        }
        String version = text.substring(HEADER.length(), Math.max(HEADER.length(), text.indexOf('\n')));
        if (!version.equals(SINGLE_FILE) && !version.equals(TREE)) {
            throw origin.invalid("version", shortened(version), SINGLE_FILE + " or " + TREE);
        }
        int trailer = text.lastIndexOf('\n', text.length() - 2) + 1;
        String expected = trailer(text.substring(0, trailer));
        if (!text.substring(trailer).equals(expected)) {
            throw origin.invalid("checksum", shortened(text.substring(trailer)), expected.strip());
        }
        List<String> lines =
                text.substring(text.indexOf('\n') + 1, trailer).lines().toList();
        return version.equals(TREE)
                ? node(lines, origin)
                : new GateState(GateTree.ROOT, false, Floors.NONE, fences(lines, origin));
    }

    private static GateState node(List<String> lines, Origin origin) {
        String first = lines.isEmpty() ? "" : lines.get(0);
        Matcher node = NODE.matcher(first);
        if (!node.matches()) {
            throw origin.invalid("line", shortened(first), "leaf /NODE or split /NODE");
        }
        List<String> floors = lines.stream()
                .skip(1)
                .takeWhile(line -> line.startsWith(Floors.LINE))
                .toList();
        Map<String, Fence> fences = fences(lines.subList(1 + floors.size(), lines.size()), origin);
        try {
            return new GateState(node.group(2), node.group(1).equals("split"), Floors.parse(floors), fences);
        } catch (IllegalArgumentException e) {
            throw origin.invalid(
                    "floors", shortened(String.join(" ", floors)), "one line floor TOKEN:PREFIX per prefix");
        }
    }

    private static Map<String, Fence> fences(List<String> lines, Origin origin) {
        Map<String, Fence> fences = new LinkedHashMap<>();
        for (String line : lines) {
            try {
                Fence fence = Fence.parse(line);
                if (fences.put(fence.key(), fence) != null) {
                    throw origin.invalid("line", shortened(line), "one line per key");
                }
            } catch (IllegalArgumentException e) {
                throw origin.invalid("line", shortened(line), "TOKEN:LEASE-ID:KEY");
            }
        }
        return fences;
    }

    private static String shortened(String text) {
        String printable = text.replaceAll("[^ -~]", "?");
        return "'" + (printable.length() > 60 ? printable.substring(0, 60) + "..." : printable) + "'";
    }

    /** For the error message: which file, and for whom it was read. */
    record Origin(String file, String key) {
        InvalidLeaseRecordException invalid(String what, String found, String expected) {
            return new InvalidLeaseRecordException(key, what + " in gate file " + file, found, expected);
        }
    }
}
