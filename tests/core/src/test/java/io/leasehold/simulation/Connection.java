package io.leasehold.simulation;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.spi.ServerLife;
import io.leasehold.simulation.Network.Leg;
import io.leasehold.simulation.Network.Message;
import io.leasehold.simulation.Scenario.Notifies;
import io.leasehold.simulation.Server.Row;
import io.leasehold.spi.Deadline;
import java.io.IOException;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The store as one machine reaches it. Each call blocks in virtual time until its answer or its timeout. */
final class Connection implements RecordStore {

    private final World world;
    private final Server server;
    private final Scenario scenario;
    private final Machine machine;
    private final ServerLife life;
    private final Groups groups;

    private final List<Watch> watches = new ArrayList<>();
    private final Deque<CompletableFuture<Void>> waitingForConnection = new ArrayDeque<>();
    private int freeConnections = Integer.MAX_VALUE;
    private int underWay;
    private long highestVersion = 1;
    private int stepsBack;
    private boolean knewFormerLife;
    private Runnable onNewLife = () -> {};

    Connection(World world, Machine machine) {
        this.world = world;
        this.server = world.server;
        this.scenario = world.scenario;
        this.machine = machine;
        this.groups = new Groups(world, machine);
        this.life = new ServerLife(machine);
        life.tells(server.epoch(), server.micros(), server.startMicros());
        stepsBack = server.stepsBack();
    }

    @Override
    public Optional<Stored> read(String key, Duration timeout) throws IOException {
        return call("read", timeout, () -> server.row(key)).map(this::withAge);
    }

    private Stored withAge(Row row) {
        highestVersion = Math.max(highestVersion, row.version());
        Duration age = scenario.hasAges
                ? life.age(row.epoch(), Math.max(row.writtenMicros(), server.agesFromMicros()))
                : Duration.ZERO;
        Stored stored = new Stored(row.record(), row.versionWithNote(), age);
        long restart =
                scenario.restartsAges ? server.agesFromMicros() : life.now().start();
        return row.writtenMicros() < restart ? stored.withPartialAge() : stored;
    }

    @Override
    public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
            throws IOException {
        if (server.isLocked(key)) {
            return exchange("write", timeout, reply -> {});
        }
        long start = life.now().start();
        if (breaksConnection(record)) {
            breakOff(() -> server.write(expected, record, start));
        }
        return write(
                kindOf(server.record(key), record),
                () -> server.row(key),
                timeout,
                () -> server.write(expected, record, start));
    }

    /** In a storm, every third heartbeat meets a connection that a gateway closes. */
    private boolean breaksConnection(LeaseRecord record) {
        if (!scenario.breaksConnections || !world.isStormy) {
            return false;
        }
        LeaseRecord before = server.record(record.key());
        boolean isHeartbeat = record.key().startsWith(LeaseAdmin.SESSIONS)
                ? !record.key().equals(Server.NOTE) && record.generation() > before.generation()
                : record.beat() > before.beat();
        return isHeartbeat && world.chance.of(0.3);
    }

    /** The write is still under way, and may arrive after its repetition. */
    private void breakOff(Supplier<Optional<Version>> write) throws IOException {
        world.count("broken connections");
        try {
            var unused = call("heartbeat", VirtualTime.seconds(machine.roundTrip / 4), write);
        } catch (IOException e) {
            throw new SocketException("Connection reset");
        }
        throw new SocketException("Connection reset after the answer");
    }

    @Override
    public boolean canCreate(String key) {
        return scenario.canCreate;
    }

    @Override
    public Written create(String key, LeaseRecord record, Version cleanup, Duration timeout) throws IOException {
        if (scenario.createsInSteps) {
            return exchange("grant", timeout, new CreationInSteps(world, machine, record, cleanup)::run);
        }
        long start = life.now().start();
        return write(
                "grant",
                () -> server.row(key).or(() -> server.row(LeaseAdmin.CLEANUP)),
                timeout,
                () -> server.create(record, cleanup, start));
    }

    @Override
    public boolean canGrantIfIdle(String key) {
        return scenario.grantsIfIdle;
    }

    @Override
    public Written grantIfIdle(LeaseRecord grant, Version known, Duration timeout) throws IOException {
        if (server.isLocked(grant.key())) {
            return exchange("grant", timeout, reply -> {});
        }
        long since = life.reachedMicros(grant.incarnation());
        if (since > server.micros() && stepsBack == server.stepsBack()) {
            world.fail(Check.RECORD, "%s names a time that the server has not reached", machine.name);
        }
        if (scenario.ignoredCondition.equals(Optional.of(IdleGrant.Condition.NO_TRAVEL_TIME))) {
            since += (long) (machine.roundTrip / 2 * 1e6);
        }
        record Result(boolean isWritten, Optional<Row> row) {}

        IdleGrant request = new IdleGrant(grant, known, since, life.now().start(), stepsBack);
        Result result = call("grant", timeout, () -> new Result(request.applyTo(world), server.row(grant.key())));
        Stored now = result.row().map(this::withAge).orElseGet(() -> Stored.absent(grant.key()));
        if (result.isWritten()) {
            return new Written(Optional.of(now.version()), Optional.of(now));
        }
        return scenario.refusalsShowRecord ? Written.refusedFor(now) : Written.REFUSED;
    }

    /** Now and then it shows the record as it was before the last write. */
    @Override
    public Optional<Stored> peek(String key, Duration timeout) throws IOException {
        if (!scenario.peeks) {
            return Optional.empty();
        }
        world.count("peeks");
        Optional<Row> row =
                call("read", timeout, () -> server.requests % 4 == 0 ? server.formerRow(key) : server.row(key));
        return Optional.of(row.map(this::withAge).orElseGet(() -> Stored.absent(key)));
    }

    private static String kindOf(LeaseRecord before, LeaseRecord after) {
        if (after.lastReleased().isPresent() && !after.lastReleased().equals(before.lastReleased())) {
            return "release";
        }
        if (!after.namesLease()) {
            return "write";
        }
        return after.beat() == 0 ? "grant" : "heartbeat";
    }

    @Override
    public Written join(String key, Version expected, LeaseRecord record, Duration timeout) throws IOException {
        return write("join", () -> server.row(key), timeout, () -> server.join(expected, record));
    }

    private Written write(
            String what, Supplier<Optional<Row>> instead, Duration timeout, Supplier<Optional<Version>> write)
            throws IOException {
        record Result(Optional<Version> version, Optional<Row> row) {}

        Result result = call(what, timeout, () -> new Result(write.get(), instead.get()));
        result.version().ifPresent(version -> highestVersion = Math.max(highestVersion, version.number()));
        boolean showsRecord = result.version().isEmpty() && scenario.refusalsShowRecord;
        return new Written(result.version(), showsRecord ? result.row().map(this::withAge) : Optional.empty());
    }

    @Override
    public boolean delete(String key, Version expected, Duration timeout) throws IOException {
        return call("delete", timeout, () -> server.delete(key, expected));
    }

    @Override
    public void deleteAll(Map<String, Version> expected, Duration timeout) throws IOException {
        call("delete", timeout, () -> {
            expected.forEach((key, version) -> {
                if (server.delete(key, version)) {
                    world.count("records of short-lived keys deleted");
                }
            });
            return true;
        });
    }

    @Override
    public List<String> keys(String prefix, Duration timeout) throws IOException {
        return call("list", timeout, () -> server.keys(prefix));
    }

    /** One request for all keys, as on etcd and Raft. */
    @Override
    public void readAll(List<String> keys, Duration timeout, Answers<Optional<Stored>> answers) {
        try {
            List<Optional<Row>> rows =
                    call("read", timeout, () -> keys.stream().map(server::row).toList());
            for (int i = 0; i < keys.size(); i++) {
                answers.answered(keys.get(i), rows.get(i).map(this::withAge));
            }
        } catch (IOException e) {
            keys.forEach(key -> answers.failed(key, e));
        }
    }

    private record Answer<T>(T value, String epoch, long micros, long startMicros, int stepsBack) {}

    void limitConnections() {
        freeConnections = scenario.connections;
    }

    private <T> T call(String what, Duration timeout, Supplier<T> request) throws IOException {
        return exchange(what, timeout, reply -> reply.accept(request.get()));
    }

    /** Where requests form groups, only one goes alone. A world has too few callers for more. */
    private <T> T exchange(String what, Duration timeout, Consumer<Consumer<T>> request) throws IOException {
        if (!scenario.groupsRequests || what.equals("heartbeat")) {
            return sendAlone(what, timeout, request);
        }
        try {
            return ++underWay > 1 ? send(what, timeout, request, groups::join) : sendAlone(what, timeout, request);
        } finally {
            underWay--;
        }
    }

    /** A request keeps its connection until its answer or its timeout. */
    private <T> T sendAlone(String what, Duration timeout, Consumer<Consumer<T>> request) throws IOException {
        Duration left = timeout;
        if (freeConnections > 0) {
            freeConnections--;
        } else {
            world.count("waits for a connection");
            Deadline deadline = new Deadline(timeout, machine);
            CompletableFuture<Void> own = new CompletableFuture<>();
            waitingForConnection.add(own);
            machine.await(own, timeout);
            if (waitingForConnection.removeIf(other -> other == own)) {
                throw new IOException(what + " got no connection within " + timeout);
            }
            left = deadline.left();
        }
        try {
            return send(what, left, request, alone -> carry(what, alone));
        } finally {
            if (waitingForConnection.isEmpty()) {
                freeConnections++;
            } else {
                waitingForConnection.remove().complete(null);
            }
        }
    }

    private void carry(String what, Groups.Request request) {
        world.network.send(new Message(machine, Leg.REQUEST, what), () -> {
            if (server.isUp()) {
                request.serve(answer -> world.network.send(new Message(machine, Leg.ANSWER, what), answer));
            }
        });
    }

    private <T> T send(String what, Duration timeout, Consumer<Consumer<T>> request, Consumer<Groups.Request> carrier)
            throws IOException {
        CompletableFuture<Optional<Answer<T>>> first = new CompletableFuture<>();
        world.time.await(wake -> {
            Consumer<Optional<Answer<T>>> end = answer -> machine.whenAwake(() -> {
                if (first.complete(answer)) {
                    wake.run();
                }
            });
            VirtualTime.Event timer = world.time.after(
                    Math.min(scenario.longestCall, VirtualTime.seconds(timeout)) / machine.rate,
                    () -> end.accept(Optional.empty()));
            carrier.accept(reply -> {
                server.requests++;
                request.accept(value -> {
                    Answer<T> answer = new Answer<>(
                            value, server.epoch(), server.micros(), server.startMicros(), server.stepsBack());
                    reply.accept(() -> {
                        timer.cancel();
                        end.accept(Optional.of(answer));
                    });
                });
            });
        });
        if (first.join().isEmpty()) {
            world.count("requests without an answer");
            throw new IOException(what + " timed out after " + timeout);
        }
        Answer<T> answer = first.join().orElseThrow();
        String before = life.now().name();
        life.tells(answer.epoch(), answer.micros(), answer.startMicros());
        if (scenario.hasEpochs && !life.now().name().equals(before)) {
            knewFormerLife = true;
            onNewLife.run();
        }
        stepsBack = answer.stepsBack();
        return answer.value();
    }

    @Override
    public Life life(String key) {
        return scenario.hasEpochs ? life.now() : Life.ENDLESS;
    }

    @Override
    public Optional<Origin> origin(String key, Life asked, Duration timeout) throws IOException {
        if (!scenario.hasGracePeriod) {
            return Optional.of(Origin.withoutGracePeriod(""));
        }
        Origin origin = call("origin", timeout, () -> server.origin(knewFormerLife));
        return Optional.of(origin).filter(any -> life.now().name().equals(asked.name()));
    }

    @Override
    public void onNewLife(Runnable listener) {
        onNewLife = listener;
    }

    @Override
    public long leastFirstGeneration() {
        return scenario.numbersWrites ? Math.max(1, highestVersion) : 0;
    }

    @Override
    public boolean allowsSession(String key) {
        return scenario.allowsSession(key);
    }

    @Override
    public String mailbox() {
        boolean hasOne = scenario.notifies == Notifies.MAILBOX || scenario.notifies == Notifies.MAILBOX_WITH_HINTS;
        return hasOne ? Integer.toHexString(machine.name.hashCode()) : "";
    }

    @Override
    public Watch watch(String key, Changes changes) {
        return watch(key, "", changes);
    }

    @Override
    public Watch watchMailbox(String key, Changes changes) {
        return watch(key, mailbox(), changes);
    }

    private Watch watch(String key, String mailbox, Changes changes) {
        if (scenario.notifies == Notifies.NOBODY) {
            return Watch.NONE;
        }
        Message message = new Message(machine, Leg.NOTIFICATION, "watch");
        Consumer<Optional<Row>> notification =
                row -> world.network.send(message, () -> machine.whenAwake(() -> deliver(row, changes)));
        if (scenario.notifies == Notifies.EVERYBODY) {
            changes.mayHaveChanged(); // the connection listens to all keys already
        } else if (mailbox.isEmpty()) { // a mailbox stays open, but a key has to be subscribed
            server.requests++;
            notification.accept(Optional.empty());
        }
        Watch watch = server.watch(key, new Server.Watcher(mailbox, notification));
        watches.add(watch);
        return () -> {
            watches.remove(watch);
            watch.close();
        };
    }

    private void deliver(Optional<Row> row, Changes changes) {
        if (row.isEmpty() || scenario.notifies == Notifies.MAILBOX_WITH_HINTS) {
            changes.mayHaveChanged();
        } else {
            highestVersion = Math.max(highestVersion, row.get().version());
            changes.wrote(() -> new Stored(row.get().record(), row.get().versionWithNote()));
        }
    }

    /** The server notices that the process is gone. */
    void reset() {
        watches.forEach(Watch::close);
    }

    @Override
    public void close() {}
}
