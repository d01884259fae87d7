package io.leasehold.raft.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.raft.Access;
import io.leasehold.raft.RaftMember;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.Delete;
import io.leasehold.raft.protocol.Letter;
import io.leasehold.raft.protocol.MemberGrpc;
import io.leasehold.raft.protocol.Operation;
import io.leasehold.raft.protocol.Put;
import io.leasehold.raft.protocol.Read;
import io.leasehold.raft.protocol.WatchOrder;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Random requests against all ports of three members, from strangers and from a client with a secret. No member ends, and no lease is lost.
 * {@code -Dleasehold.hostile=PT10M} says how long it takes.
 */
class RaftHostileTest {

    private static final Duration TIME = Duration.parse(System.getProperty("leasehold.hostile", "PT5S"));
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int ATTACKERS = 4;
    private static final int MOST_OPEN = 100;
    private static final int LARGEST = 5 << 20;

    private final List<RaftMember> members = Ports.members(3);
    private final List<Integer> healthPorts = Ports.free(3);
    private final List<RaftLeaseNode> nodes = new ArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void closeAll() {
        nodes.forEach(RaftLeaseNode::close);
    }

    @Test
    void randomRequestsEndNoMemberAndNoLease() throws Exception {
        Path secrets = Files.writeString(directory.resolve("secrets"), "client=c\nmember=m\n");
        Path secret = Files.writeString(directory.resolve("secret"), "c");
        for (int i = 0; i < members.size(); i++) {
            nodes.add(RaftLeaseNode.start(RaftNodeConfig.of(Map.of(
                    "id", members.get(i).id(),
                    "peers", members.stream().map(RaftMember::toString).collect(Collectors.joining(",")),
                    "directory", directory.resolve(members.get(i).id()).toString(),
                    "secrets-file", secrets.toString(),
                    "health", "127.0.0.1:" + healthPorts.get(i)))));
        }
        String addresses = members.stream().map(RaftMember::address).collect(Collectors.joining(","));
        try (LeaseClient client = LeaseClient.open("raft://" + addresses + "?secret-file=" + secret)) {
            List<Lease> held = new ArrayList<>();
            for (int i = 0; i < 50; i++) {
                held.add(client.acquire(LeaseSpec.of("held/" + i).ttl(Duration.ofSeconds(10)), PATIENCE));
            }
            long seed = System.nanoTime();
            AtomicInteger sent = new AtomicInteger();
            List<CompletableFuture<Void>> attackers = IntStream.range(0, ATTACKERS)
                    .mapToObj(i -> CompletableFuture.runAsync(
                            () -> attack(new Random(seed + i), sent), task -> new Thread(task, "attacker").start()))
                    .toList();
            attackers.forEach(CompletableFuture::join);
            System.out.println(sent + " random requests in " + TIME + ", seed " + seed);
            assertThat(nodes).as("seed " + seed).noneMatch(RaftLeaseNode::isClosed);
            assertThat(held).as("seed " + seed).allMatch(Lease::isHeld);
            client.acquire("another", PATIENCE).close();
        }
    }

    private void attack(Random random, AtomicInteger sent) {
        Deque<Socket> open = new ArrayDeque<>();
        long start = System.nanoTime();
        while (System.nanoTime() - start < TIME.toNanos()) {
            if (random.nextInt(3) == 0) {
                sendBytes(random, open, sent);
            } else {
                sendCalls(random, sent);
            }
        }
        open.forEach(RaftHostileTest::close);
    }

    /** Many of the connections are left open, and nobody reads what comes. */
    private void sendBytes(Random random, Deque<Socket> open, AtomicInteger sent) {
        sent.incrementAndGet();
        int member = random.nextInt(members.size());
        int port = random.nextBoolean() ? members.get(member).port() : healthPorts.get(member);
        byte[] bytes = new byte[random.nextInt(1 << random.nextInt(17))];
        random.nextBytes(bytes);
        try {
            Socket socket = new Socket("127.0.0.1", port);
            open.add(socket);
            if (random.nextBoolean()) {
                String beginning =
                        random.nextBoolean() ? "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" : "GET /status HTTP/1.1\r\n";
                socket.getOutputStream().write(beginning.getBytes(StandardCharsets.US_ASCII));
            }
            socket.getOutputStream().write(bytes);
        } catch (IOException e) {
            assertThat(e).as("the member closed the connection").isInstanceOf(java.net.SocketException.class);
        }
        if (open.size() > MOST_OPEN) {
            close(open.remove());
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The connection is closed, because this side keeps what a member refused before it had read it. */
    private void sendCalls(Random random, AtomicInteger sent) {
        ManagedChannel member = Access.channels(Optional.empty(), () -> random.nextBoolean() ? "c" : "x")
                .open(members.get(random.nextInt(members.size())).address());
        for (int calls = random.nextInt(40); calls > 0; calls--) {
            call(random, member);
            sent.incrementAndGet();
        }
        member.shutdownNow();
    }

    private static void call(Random random, ManagedChannel member) {
        List<MethodDescriptor<?, ?>> methods =
                List.copyOf(MemberGrpc.getServiceDescriptor().getMethods());
        MethodDescriptor<byte[], byte[]> method = random.nextInt(3) == 0
                ? raw(methods.get(random.nextInt(methods.size())))
                : raw(MemberGrpc.getExecuteMethod());
        byte[] message = message(random).toByteArray();
        for (int damages = random.nextInt(3); damages > 0 && message.length > 0; damages--) {
            message[random.nextInt(message.length)] = (byte) random.nextInt();
        }
        try {
            ClientCalls.blockingServerStreamingCall(
                            member,
                            method.toBuilder()
                                    .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
                                    .build(),
                            CallOptions.DEFAULT.withDeadlineAfter(random.nextInt(500), TimeUnit.MILLISECONDS),
                            message)
                    .forEachRemaining(answer -> {});
        } catch (StatusRuntimeException e) {
            assertThat(e.getStatus().isOk()).isFalse(); // refused, or too late
        }
    }

    private static MessageLite message(Random random) {
        String key = random.nextBoolean() ? "held/" + random.nextInt(50) : text(random);
        return switch (random.nextInt(8)) {
            case 0 ->
                Command.newBuilder()
                        .setPut(Put.newBuilder()
                                .setKey(key)
                                .setExpected(random.nextBoolean() ? 0 : random.nextLong())
                                .setRecord(bytes(random))
                                .setTtlMs(random.nextLong())
                                .setMailbox(text(random)))
                        .build();
            case 1 ->
                Command.newBuilder()
                        .setDelete(Delete.newBuilder().setKey(key).setExpected(random.nextLong()))
                        .build();
            case 2 ->
                Command.newBuilder()
                        .setRead(Read.newBuilder()
                                .addAllKeys(Collections.nCopies(random.nextInt(LARGEST / (3 * key.length() + 2)), key)))
                        .build();
            case 3 ->
                Command.newBuilder()
                        .setList(io.leasehold.raft.protocol.List.newBuilder()
                                .setPrefix(text(random))
                                .setAfter(key)
                                .setLimit(random.nextInt()))
                        .build();
            case 4 ->
                WatchOrder.newBuilder()
                        .setWatch(random.nextLong())
                        .setPrefix(text(random))
                        .build();
            case 5 ->
                Letter.newBuilder()
                        .setKindValue(random.nextInt(6))
                        .setContent(bytes(random))
                        .build();
            case 6 -> Operation.newBuilder().setRemove("n" + random.nextInt(4)).build();
            default -> Operation.newBuilder().setSnapshot(true).build();
        };
    }

    private static ByteString bytes(Random random) {
        byte[] bytes = new byte[random.nextInt(random.nextInt(50) == 0 ? LARGEST : 2_000)];
        random.nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }

    private static String text(Random random) {
        return random.ints(random.nextInt(random.nextInt(20) == 0 ? 100_000 : 20), 0, 0xd800)
                .mapToObj(Character::toString)
                .collect(Collectors.joining());
    }

    private static MethodDescriptor<byte[], byte[]> raw(MethodDescriptor<?, ?> method) {
        return method.toBuilder(new Raw(), new Raw()).build();
    }

    private static final class Raw implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try (stream) {
                return stream.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
