package io.leasehold.simulation;

import io.leasehold.HolderId;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One seeded world in virtual time. Applications use the production client and compete for one key, while an operator works and faults strike.
 * {@link Safety} and {@link Progress} watch all the time. In the end everybody leaves, and the cleanup must remove what is left.
 */
final class World {

    static final String KEY = "k";

    final VirtualTime time;
    final Chance chance;
    final Scenario scenario;
    final List<ClientCode> code;
    final Network network;
    final Server server = new Server(this);
    final Safety safety = new Safety(this);
    final Resource resource = new Resource(this);
    final LostGrants lostGrants = new LostGrants(this);
    final Progress progress;
    final Set<Node> nodes = new LinkedHashSet<>();
    final List<Application> applications = new ArrayList<>();
    final Set<String> deletedByHand = new HashSet<>();
    final Map<Check, String> failures = new EnumMap<>(Check.class);
    final Map<String, Long> counts = new TreeMap<>();
    Operator operator;
    boolean isStormy;
    private Consumer<String> tracer;
    private Optional<HolderId> successor = Optional.empty();
    private long term = 1;

    /** Each process runs one of the given builds. */
    World(Scenario scenario, Chance chance, List<ClientCode> code) {
        this(scenario, chance, code, new VirtualTime());
    }

    /** Worlds that share their time are several stores. */
    World(Scenario scenario, Chance chance, List<ClientCode> code, VirtualTime time) {
        this.time = time;
        this.scenario = scenario;
        this.chance = chance;
        this.code = code;
        this.network = new Network(time, chance, scenario.ttl);
        this.progress = new Progress(this);
    }

    static World of(long seed, List<ClientCode> code) {
        Chance chance = new Chance(seed);
        Scenario scenario = Scenario.of(chance);
        scenario.addNewKeys(seed);
        scenario.addThreads(seed);
        scenario.addGroups(seed);
        scenario.hasGracePeriod = scenario.hasEpochs && seed % 29 > 2;
        scenario.breaksConnections = seed % 31 > 20;
        scenario.hasRunningClocks = seed % 23 >= 12;
        scenario.hasVirtualMachines = code.size() == 1 && seed % 37 % 3 > 0;
        scenario.longestCall = seed % 4 == 1 ? scenario.longestCall : Scenario.FOREVER;
        if (seed % 5 == 0) {
            scenario.addRestore(chance);
        }
        return new World(scenario, chance, code);
    }

    /** A world of today's code for a directed test. */
    static World of(Scenario scenario) {
        return of(scenario, Builds.TODAY);
    }

    static World of(Scenario scenario, ClientCode code) {
        return new World(scenario, new Chance(1), List.of(code));
    }

    World tracedTo(Consumer<String> lines) {
        tracer = lines;
        return this;
    }

    /** Plays the whole scenario. */
    World play() {
        return play(() -> {
            ManyLeases manyLeases = scenario.otherLeases > 0 ? new ManyLeases(this) : null;
            Optional<FreeKeys> freeKeys = scenario.groupsRequests ? Optional.of(new FreeKeys(this)) : Optional.empty();
            startApplications();
            if (manyLeases != null) {
                manyLeases.begin();
            }
            run(scenario.expiry() * (scenario.faults.isEmpty() ? 4 : chance.about(1)), 0);
            Backup backup = new Backup(this);
            for (Fault fault : scenario.faults) {
                if (failures.isEmpty()) {
                    fault.strike(this);
                    run(3 * scenario.expiry() + 5 * scenario.pause, 0);
                }
            }
            if (scenario.hasGracePeriod) {
                lostGrants.play();
            }
            freeKeys.ifPresent(FreeKeys::end);
            if (failures.isEmpty() && scenario.isRestored) {
                backup.restore();
                run(3 * scenario.expiry() + 5 * scenario.pause, 0);
            }
            if (failures.isEmpty()) {
                end(manyLeases);
            }
        });
    }

    /** Plays a script, which may block in virtual time. */
    World play(Runnable script) {
        for (Throwable thrown : time.play(script)) {
            StringWriter text = new StringWriter();
            thrown.printStackTrace(new PrintWriter(text));
            fail(Check.THROWN, "%s", text);
        }
        return this;
    }

    void startApplications() {
        operator = new Operator(this);
        for (int i = 0; i < scenario.clients; i++) {
            Application application = new Application(this, i);
            applications.add(application);
            Application first = applications.get(i - i % scenario.threads);
            if (application.mayShareProcessOf(first)) {
                application.shareProcessOf(first);
            } else {
                application.start(chance.between(0, 1));
            }
        }
        if (scenario.hasOperator) {
            operator.keepBusy();
        }
    }

    /** Lets time pass, but only until each client could have had six turns, and so many more. */
    void run(double seconds, int moreGrants) {
        double start = time.now();
        long enough = counted("grants") + 6L * scenario.clients + 60 + moreGrants;
        while (failures.isEmpty() && time.now() < start + seconds) {
            time.pass(Math.min(0.1, scenario.work * 10));
            progress.checkIdle();
            if (counted("grants") > enough && time.now() > start + 1.2) {
                return;
            }
        }
    }

    private void end(ManyLeases manyLeases) {
        for (Application application : applications) {
            if (!application.ownsProcess()) {
                continue;
            }
            if (chance.of(0.1) || !application.node.machine.isAwake()) {
                application.node.crash();
            } else {
                application.node.machine.task(0, () -> application.node.exit());
            }
        }
        applications.clear();
        if (manyLeases != null) {
            manyLeases.end();
        }
        checkSessions();
        if (scenario.numbersWrites) {
            acquireAfterDeletionByHand();
        }
        time.pass(Duration.ofDays(2).toSeconds());
        operator.exit();
        time.pass(60);
        checkLeftovers();
        if (scenario.hasRunningClocks && !scenario.hasEpochs && !scenario.numbersWrites) {
            acquireInEmptyStore();
        }
    }

    /** Nothing tells of the former tokens any more but the time. */
    private void acquireInEmptyStore() {
        server.replaceWith(Map.of());
        Machine machine = new Machine.Running(time, "after-the-loss", scenario.roundTrip, 1, 0);
        Node late = new Node(this, machine, newestCode(), builder -> builder);
        machine.task(0, () -> {
            try {
                late.client
                        .tryAcquire(LeaseSpec.of(KEY).term(term))
                        .orElseThrow()
                        .close();
                count("grants in a store that came back empty");
            } catch (InterruptedException e) {
                progress.failed(late, e);
            }
            late.exit();
        });
        time.pass(10);
    }

    /** Today's, or a mutant of it. */
    ClientCode newestCode() {
        return code.get(code.size() - 1);
    }

    /** Nothing tells of the former tokens any more but the store's count of writes. */
    private void acquireAfterDeletionByHand() {
        time.pass(3 * scenario.expiry());
        deleteByHand(KEY);
        deleteByHand(LeaseAdmin.CLEANUP);
        Node late = node("after-the-deletion");
        late.machine.task(0, () -> {
            try {
                late.client.tryAcquire(LeaseSpec.of(KEY)).ifPresent(lease -> count("grants after a deletion by hand"));
            } catch (InterruptedException e) {
                progress.failed(late, e);
            }
            late.exit();
        });
    }

    /** A store that deletes nothing keeps the sessions of each process. A fault may make a process open another one. */
    private void checkSessions() {
        long faults = counts.entrySet().stream()
                .filter(count ->
                        count.getKey().startsWith("faults") || count.getKey().contains("without an answer"))
                .mapToLong(Map.Entry::getValue)
                .sum();
        long allowed = (scenario.variesSpecs ? 2 : 1) * counted("processes")
                + (faults + counted("aimed failovers")) * scenario.clients
                + scenario.otherLeases / 500;
        int sessions = server.sessions().size();
        if (sessions > allowed) {
            fail(Check.LEFTOVERS, "%d sessions; allowed are %d", sessions, allowed);
        }
    }

    private void checkLeftovers() {
        long lowestTerm = server.record(LeaseAdmin.CLEANUP).term();
        List<String> records = server.keys("").stream()
                .filter(key -> !key.equals(LeaseAdmin.CLEANUP)
                        && !key.equals(Server.NOTE)
                        && server.record(key).term() <= lowestTerm)
                .toList();
        if (scenario.forgetsKeys && !records.isEmpty()) {
            fail(Check.LEFTOVERS, "%d records, such as %s", records.size(), server.record(records.get(0)));
        }
        if (!nodes.isEmpty() || server.watches() > 0) {
            fail(
                    Check.LEFTOVERS,
                    "%d clients have not closed, and %d keys are watched",
                    nodes.size(),
                    server.watches());
        }
    }

    /** Starts a process with good clocks, near the server. */
    Node node(String name) {
        return new Node(this, new Machine(time, name, scenario.roundTrip, 1, 0), builder -> builder);
    }

    /** The term of the applications' database. */
    long term() {
        return term;
    }

    /** Whether some specs name no term and follow that of the store. */
    boolean followsLowestTerm() {
        return scenario.raisesLowestTerm;
    }

    /** Where the store's term is followed, every other application names none. */
    LeaseSpec withoutOwnTerm(LeaseSpec spec, int application) {
        if (followsLowestTerm() && application % 2 == 0) {
            count("specs that follow the lowest term");
            return spec;
        }
        return spec.latestTerm();
    }

    void raiseTerm() {
        term++;
    }

    /** The next holder that ends hands the key over to it. */
    void nameSuccessor(HolderId next) {
        successor = Optional.of(next);
    }

    Optional<HolderId> takeSuccessor() {
        Optional<HolderId> taken = successor;
        successor = Optional.empty();
        return taken;
    }

    void deleteByHand(String key) {
        deletedByHand.add(key);
        server.deleteByHand(key);
        safety.deletedByHand(key);
    }

    void written(LeaseRecord before, Optional<LeaseRecord> after) {
        if (before.key().equals(KEY)) {
            progress.look(before);
            if (after.filter(record -> isReleaseAndJoin(before, record)).isPresent()) {
                count("releases that took a caller along");
            }
            trace(() -> after.map(World::text).orElse("deleted"));
        } else if (before.key().startsWith(LeaseAdmin.SESSIONS)) {
            count("writes of sessions");
            trace(() -> "session "
                    + after.map(record -> record.generation() + " " + new TreeMap<>(record.attributes()))
                            .orElse("deleted"));
        }
        after.filter(record -> !record.session().isEmpty() && !scenario.allowsSession(record.key()))
                .ifPresent(
                        record -> fail(Check.RECORD, "%s names a session, which the store has refused", record.key()));
        safety.written(before, after);
    }

    private static boolean isReleaseAndJoin(LeaseRecord before, LeaseRecord after) {
        return before.namesLease()
                && after.lastReleased().equals(before.leaseId())
                && after.namesLease()
                && after.queue().size() == before.queue().size();
    }

    private static String text(LeaseRecord record) {
        return "term %d generation %d %s beat %d claim %d%s%s%s queue %s"
                .formatted(
                        record.term(),
                        record.generation(),
                        record.namesLease() ? record.holder().orElseThrow() : "free",
                        record.beat(),
                        record.claim().toMillis(),
                        record.session().isEmpty() ? "" : " in a session",
                        record.revoked().isPresent() ? " revoked" : "",
                        record.reservedFor().map(holder -> " for " + holder).orElse(""),
                        record.queue().stream()
                                .map(waiter -> waiter.holder().text().replaceAll("node-|-5e0c91aa", ""))
                                .toList());
    }

    void happened(Node node, LeaseEvent event) {
        trace(() -> "  " + node.machine.name + " " + event.getClass().getSimpleName()
                + (event instanceof LeaseEvent.Refused refused ? " " + refused.outcome() : "")
                + (event instanceof LeaseEvent.Lost lost ? " " + lost.reason() : ""));
        safety.happened(event);
        progress.happened(node, event);
    }

    void crashed(Node node) {
        progress.crashed(node);
    }

    void trace(Supplier<String> line) {
        if (tracer != null) {
            tracer.accept("%.4f %s".formatted(time.now(), line.get()));
        }
    }

    void count(String what) {
        counts.merge(what, 1L, Long::sum);
    }

    long counted(String what) {
        return counts.getOrDefault(what, 0L);
    }

    void expect(boolean isTrue, Check check, String what) {
        if (!isTrue) {
            fail(check, "expected: %s", what);
        }
    }

    @SuppressWarnings("AnnotateFormatMethod") // why: the annotation is not on the class path of the tests
    void fail(Check check, String format, Object... values) {
        boolean isUnwinding = time.isOver() && check != Check.THROWN;
        if (!isUnwinding && !failures.containsKey(check)) {
            String what = String.format(format, values);
            failures.put(check, "at %.3f s: %s".formatted(time.now(), what));
            trace(() -> check + ": " + what);
        }
    }
}
