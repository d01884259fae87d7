package io.leasehold.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Version;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.zookeeper.AsyncCallback.DataCallback;
import org.apache.zookeeper.AsyncCallback.MultiCallback;
import org.apache.zookeeper.AsyncCallback.VoidCallback;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;

/** A server under load throttles single requests. Here the client gives that answer in its place, and sends all other requests. */
class ThrottlingTest {

    private final Queue<String> throttled = new ConcurrentLinkedQueue<>();
    private final List<String> asked = new CopyOnWriteArrayList<>();
    private final Layout layout = new Layout("/" + Opened.namespace());

    @SuppressWarnings("try") // as its superclass, it can be interrupted while it closes
    private final class Throttled extends ZooKeeper {
        Throttled() throws IOException {
            super("127.0.0.1:" + Opened.sharedServer().port(), 30_000, event -> {});
        }

        private boolean throttles(String operation) {
            asked.add(operation);
            return throttled.remove(operation);
        }

        @Override
        public void getData(String path, boolean watch, DataCallback answer, Object context) {
            if (throttles("getData")) {
                answer.processResult(Code.THROTTLEDOP.intValue(), path, context, null, null);
            } else {
                super.getData(path, watch, answer, context);
            }
        }

        @Override
        public void multi(Iterable<Op> operations, MultiCallback answer, Object context) {
            if (throttles("multi")) {
                answer.processResult(Code.THROTTLEDOP.intValue(), null, context, null);
            } else {
                super.multi(operations, answer, context);
            }
        }

        @Override
        public void sync(String path, VoidCallback answer, Object context) {
            if (throttles("sync")) {
                answer.processResult(Code.THROTTLEDOP.intValue(), path, context);
            } else {
                super.sync(path, answer, context);
            }
        }
    }

    @Test
    void openingReadsAndWritesAreRepeated() throws Exception {
        throttled.add("getData");
        try (ZooKeeper zk = new Throttled();
                RecordStore store = Opened.store(Connection.borrowed(zk), layout)) {
            LeaseRecord record = LeaseRecord.neverUsed("k");
            Version created = store.compareAndSet("k", Version.ABSENT, record, Opened.SOON)
                    .version()
                    .orElseThrow();
            throttled.addAll(List.of("multi", "multi", "getData"));
            Version written = store.compareAndSet("k", created, record, Opened.SOON)
                    .version()
                    .orElseThrow();
            assertThat(store.read("k", Opened.SOON).orElseThrow().version()).isEqualTo(written);
            assertThat(throttled).isEmpty();
        }
    }

    @Test
    void aReadDoesNotCountIfTheServerHasNotCaughtUp() throws Exception {
        try (ZooKeeper zk = new Throttled();
                RecordStore store = Opened.store(Connection.borrowed(zk), layout)) {
            asked.clear();
            throttled.add("sync");
            assertThat(store.read("k", Opened.SOON)).isEmpty();
            assertThat(asked).containsExactly("sync", "getData", "sync", "getData");
        }
    }
}
