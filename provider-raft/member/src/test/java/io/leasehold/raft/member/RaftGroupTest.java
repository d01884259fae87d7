package io.leasehold.raft.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.raft.RaftGroup;
import io.leasehold.raft.protocol.Answer;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.MemberGrpc;
import io.leasehold.raft.protocol.Put;
import io.leasehold.raft.protocol.Read;
import io.leasehold.raft.protocol.StatusAnswer;
import io.leasehold.raft.protocol.StatusRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Whom the client asks, and how long it waits. The members are scripted. */
class RaftGroupTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final Command.Builder WRITE =
            Command.newBuilder().setPut(Put.newBuilder().setKey("k"));
    private static final Command.Builder READ = Command.newBuilder().setRead(Read.getDefaultInstance());

    private final List<Server> servers = new ArrayList<>();
    private final List<String> commands = new CopyOnWriteArrayList<>();
    private final List<StreamObserver<Answer>> unanswered = new CopyOnWriteArrayList<>();
    private final AtomicInteger refusals = new AtomicInteger();
    private final RaftGroup group = new RaftGroup(
            address -> InProcessChannelBuilder.forName(address).directExecutor().build(),
            List.of("n1:1", "n2:1"),
            LeaseClock.system(),
            Duration.ofMillis(10));
    private volatile String leader = "n1:1";
    private volatile String silent = "";
    private volatile Runnable whenAskedWhoLeads = () -> {};

    @BeforeEach
    void start() throws IOException {
        for (String address : List.of("n1:1", "n2:1")) {
            Member member = new Member(address);
            servers.add(InProcessServerBuilder.forName(address)
                    .directExecutor()
                    .addService(member)
                    .intercept(member)
                    .build()
                    .start());
        }
    }

    @AfterEach
    void stop() {
        group.close();
        servers.forEach(Server::shutdownNow);
    }

    private final class Member extends MemberGrpc.MemberImplBase implements ServerInterceptor {
        private final String address;

        Member(String address) {
            this.address = address;
        }

        @Override
        public void execute(Command command, StreamObserver<Answer> client) {
            commands.add(address);
            if (address.equals(silent)) {
                unanswered.add(client);
            } else if (!address.equals(leader) || refusals.getAndDecrement() > 0) {
                client.onError(Status.FAILED_PRECONDITION
                        .withDescription("the leader is busy")
                        .asRuntimeException());
            } else {
                answer(client);
            }
        }

        @Override
        public void status(StatusRequest request, StreamObserver<StatusAnswer> client) {
            whenAskedWhoLeads.run();
            client.onNext(StatusAnswer.getDefaultInstance());
            client.onCompleted();
        }

        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            return next.startCall(
                    new SimpleForwardingServerCall<>(call) {
                        @Override
                        public void close(Status status, Metadata trailers) {
                            trailers.put(RaftGroup.LEADER, leader);
                            super.close(status, trailers);
                        }
                    },
                    headers);
        }
    }

    private static void answer(StreamObserver<Answer> client) {
        client.onNext(Answer.newBuilder().setVersion(7).build());
        client.onCompleted();
    }

    @Test
    void r10_8_aSlowLeaderIsWaitedForWhileTheOthersNameIt() throws Exception {
        silent = leader;
        AtomicInteger questions = new AtomicInteger();
        whenAskedWhoLeads = () -> {
            if (questions.incrementAndGet() == 3) {
                unanswered.forEach(RaftGroupTest::answer);
            }
        };
        assertThat(group.execute("writing", WRITE, TIMEOUT).getVersion()).isEqualTo(7);
        assertThat(commands).containsExactly("n1:1");
    }

    @Test
    void r10_9_aReadMovesToTheLeaderThatTheOthersName() throws Exception {
        silent = "n1:1";
        leader = "n2:1";
        assertThat(group.execute("reading", READ, TIMEOUT).getVersion()).isEqualTo(7);
        assertThat(commands).containsExactly("n1:1", "n2:1");
    }

    @Test
    void r1_2_aWriteIsNotSentToTheNewLeaderButTheNextOneIs() throws Exception {
        silent = "n1:1";
        leader = "n2:1";
        assertThatThrownBy(() -> group.execute("writing", WRITE, TIMEOUT))
                .isInstanceOf(LeaseOutcomeUnknownException.class);
        assertThat(commands).containsExactly("n1:1");
        assertThat(group.execute("writing", WRITE, TIMEOUT).getVersion()).isEqualTo(7);
    }

    @Test
    void aBusyLeaderIsAskedAgain() throws Exception {
        refusals.set(3);
        assertThat(group.execute("writing", WRITE, TIMEOUT).getVersion()).isEqualTo(7);
        assertThat(commands).hasSize(4).containsOnly("n1:1");
    }

    @Test
    void anErrorThatLastsKeepsItsCause() throws Exception {
        try (RaftGroup gone = RaftGroup.open("raft://127.0.0.1:" + Ports.free(1).get(0))) {
            assertThat(gone.status(TIMEOUT).values()).singleElement().asString().contains("Connection refused");
        }
        refusals.set(Integer.MAX_VALUE);
        assertThatThrownBy(() -> group.execute("writing", WRITE, Duration.ofMillis(100)))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("the leader is busy")
                .hasRootCauseMessage("FAILED_PRECONDITION: the leader is busy");
    }
}
