package io.leasehold.simulation;

import io.leasehold.Capability;
import io.leasehold.ProviderTraits;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What a seed chooses: the store, the applications and the faults. Times are seconds. The defaults are a calm world for directed tests. */
final class Scenario {

    static final double FOREVER = 1e6;

    /** Whom the store notifies of a write. */
    enum Notifies {
        /** As DynamoDB, S3 and MariaDB. */
        NOBODY,
        /** Every watcher of the key gets the record, unless it is a heartbeat. As PostgreSQL. */
        EVERYBODY,
        /** The next waiter gets the record in its mailbox, and watchers get every write. As Redis, etcd and Raft. */
        MAILBOX,
        /** As MAILBOX, but without the record, and waiters join beside it. As ZooKeeper. */
        MAILBOX_WITH_HINTS
    }

    Notifies notifies = Notifies.MAILBOX;
    boolean hasAges;
    boolean hasEpochs;

    /** Whether a store with epochs tells how they began. */
    boolean hasGracePeriod;

    boolean forgetsKeys = true;
    boolean refusalsShowRecord = true;

    /** Whether the server counts the ages of older records from its restart, and says so. As Raft. */
    boolean restartsAges;

    /** Whether the store compares the record of the cleanup together with a first grant. */
    boolean canCreate;

    /** Whether that is a batch of statements, between which other requests are served. As MongoDB. */
    boolean createsInSteps;

    /** Whether first grants begin at the number of the store's last write, and some keys may have no session. As Kubernetes. */
    boolean numbersWrites;

    /** Whether the server counts the generation of an idle key itself. As Redis and SQL. */
    boolean grantsIfIdle;

    Optional<IdleGrant.Condition> ignoredCondition = Optional.empty();

    /** Whether the store has a cheap read that may be old. As MongoDB. */
    boolean peeks;

    double pollInterval = 0.02;

    /** A driver gives up after so long, whatever the timeout. */
    double longestCall = 10;

    /** How many requests a process can have under way; 0 for any number. Further ones wait in its driver. */
    int connections;

    /** Whether the store tells that number to the client. */
    boolean declaresConnections = true;

    /** Whether concurrent requests of a process share their messages, see {@link Groups}. As PostgreSQL. */
    boolean groupsRequests;

    /** Whether storms also break the connections of heartbeats. */
    boolean breaksConnections;

    int clients = 2;

    /** So many of these applications share one process, unless the first of them is short-lived. */
    int threads = 1;

    int localTurns = 1;

    double roundTrip = 0.002;
    double slowestRoundTrip = 0.002;
    List<Double> timeouts = List.of(FOREVER);
    double work = 0.005;
    double pause;
    double shortLivedShare;
    double clockOffset;
    double clockDrift;
    int shareFrom = 8;
    int otherLeases;

    double ttl = 15;
    double lockDelay;
    double minimumHold;

    /** Zero for none. */
    double atMostFor;

    boolean variesSpecs;

    /** Whether the applications take their clocks for the system's, see {@link Machine.Running}. */
    boolean hasRunningClocks;

    /** Whether wall clocks mostly step forward by less than a ttl, and machines are stopped with all their clocks. */
    boolean hasVirtualMachines;

    /** Of so many applications, one does not say that the key is short-lived. At 1, none says so. */
    int plainOneIn = 1;

    boolean hasOperator;
    List<Fault> faults = List.of();

    /** Whether the operator raises terms for the whole store, and not for one key. */
    boolean raisesLowestTerm;

    /** Whether the store is lost in the end, and restored from a backup. */
    boolean isRestored;

    static Scenario of(Chance chance) {
        Scenario scenario = new Scenario();
        scenario.chooseStore(chance);
        scenario.chooseApplications(chance);
        scenario.chooseFaults(chance);
        if (chance.of(0.25)) {
            scenario.chooseStorms(chance);
        }
        scenario.atMostFor = chance.of(0.15) ? Math.max(0.5, scenario.work * chance.among(0.3, 0.9)) : 0;
        return scenario;
    }

    /** A calm world whose store is like Redis. */
    static Scenario withGracePeriod() {
        Scenario scenario = new Scenario();
        scenario.hasAges = true;
        scenario.canCreate = true;
        scenario.addShortcuts();
        scenario.hasGracePeriod = true;
        return scenario;
    }

    private void chooseStore(Chance chance) {
        notifies = chance.among(List.of(Notifies.values()));
        hasAges = notifies == Notifies.EVERYBODY || (notifies != Notifies.MAILBOX_WITH_HINTS && chance.of(0.5));
        hasEpochs = hasAges && chance.of(0.8);
        forgetsKeys = notifies != Notifies.MAILBOX_WITH_HINTS && chance.of(0.85);
        refusalsShowRecord = notifies != Notifies.MAILBOX_WITH_HINTS && chance.of(0.6);
        pollInterval = chance.among(0.02, 0.001, 1);
    }

    private void chooseApplications(Chance chance) {
        clients = (int) Math.round(2 * Math.pow(100, Math.pow(chance.between(0, 1), 2)));
        roundTrip = chance.among(0.001, 0.002, 0.005, 0.02);
        slowestRoundTrip = chance.of(0.3) ? Math.min(0.05, 10 * roundTrip) : roundTrip;
        ttl = slowestRoundTrip > 0.01 ? chance.among(15, 15, 60) : chance.among(3, 6, 15, 60);
        lockDelay = chance.of(0.2) ? ttl * chance.among(0.1, 0.7, 2) : 0;
        minimumHold = chance.of(0.15) ? 1 : 0;
        restartsAges = hasAges && !hasEpochs && minimumHold > 0;
        variesSpecs = chance.of(0.4);
        work = chance.among(0.005, 0.005, 0.05, 0.05, 0.5, ttl / 3, ttl, 2 * ttl);
        timeouts = Stream.generate(() -> chance.among(0, 0.05, 0.25, 1, 3, ttl, FOREVER, FOREVER, FOREVER))
                .limit((int) chance.among(1, 1, 2, 3))
                .toList();
        // at most about 1,000 calls in a ttl, so that a seed is soon done
        pause = Math.max(chance.among(0, 0, 0.1, 1), clients * expiry() / 1_000 - Collections.min(timeouts));
        shortLivedShare = chance.among(0, 0, 0, 0.3, 1);
        clockOffset = chance.among(0, 0, 0.3, 7_200);
        clockDrift = chance.among(0, 0, 0.08, 1.0 / 9);
        shareFrom = (int) chance.among(8, 1);
        otherLeases = chance.of(0.01) ? 3_000 : chance.of(0.15) ? 20 : 0;
    }

    private void chooseFaults(Chance chance) {
        hasOperator = chance.of(0.5);
        faults = Stream.generate(() -> chance.among(List.of(Fault.values())))
                .limit((int) chance.among(0, 1, 2, 3))
                .collect(Collectors.toCollection(ArrayList::new));
        if (clients <= 8 && chance.of(0.6)) {
            faults.add(Fault.STORM);
        }
    }

    /** Few clients, long leases and storms only: most faults of safety need those, and such a world is soon played. */
    private void chooseStorms(Chance chance) {
        clients = (int) chance.among(2, 3);
        work = ttl * chance.among(0.3, 1, 2);
        pause = ttl * chance.among(0.02, 0.02, 1);
        lockDelay = 0;
        otherLeases = 0;
        hasOperator = true;
        clockDrift = chance.among(0.08, 1.0 / 9);
        faults = List.of(Fault.DELETE_SESSIONS, Fault.STORM, Fault.STORM, Fault.STORM);
    }

    /** Adds the store's lowest term to all that was chosen. */
    void addRestore(Chance chance) {
        raisesLowestTerm = true;
        otherLeases = Math.min(otherLeases, 20); // the operator writes them one after the other
        isRestored = otherLeases == 0;
        faults = new ArrayList<>(faults);
        faults.add((int) chance.between(0, faults.size()), Fault.RAISE_TERM);
    }

    /** Adds guarded first grants, grants of idle keys and short-lived keys. They draw nothing from the seed's chance, so all else stays as it was chosen. */
    void addNewKeys(long seed) {
        canCreate = seed % 3 != 0;
        createsInSteps = seed % 3 == 1 && !hasEpochs;
        grantsIfIdle = hasEpochs && seed % 19 > 2;
        peeks = createsInSteps;
        numbersWrites = forgetsKeys && !canCreate && !hasEpochs;
        plainOneIn = seed % 7 < 2 ? Integer.MAX_VALUE : seed % 7 == 2 ? 2 : 1;
    }

    /** Makes a store with ages like Redis, and one without like MongoDB, if it can create keys. Draws nothing from a seed's chance. */
    void addShortcuts() {
        grantsIfIdle = hasAges && canCreate;
        hasEpochs = grantsIfIdle;
        peeks = !hasAges && canCreate;
    }

    /** As {@link #addNewKeys}, for processes with several callers. */
    void addThreads(long seed) {
        threads = seed % 11 == 1 ? 2 : seed % 11 == 7 ? 3 : seed % 11 == 10 ? 4 : seed % 11 == 4 ? 16 : 1;
        localTurns = seed % 13 < 6 ? 8 : 1;
        connections = otherLeases > 20 || seed % 17 > 8 ? 0 : seed % 17 > 4 ? 16 : 8;
    }

    /** As {@link #addNewKeys}, for half of the stores that are like PostgreSQL. */
    void addGroups(long seed) {
        groupsRequests = notifies == Notifies.EVERYBODY && !createsInSteps && seed % 2 == 0;
    }

    /** Refuses the contended key, and half of the others. */
    boolean allowsSession(String key) {
        return !numbersWrites || (!key.equals(World.KEY) && key.hashCode() % 2 == 0);
    }

    /** How long a key stays closed after the last heartbeat. */
    double expiry() {
        return ttl + lockDelay;
    }

    ProviderTraits traits() {
        Set<Capability> capabilities = EnumSet.noneOf(Capability.class);
        if (forgetsKeys) {
            capabilities.add(Capability.FORGETS_KEYS);
        }
        if (notifies != Notifies.NOBODY) {
            capabilities.add(Capability.PUSH_WATCH);
        }
        return ProviderTraits.of(Duration.ofMillis(500), capabilities.toArray(Capability[]::new))
                .withPollInterval(VirtualTime.seconds(pollInterval))
                .withCallsPerRequest(groupsRequests ? 16 : 1);
    }

    @Override
    public String toString() {
        StringJoiner text = new StringJoiner(" ");
        for (Field field : Scenario.class.getDeclaredFields()) {
            try {
                if (!Modifier.isStatic(field.getModifiers())) {
                    text.add(field.getName() + "=" + field.get(this));
                }
            } catch (IllegalAccessException e) {
                throw new LinkageError(field.getName(), e);
            }
        }
        return text.toString();
    }
}
