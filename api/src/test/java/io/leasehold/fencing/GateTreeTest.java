package io.leasehold.fencing;

import static io.leasehold.fencing.Fences.fence;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import io.leasehold.FencingToken;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.StaleTokenException;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A file gate with more keys than one file holds, or with floors. */
class GateTreeTest {

    @TempDir
    Path directory;

    private Path file;
    private Path keys;

    @BeforeEach
    void fillOneFile() throws IOException {
        file = directory.resolve("orders.gate");
        keys = directory.resolve("orders.gate.keys");
        fill(file);
    }

    private static void fill(Path file) throws IOException {
        GateState state = GateState.EMPTY;
        for (int i = 0; i < GateTree.MAX_ROOT_KEYS; i++) {
            state = state.raisedTo(fence("order/" + i, 5));
        }
        Files.write(file, state.toBytes());
    }

    private static int countKeys(Path file) throws Exception {
        List<String> found = new ArrayList<>();
        new FileFencingGate(file).forEach(fence -> found.add(fence.key()));
        assertThat(found).doesNotHaveDuplicates();
        return found.size();
    }

    private static void requireRefused(Path file, String key, long generation) {
        assertThatThrownBy(() -> FencingGate.file(file).enter(fence(key, generation)))
                .isInstanceOf(StaleTokenException.class);
    }

    @Test
    void theFormatOfOlderBuildsStaysUntilOneFileIsFull() throws Exception {
        FencingGate.file(file).enter(fence("order/7", 6));
        assertThat(file).content().startsWith("leasehold-gate 1\n");
        assertThat(keys).doesNotExist();

        FencingGate.file(file).enter(fence("one more", 1));
        assertThat(file).content().startsWith("leasehold-gate 2\nsplit /\ncrc32c ");
        assertThat(countKeys(file)).isEqualTo(1025);
        requireRefused(file, "order/7", 5);
    }

    @Test
    void r3_6_everyKeyIsKeptAndNoFileGrowsWithTheirNumber() throws Exception {
        try (FileSystem memory = Jimfs.newFileSystem(Configuration.unix())) {
            Path many = memory.getPath("/work/orders.gate");
            fill(many);
            FencingGate gate = FencingGate.file(many);
            for (int i = GateTree.MAX_ROOT_KEYS; i < 2400; i++) {
                gate.enter(fence("order/" + i, 5));
            }
            assertThat(countKeys(many)).isEqualTo(2400);
            for (int i = 0; i < 2400; i += 7) {
                requireRefused(many, "order/" + i, 4);
            }
            try (Stream<Path> nodes = Files.list(many.resolveSibling("orders.gate.keys"))) {
                assertThat(nodes)
                        .hasSizeGreaterThan(16)
                        .allSatisfy(node -> assertThat(Files.readAllLines(node))
                                .hasSizeLessThanOrEqualTo(GateTree.MAX_LEAF_KEYS + 3));
            }
        }
    }

    @Test
    void r3_6_whatASplitThatWasCutLeftBehindMeansNothing() throws Exception {
        Path obstacle = Files.createDirectories(directory.resolve("orders.gate.tmp/occupied"));
        assertThatThrownBy(() -> FencingGate.file(file).enter(fence("one more", 9)))
                .isInstanceOf(LeaseUnavailableException.class);
        assertThat(keys.resolve("f")).exists();
        Files.delete(obstacle);

        FencingGate.file(file).enter(fence("order/7", 6));
        FencingGate.file(file).enter(fence("one more", 1));
        assertThat(countKeys(file)).isEqualTo(1025);
        requireRefused(file, "order/7", 5);
    }

    @Test
    void r13_4_aNodeThatIsMissingOrMisplacedIsNeverTakenForEmpty() throws Exception {
        FencingGate.file(file).enter(fence("one more", 1));
        Files.move(keys.resolve("0"), keys.resolve("f"), StandardCopyOption.REPLACE_EXISTING);
        assertThatThrownBy(() -> countKeys(file))
                .isInstanceOf(InvalidLeaseRecordException.class)
                .hasMessageContaining("node in gate file");

        Path alone = Files.copy(file, directory.resolve("alone.gate"));
        Files.delete(file);
        Files.delete(directory.resolve("orders.gate.lock"));
        for (Path incomplete : List.of(alone, file)) {
            assertThatThrownBy(() -> FencingGate.file(incomplete).enter(fence("order/7", 1)))
                    .isInstanceOf(InvalidLeaseRecordException.class)
                    .hasMessageContaining("found no file");
        }
    }

    @Test
    void r3_6_floorsShutOlderBuildsOutAndSurviveASplit() throws Exception {
        FileFencingGate gate = new FileFencingGate(file);
        gate.raiseFloor("order/ \u00e9:", new FencingToken(1, 9));
        gate.raiseFloor("order/1", new FencingToken(1, 5));
        assertThat(file).content().startsWith("leasehold-gate 2\nleaf /\nfloor ");
        gate.enter(fence("one more", 1));

        assertThat(gate.removeIf(entry -> entry.key().startsWith("order/1"))).isEqualTo(135);
        assertThat(countKeys(file)).isEqualTo(1025 - 135);
        requireRefused(file, "order/17", 5);
        requireRefused(file, "order/ \u00e9:1", 9);
        gate.enter(fence("order/17", 6));
    }

    @Test
    void anEntryOfAnotherProcessIsRemovedAlsoIfThatRestoresAnEarlierState() throws Exception {
        FileFencingGate gate = new FileFencingGate(directory.resolve("small.gate"));
        gate.enter(fence("stays", 1));
        FencingGate.file(directory.resolve("small.gate")).enter(fence("goes", 1));
        assertThat(gate.removeIf(entry -> entry.key().equals("goes"))).isEqualTo(1);
        assertThat(countKeys(directory.resolve("small.gate"))).isEqualTo(1);
    }

    @Test
    void tooManyPrefixesAreRefusedUntilOneCoversThem() throws Exception {
        FileFencingGate gate = new FileFencingGate(directory.resolve("small.gate"));
        FencingToken floor = new FencingToken(1, 5);
        for (int i = 0; i < 32; i++) {
            gate.raiseFloor("tenant/" + i + "/", floor);
        }
        assertThatThrownBy(() -> gate.raiseFloor("other/", floor)).hasMessageContaining("the limit is 32");
        gate.raiseFloor("tenant/", floor);
        gate.raiseFloor("other/", floor);
    }
}
