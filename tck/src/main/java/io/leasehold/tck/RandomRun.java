package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseSpec;
import io.leasehold.StaleTokenException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.Watch;
import io.leasehold.fencing.FencingGate;
import io.leasehold.history.Actor;
import io.leasehold.history.CheckReport;
import io.leasehold.history.Entry;
import io.leasehold.history.Expectations;
import io.leasehold.history.FlightRecorder;
import io.leasehold.history.HistoryChecker;
import io.leasehold.history.HistoryRecorder;
import io.leasehold.history.HistorySummary;
import io.leasehold.history.Kind;
import io.leasehold.history.LeaseHistory;
import io.leasehold.history.RecordedGate;
import io.leasehold.tck.internal.harness.Unchecked;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * A random run: 3 to 5 processes contend for 1 to 4 keys, write a fenced register under their leases, give up, go away and come back,
 * while networks and clocks misbehave. Clocks run at both ends of the declared range, and not every process knows the newest term. The
 * back end itself is left alone: other rules restart it.
 *
 * <p>Then every fault ends, and every key must be granted again. All of it runs on one thread. The seed decides everything but the lease ids
 * and the engine's own jitter.
 */
final class RandomRun {

    private static final double[] CLOCK_RATES = {1 - FaultRules.TOLERATED, 1, 1 + FaultRules.TOLERATED};
    private static final int STEPS = 120;
    private static final int RECOVERY_TTLS = 3;
    private static final List<Verb> VERBS = List.of(Verb.ACQUIRE, Verb.HEARTBEAT, Verb.RELEASE);
    private static final List<Fault> LASTING =
            List.of(Fault.DROP_REQUEST, Fault.DROP_ANSWER, Fault.HOLD_REQUEST, Fault.REFUSE);
    private static final List<Fault> SINGLE =
            List.of(Fault.DROP_REQUEST, Fault.DROP_ANSWER, Fault.DUPLICATE, Fault.HOLD_REQUEST);

    /** Single messages may meet a fault until the run heals, whatever else is wrong then. */
    private static final String MESSAGES = "MESSAGES";

    private static final Actor KIT = new Actor("kit", "kit");

    private final Kit kit;
    private final Random random;
    private final HistoryRecorder history;
    private final boolean careful;
    private final List<Register> registers = new ArrayList<>();
    private final List<Member> members = new ArrayList<>();
    private long operations;
    private long term = 1;

    RandomRun(Kit kit, long seed) {
        this.kit = kit;
        this.random = new Random(seed);
        this.history = HistoryRecorder.inMemory("kit", kit.time().clock());
        String name = "run" + Long.toHexString(seed);
        int keys = 1 + random.nextInt(4);
        this.careful = random.nextBoolean();
        for (int i = 0; i < keys; i++) {
            registers.add(new Register(kit.key(name + "-" + i)));
        }
        int processes = 3 + random.nextInt(3);
        for (int i = 0; i < processes; i++) {
            members.add(new Member(kit.client(name + "-" + i)));
        }
    }

    /** Runs one seed and checks its history. The message of a failure says how to repeat it. */
    static HistorySummary requireNoViolation(Kit kit, long seed) {
        String repeat = "seed %s (repeat it with -Dleasehold.tck.seed=%s): ".formatted(seed, seed);
        LeaseHistory history;
        try {
            history = new RandomRun(kit, seed).go();
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError(repeat + e, e);
        }
        CheckReport report =
                HistoryChecker.standard().check(history, Expectations.none().ttl(recoveryUnit(kit)));
        assertThat(report.violations()).as(repeat + report.text()).isEmpty();
        return report.summary();
    }

    /** The time for a recovery counts in ttls, unless the provider declares that its takeovers come even later. */
    private static Duration recoveryUnit(Kit kit) {
        return Durations.max(kit.ttl(), kit.takeoverBound());
    }

    /** Returns what happened, once every fault has ended and every client is closed. */
    LeaseHistory go() {
        note(new Entry.FaultBegun(MESSAGES, MESSAGES, "all", "single messages are lost, late, doubled or held back"));
        for (int step = 0; step < STEPS; step++) {
            Member member = oneOf(members);
            switch (random.nextInt(10)) {
                case 0 -> member.beginFault();
                case 1 -> members.forEach(Member::endOldFault);
                case 2 -> term += random.nextInt(8) == 0 ? 1 : 0;
                default -> member.use(oneOf(registers));
            }
            kit.pass(ttl(random.nextInt(4) == 0 ? 0.4 : 0.05));
            registers.forEach(Register::writeWhatIsDue);
            registers.forEach(this::requireOneHolder);
        }
        heal();
        history.close();
        return history.history();
    }

    /** What applications are told, whatever the engine reports. */
    private void requireOneHolder(Register register) {
        List<String> holders = members.stream()
                .filter(member -> member.believesIn(register))
                .map(member -> member.client.holder().text())
                .toList();
        if (holders.size() > 1) {
            throw new AssertionError(
                    "clients that believe at one time that they hold the key '" + register.key + "': " + holders);
        }
    }

    private void heal() {
        members.forEach(Member::endFault);
        note(new Entry.FaultEnded(MESSAGES, ""));
        kit.pass(Duration.ofMillis(1));
        members.forEach(Member::releaseAll);
        Member healer = new Member(kit.client("healer-" + registers.get(0).key));
        members.add(healer);
        Duration bound = recoveryUnit(kit).multipliedBy(RECOVERY_TTLS);
        registers.forEach(register -> healer.waitFor(register, bound));
        boolean settled = kit.time().passUntil(bound, () -> {
            members.forEach(Member::releaseAll);
            return members.stream().allMatch(member -> member.waits.isEmpty());
        });
        kit.pass(settled ? Duration.ZERO : kit.ttl().multipliedBy(2));
        registers.forEach(register -> note(new Entry.RegisterRead(register.key, register.content)));
        members.forEach(member -> member.client.close());
        note(new Entry.Audited(List.of()));
    }

    private void note(Entry entry) {
        history.record(KIT, entry);
    }

    private Duration ttl(double most) {
        return kit.ttl(most * random.nextDouble());
    }

    private <T> T oneOf(List<T> list) {
        return list.get(random.nextInt(list.size()));
    }

    /** A process with its leases, the leases that it waits for, and at most one lasting fault. */
    private final class Member {
        private final KitClient client;
        private final Actor actor;
        private final Map<Register, Lease> leases = new HashMap<>();
        private final Map<Register, CompletableFuture<Lease>> waits = new HashMap<>();
        private long knownTerm = term;
        private String fault = "";
        private int faults;
        private long faultEnds;

        Member(KitClient client) {
            this.client = client;
            this.actor = new Actor(client.holder().text(), client.holder().text());
            LeaseListener recorder = FlightRecorder.to(history, actor);
            Watch unused = client.leases()
                    .listen(event -> recorder.onEvent(client.clock().toCommon(event)));
            client.clock().rate(CLOCK_RATES[random.nextInt(CLOCK_RATES.length)]);
        }

        private boolean isRunning() {
            return client.clock().isRunning();
        }

        /** A process that stands still believes nothing. */
        private boolean believesIn(Register register) {
            Lease lease = leases.get(register);
            return lease != null && isRunning() && lease.isHeld();
        }

        private void collectGrants() {
            for (Map.Entry<Register, CompletableFuture<Lease>> wait : List.copyOf(waits.entrySet())) {
                if (wait.getValue().isDone()) {
                    waits.remove(wait.getKey());
                    if (!wait.getValue().isCompletedExceptionally()) {
                        leases.put(wait.getKey(), wait.getValue().join());
                    }
                }
            }
        }

        private void use(Register register) {
            if (!isRunning()) {
                return;
            }
            collectGrants();
            knownTerm = random.nextInt(4) == 0 ? term : knownTerm;
            Lease lease = leases.get(register);
            if (lease == null) {
                acquire(register);
                return;
            }
            switch (random.nextInt(6)) {
                case 0 -> {
                    leases.remove(register);
                    lease.close();
                }
                case 1 -> {
                    if (!lease.isHeld()) { // the last write is under a lease that is over
                        register.prepareWrite(this, lease, Duration.ZERO);
                        leases.remove(register);
                    }
                }
                default -> register.prepareWrite(this, lease, ttl(0.5));
            }
        }

        private void acquire(Register register) {
            if (!waits.containsKey(register) && random.nextBoolean()) {
                waitFor(register, ttl(4));
                return;
            }
            try {
                client.tryLease(specOf(register)).ifPresent(lease -> leases.put(register, lease));
            } catch (UnsafeBackendException e) { // only a back end that lost its memory brings this about
                throw e;
            } catch (LeaseException e) {
                // the faults of this run explain it
            }
        }

        private void waitFor(Register register, Duration timeout) {
            long operation = ++operations;
            history.record(actor, new Entry.WaitCalled(register.key, operation));
            CompletableFuture<Lease> wait = client.leases().acquireAsync(specOf(register), timeout);
            waits.put(register, wait);
            CompletableFuture<Lease> unused = wait.whenComplete((lease, error) -> {
                Kind kind = error == null ? Kind.OK : Kind.FAIL;
                history.record(actor, new Entry.WaitEnded(register.key, operation, kind, String.valueOf(error)));
            });
        }

        private LeaseSpec specOf(Register register) {
            LeaseSpec spec = client.spec(register.key);
            return kit.isLockService() ? spec : spec.term(() -> knownTerm);
        }

        private void releaseAll() {
            collectGrants();
            leases.values().forEach(Lease::close);
            leases.clear();
        }

        private void beginFault() {
            if (!fault.isEmpty()) {
                return;
            }
            switch (random.nextInt(9)) {
                case 0, 1 -> {
                    Fault lasting = oneOf(LASTING);
                    begin(lasting.name(), "");
                    client.provider().cut(lasting);
                }
                case 2, 3 -> {
                    client.clock().stop();
                    standStill("STOPPED");
                }
                case 4 -> {
                    client.clock().suspend();
                    standStill("SUSPENDED");
                }
                case 5 -> client.provider().dropHints();
                case 6 -> {
                    Duration delay = ttl(0.9);
                    if (random.nextBoolean()) {
                        client.provider().before(oneOf(VERBS), () -> kit.pass(delay));
                    } else {
                        client.provider().after(oneOf(VERBS), () -> kit.pass(delay));
                    }
                }
                default -> client.provider().next(oneOf(VERBS), oneOf(SINGLE));
            }
        }

        /** No notification reaches a process that does not run. When it runs again, its watches fire as after a reconnect. */
        private void standStill(String what) {
            client.provider().dropHints();
            begin(what, "the process's timers stand still");
        }

        /** Faults last for 0.9 to 1.5 windows: then a holder wakes up while another client takes over. */
        private void begin(String what, String proof) {
            fault = client.holder() + "-" + ++faults;
            faultEnds =
                    kit.nanoTime() + kit.ttl(0.72 + 0.48 * random.nextDouble()).toNanos();
            note(new Entry.FaultBegun(fault, what, client.holder().text(), proof));
        }

        private void endOldFault() {
            if (!fault.isEmpty() && kit.nanoTime() - faultEnds >= 0) {
                endFault();
            }
        }

        /** Ends what lasts, and delivers what was held back. */
        private void endFault() {
            String proof = !fault.isEmpty() && isRunning() ? meetFault() : "";
            if (!isRunning()) {
                client.clock().resume();
            }
            client.provider().heal();
            client.provider().deliverHeld();
            if (!fault.isEmpty()) {
                note(new Entry.FaultEnded(fault, proof));
            }
            fault = "";
        }

        /** Sends a request only to prove that the fault is there. */
        private String meetFault() {
            try {
                if (kit.isLockService()) {
                    return "answered with " + client.release(kit.key("probe"), LeaseId.random());
                }
                return "answered with generation "
                        + client.inspect(kit.key("probe")).generation();
            } catch (LeaseException e) {
                return String.valueOf(e.getMessage());
            }
        }
    }

    /** A write that was prepared by a read and waits for its time. */
    private record Write(String name, Member writer, Lease lease, List<String> read, long due) {}

    /**
     * A resource behind a gate: a list that a process reads, and later writes with one more name. Careful processes ask before a write
     * whether they still hold the lease. The others rely on the gate.
     */
    private final class Register {
        private final String key;
        private final FencingGate gate;
        private final List<Write> pending = new ArrayList<>();
        private List<String> content = List.of();
        private long writes;

        Register(String key) {
            this.key = key;
            this.gate = RecordedGate.of(kit.parts().gate(), key, history, new Actor("kit", key));
        }

        /** Reads now and writes later; a lease has one write at a time. */
        private void prepareWrite(Member writer, Lease lease, Duration later) {
            boolean busy = pending.stream().anyMatch(write -> write.lease().equals(lease));
            if (busy || (careful && !lease.isHeld())) {
                return;
            }
            String name = writer.client.holder() + "#" + ++writes;
            try {
                List<String> read = Unchecked.call(() -> gate.read(lease.fence(), () -> content));
                pending.add(new Write(name, writer, lease, read, kit.nanoTime() + later.toNanos()));
            } catch (StaleTokenException e) {
                // the gate has logged it; a process whose read is refused does not write
            }
        }

        private void writeWhatIsDue() {
            long now = kit.nanoTime();
            pending.stream()
                    .filter(write -> now - write.due() >= 0 && write.writer().isRunning())
                    .sorted(Comparator.comparingLong(Write::due))
                    .toList()
                    .forEach(this::write);
        }

        private void write(Write write) {
            pending.remove(write);
            if (careful && !write.lease().isHeld()) {
                return;
            }
            note(new Entry.WriteCalled(key, write.name(), write.lease().fence()));
            Kind kind = Kind.OK;
            try {
                content = Unchecked.call(() -> gate.write(
                        write.lease().fence(),
                        () -> Stream.concat(write.read().stream(), Stream.of(write.name()))
                                .toList()));
            } catch (StaleTokenException e) {
                kind = Kind.FAIL;
            }
            note(new Entry.WriteAnswered(key, write.name(), kind));
        }
    }
}
