package io.leasehold.raft.member.internal.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.leasehold.LeaseClock;
import io.leasehold.raft.member.LocalGroup;
import io.leasehold.raft.member.internal.storage.RecordTable;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.Event;
import io.leasehold.raft.protocol.MemberGrpc;
import io.leasehold.raft.protocol.Put;
import io.leasehold.raft.protocol.WatchOrder;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;

class WatchesTest {

    /** More than a member keeps for one client. */
    private static final int WRITES = 12_000;

    private final RecordTable table = new RecordTable(LeaseClock.system());

    /** Reads only as many events as it is told to. */
    private static final class Watcher implements ClientResponseObserver<WatchOrder, Event> {
        final Queue<Event> heard = new ConcurrentLinkedQueue<>();
        ClientCallStreamObserver<WatchOrder> orders;

        static Watcher ofAllKeys(ManagedChannel channel, int reads) {
            Watcher watcher = new Watcher();
            MemberGrpc.newStub(channel)
                    .watch(watcher)
                    .onNext(WatchOrder.newBuilder().setPrefix("").build());
            watcher.orders.request(reads);
            watcher.awaitEvents(1);
            return watcher;
        }

        void awaitEvents(int count) {
            await().atMost(LocalGroup.TIMEOUT).until(() -> heard.size() >= count);
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<WatchOrder> requests) {
            orders = requests;
            requests.disableAutoRequestWithInitial(0);
        }

        @Override
        public void onNext(Event event) {
            heard.add(event);
        }

        @Override
        public void onError(Throwable reason) {}

        @Override
        public void onCompleted() {}
    }

    private void write(int number) {
        table.apply(Command.newBuilder()
                .setPut(Put.newBuilder().setKey("key-" + number))
                .build());
    }

    @Test
    void aSlowWatcherIsToldThatItHasMissedEventsAndHoldsNobodyUp() throws IOException {
        try (Watches watches = new Watches(LeaseClock.system(), table)) {
            table.listen(watches);
            String name = InProcessServerBuilder.generateName();
            Server server = InProcessServerBuilder.forName(name)
                    .addService(new MemberGrpc.MemberImplBase() {
                        @Override
                        public StreamObserver<WatchOrder> watch(StreamObserver<Event> client) {
                            return watches.serve((ServerCallStreamObserver<Event>) client);
                        }
                    })
                    .build()
                    .start();
            ManagedChannel channel = InProcessChannelBuilder.forName(name).build();
            try {
                Watcher slow = Watcher.ofAllKeys(channel, 1);
                Watcher fast = Watcher.ofAllKeys(channel, 2 * WRITES);
                for (int i = 1; i <= WRITES; i++) {
                    write(i);
                    if (i % 4_000 == 0) {
                        fast.awaitEvents(i + 1);
                    }
                }
                assertThat(fast.heard).hasSize(WRITES + 1).noneMatch(event -> event.getKind() == Event.Kind.MISSED);

                slow.orders.request(10);
                slow.awaitEvents(2);
                write(0);
                slow.awaitEvents(3);
                assertThat(slow.heard)
                        .extracting(Event::getKind)
                        .containsExactly(Event.Kind.BEGUN, Event.Kind.MISSED, Event.Kind.WRITTEN);
            } finally {
                channel.shutdownNow();
                server.shutdownNow();
            }
        }
    }
}
