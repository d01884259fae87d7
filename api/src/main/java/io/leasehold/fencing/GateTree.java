package io.leasehold.fencing;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The files of a file gate: a hash trie whose root is the gate's file. A node that overflows is split into 16 files in {@code FILE.keys}, which are
 * named by the first hexadecimal digits of the SHA-256 of their keys. A write reads the path to its leaf and replaces only the leaf.
 *
 * <p>Every change takes effect with one atomic rename. The children are on disk before their parent says that it is split, and none is ever deleted.
 * So a missing file is damage, and the children that a crash leaves of a split mean nothing.
 *
 * <p>A gate relies only on what it has forced itself. So it writes a state again that it finds: another process may have died before its force, or the
 * disk may have reported a failure.
 *
 * <p>The caller holds the gate's lock.
 */
final class GateTree {

    static final String ROOT = "";

    /** The most keys that a file in format 1 holds. */
    static final int MAX_ROOT_KEYS = 1024;

    static final int MAX_LEAF_KEYS = 128;

    private static final int CHILDREN = 16;
    private static final long MAX_BYTES = 4L << 20;

    private final Path file;
    private final Path directory;
    private final Path temporary;
    private @Nullable GateState forcedRoot;
    private @Nullable GateState forcedLeaf;

    GateTree(Path file) {
        this.file = file;
        this.directory = file.resolveSibling(file.getFileName() + ".keys");
        this.temporary = file.resolveSibling(file.getFileName() + ".tmp");
    }

    /**
     * Reads the root.
     *
     * @param isEstablished whether it was on disk once: it is missing then, not new
     * @param key for whom it is read
     */
    GateState root(boolean isEstablished, String key) throws IOException {
        return !isEstablished && Files.notExists(file) && Files.notExists(directory)
                ? GateState.EMPTY
                : read(ROOT, key);
    }

    boolean hasForcedRoot() {
        return forcedRoot != null;
    }

    GateState read(String node, String key) throws IOException {
        Path path = pathOf(node);
        GateState.Origin origin = new GateState.Origin(path.toString(), key);
        try {
            long size = Files.size(path);
            if (size > MAX_BYTES) {
                throw origin.invalid("length", size + " bytes", "at most " + MAX_BYTES);
            }
            GateState state = GateState.parse(Files.readAllBytes(path), origin);
            if (!state.node().equals(node)) {
                throw origin.invalid("node", "'" + state.node() + "'", "'" + node + "'");
            }
            forgetIfReplaced(state);
            return state;
        } catch (NoSuchFileException e) {
            throw origin.invalid("content", "no file", "the file that the other files of the gate belong to");
        }
    }

    private void forgetIfReplaced(GateState found) {
        if (found.node().equals(ROOT) && !found.equals(forcedRoot)) {
            forcedRoot = null;
        } else if (forcedLeaf != null && found.node().equals(forcedLeaf.node()) && !found.equals(forcedLeaf)) {
            forcedLeaf = null;
        }
    }

    /** Checks a fence, and makes it the highest of its key on disk. */
    void admit(GateState root, Fence fence) throws IOException {
        GateState leaf = root;
        String hash = root.isSplit() ? hash(fence.key()) : "";
        while (leaf.isSplit()) {
            leaf = read(hash.substring(0, leaf.node().length() + 1), fence.key());
        }
        GateCheck.require(fence, leaf.fences().get(fence.key()), root.floors());
        save(root, leaf.raisedTo(fence));
    }

    void raiseFloor(GateState root, String prefix, FencingToken floor) throws IOException {
        saveRoot(root.with(root.floors().raisedTo(prefix, floor)));
    }

    /** Replaces a leaf, which may be the root. The nodes between the two are in the leaf's directory, and so are forced with it. */
    void save(GateState root, GateState leaf) throws IOException {
        if (leaf.node().equals(ROOT)) {
            saveRoot(leaf.fences().size() > MAX_ROOT_KEYS ? split(leaf) : leaf);
            return;
        }
        saveRoot(root);
        if (!leaf.equals(forcedLeaf)) {
            replace(leaf.fences().size() > MAX_LEAF_KEYS ? split(leaf) : leaf);
            force(directory);
            forcedLeaf = leaf;
        }
    }

    private void saveRoot(GateState root) throws IOException {
        if (!root.equals(forcedRoot)) {
            replace(root);
            force(file.resolveSibling("."));
            forcedRoot = root;
        }
    }

    /** Writes the children, and returns what is to replace their parent. */
    private GateState split(GateState parent) throws IOException {
        if (parent.node().equals(ROOT)) {
            Files.createDirectories(directory);
            force(file.resolveSibling("."));
        }
        Map<String, Map<String, Fence>> shares = new LinkedHashMap<>();
        parent.fences()
                .forEach((key, fence) -> shares.computeIfAbsent(
                                hash(key).substring(0, parent.node().length() + 1), child -> new LinkedHashMap<>())
                        .put(key, fence));
        for (String child : childrenOf(parent.node())) {
            replace(new GateState(child, false, Floors.NONE, shares.getOrDefault(child, Map.of())));
        }
        force(directory);
        return new GateState(parent.node(), true, parent.floors(), Map.of());
    }

    static List<String> childrenOf(String node) {
        return IntStream.range(0, CHILDREN)
                .mapToObj(digit -> node + Character.forDigit(digit, CHILDREN))
                .toList();
    }

    private Path pathOf(String node) {
        return node.equals(ROOT) ? file : directory.resolve(node);
    }

    private static String hash(String key) {
        try {
            return HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-256").digest(key.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java runtime has SHA-256", e);
        }
    }

    private void replace(GateState state) throws IOException {
        Path draft = state.node().equals(ROOT) ? temporary : directory.resolve("tmp");
        Files.deleteIfExists(draft); // why: left by a process that died; nobody else can be writing it
        try (FileChannel channel = FileChannel.open(draft, StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW)) {
            ByteBuffer bytes = ByteBuffer.wrap(state.toBytes());
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.force(true);
        }
        Files.move(draft, pathOf(state.node()), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    private static void force(Path directory) throws IOException {
        if (!directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            return; // why: Windows opens no directories
        }
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}
