package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.FencingGate;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.tck.internal.harness.ForgettingStore;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A restore brings back a key that our gates have pruned. This is no rule of the TCK, so the gates of others need not pass it. */
class PruningAfterRestoreTest {

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"memory", "file", "jdbc:h2:", "jdbc:sqlite:"})
    void theNextHolderPassesAndTheEarlierOnesDoNot(String kind) throws Exception {
        if (kind.startsWith("jdbc:")) {
            String url = kind + directory.resolve("gate");
            try (Connection database = DriverManager.getConnection(url)) {
                JdbcFencingGate.enablePruning(database);
                restoreTwice(new JdbcFencingGateTest.TransactionPerWrite(url));
            }
        } else {
            restoreTwice(kind.equals("file") ? FencingGate.file(directory.resolve("gate")) : FencingGate.inMemory());
        }
    }

    private static void restoreTwice(FencingGate gate) throws Exception {
        List<Fence> late = new ArrayList<>();
        for (long term = 1; term <= 3; term++) {
            try (ForgettingStore store = new ForgettingStore()) {
                Fence inBackup = store.use("order/1");
                store.client().admin().raiseLowestTerm(term, ForgettingStore.TIMEOUT, unreadable -> {});
                for (int night = 0; night < 3; night++) {
                    gate.enter(store.use("order/other"));
                    store.forget("order/other");
                    assertThat(gate.prune(store.client(), "order/")).isOne();
                    for (Fence fence : late) {
                        assertThatThrownBy(() -> gate.enter(fence)).isInstanceOf(StaleTokenException.class);
                    }
                }
                Fence next = store.use("order/1");
                gate.enter(next);

                store.forget("order/");
                assertThat(gate.prune(store.client(), "order/")).isOne();
                late.addAll(List.of(inBackup, next));
            }
        }
    }
}
