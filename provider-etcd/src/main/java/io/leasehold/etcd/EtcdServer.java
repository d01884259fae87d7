package io.leasehold.etcd;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.cluster.Member;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.etcd.EtcdConnection.Sent;
import io.leasehold.internal.text.SharedPhrases;
import io.leasehold.spi.Deadline;
import java.lang.module.ModuleDescriptor.Version;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out what the live servers give before a client uses them (rule 14.2): whether they commit, how many operations they take in one
 * Txn, how many members vote, which faults their versions have, and whether their history is ever compacted.
 */
final class EtcdServer {

    private static final Logger LOG = LoggerFactory.getLogger(EtcdProviderFactory.class);

    /** How many operations a Txn of etcd may have by default. */
    private static final int LARGEST_BATCH = 128;

    private static final int MEMBERS_TO_LOSE_ONE = 3;

    /** What a member gets in any case to tell its version. */
    private static final Duration LEAST_FOR_VERSIONS = Duration.ofSeconds(2);

    /** The flags only decide about a warning, so the opening does not wait long for them. */
    private static final Duration MAX_WAIT_FOR_FLAGS = Duration.ofSeconds(2);

    private final EtcdConnection connection;
    private final ByteSequence probe;
    private final Duration timeout;

    /** What limits the use of the servers. */
    record Findings(long cluster, int batchSize, Map<Capability, String> missing, Faults faults, Quota quota) {}

    /** No record is ever stored under the empty key, so the questions are about it. */
    EtcdServer(EtcdConnection connection, Namespace namespace, Duration timeout) {
        this.connection = connection;
        this.probe = namespace.path("");
        this.timeout = timeout;
    }

    /**
     * Asks these servers, or those that they advertise if none is given.
     *
     * @throws LeaseUnavailableException if no Txn is committed in time
     */
    Findings inspect(List<String> targets, Optional<SSLContext> tls) {
        try {
            return found(targets, tls);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LeaseUnavailableException("opening the provider for etcd was interrupted", e);
        }
    }

    private Findings found(List<String> given, Optional<SSLContext> tls) throws InterruptedException {
        Deadline opening = Members.after(timeout);
        int batchSize = LARGEST_BATCH;
        Optional<Long> cluster = commit(batchSize);
        while (cluster.isEmpty()) {
            batchSize /= 2;
            cluster = commit(batchSize);
        }
        Faults faults = new Faults();
        List<Member> members = members(faults);
        List<String> targets = given.isEmpty() ? advertised(members) : given;
        List<String> answering = versions(targets, timeout.minus(opening.left()), faults);
        int voters =
                (int) members.stream().filter(member -> !member.isLearner()).count();
        Map<Capability, String> missing = faults.missing(voters);
        if (voters > 0 && voters < MEMBERS_TO_LOSE_ONE) {
            missing.put(
                    Capability.SURVIVES_FAILOVER,
                    "etcd " + (voters == 1 ? SharedPhrases.SINGLE_VOTER : "has " + voters + " voting members;")
                            + " it takes " + MEMBERS_TO_LOSE_ONE + " to go on without one");
        }
        Quota quota = new Quota(connection, probe, targets, tls);
        history(quota, answering, faults);
        return new Findings(cluster.get(), batchSize, missing, faults, quota);
    }

    /** Returns the id of the cluster; empty if it takes fewer operations in one Txn. */
    private Optional<Long> commit(int size) throws InterruptedException {
        Op get = Op.get(probe, GetOption.builder().withCountOnly(true).build());
        Op[] parts = Collections.nCopies(size, get).toArray(Op[]::new);
        try {
            return Optional.of(connection
                    .read(client -> client.txn().Then(parts).commit(), timeout)
                    .getHeader()
                    .getClusterId());
        } catch (ExecutionException | TimeoutException e) {
            if (size > 1 && EtcdErrors.isTooManyOperations(e)) {
                return Optional.empty();
            }
            throw new LeaseUnavailableException(
                    "etcd committed nothing within " + Durations.rounded(timeout) + ": " + EtcdErrors.describe(e), e);
        }
    }

    private List<Member> members(Faults faults) throws InterruptedException {
        try {
            return connection.read(client -> client.members(), timeout).getMembers();
        } catch (ExecutionException | TimeoutException e) {
            faults.unknown("the number of members", EtcdErrors.describe(e));
            return List.of();
        }
    }

    private static List<String> advertised(List<Member> members) {
        return members.stream()
                .flatMap(member -> member.getClientURIs().stream().limit(1))
                .map(uri -> EtcdProviderFactory.Settings.target(uri.getAuthority()))
                .toList();
    }

    /**
     * Returns the members that have answered. One that hangs must not hold up the opening. The others have shown how long a new connection and an
     * answer take.
     */
    private List<String> versions(List<String> targets, Duration takenSoFar, Faults faults)
            throws InterruptedException {
        Deadline deadline =
                Members.after(Durations.min(timeout, Durations.max(LEAST_FOR_VERSIONS, takenSoFar.multipliedBy(2))));
        List<Sent<StatusResponse>> answers = targets.stream()
                .map(target -> connection.sendToMember(client -> client.status(target)))
                .toList();
        List<String> answering = new ArrayList<>();
        try {
            for (int i = 0; i < targets.size(); i++) {
                try {
                    faults.found(answers.get(i).answer(deadline).getVersion());
                    answering.add(targets.get(i));
                } catch (ExecutionException | TimeoutException e) {
                    LOG.debug("{} does not tell its version", targets.get(i), e);
                }
            }
            return answering;
        } finally {
            answers.forEach(Sent::cancel);
        }
    }

    private void history(Quota quota, List<String> answering, Faults faults) throws InterruptedException {
        try {
            if (quota.isHistoryWhole(timeout) && !haveCompactionFlag(quota, answering)) {
                faults.warnings.add(
                        "etcd has not compacted its history yet. By default it never does, and refuses all leases once its quota is reached."
                                + " Set --auto-compaction-retention=1h, unless etcd's environment or configuration file does that");
            }
        } catch (ExecutionException | TimeoutException e) {
            if (EtcdErrors.isForbidden(e)) {
                throw EtcdErrors.ofRead("reading the namespace in etcd", e);
            }
            faults.unknown("whether the history is compacted", EtcdErrors.describe(e));
        }
    }

    private boolean haveCompactionFlag(Quota quota, List<String> members) {
        Duration each = Durations.min(timeout, MAX_WAIT_FOR_FLAGS);
        return !members.isEmpty() && members.stream().allMatch(member -> quota.hasCompactionFlag(member, each));
    }

    /**
     * The faults of the servers' versions that matter to leases, from etcd's change logs. Those of etcd leases and of stale reads are only
     * logged at DEBUG, because nothing here rests on either.
     */
    static final class Faults {

        private static final int ANY = Integer.MAX_VALUE;

        private static final List<Fault> KNOWN = List.of(
                new Fault(
                        "after a crash members may hold different data (etcd #13766)",
                        List.of("3.5.0", "3.5.3"),
                        ANY,
                        Set.of(
                                Capability.SURVIVES_RESTART,
                                Capability.SURVIVES_POWER_LOSS,
                                Capability.SURVIVES_FAILOVER)),
                new Fault(
                        "a single member may lose acknowledged writes in a crash (etcd #14370)",
                        List.of("0", "3.4.21", "3.5.0", "3.5.5"),
                        1,
                        Set.of(Capability.SURVIVES_RESTART, Capability.SURVIVES_POWER_LOSS)),
                new Fault(
                        "a paused leader may revoke etcd leases (etcd #15247); none is used here",
                        List.of("0", "3.4.31", "3.5.0", "3.5.13"),
                        ANY,
                        Set.of()),
                new Fault(
                        "revisions may go back after a restart (etcd #17780); a watch may then miss a change",
                        List.of("0", "3.4.32", "3.5.0", "3.5.14"),
                        ANY,
                        Set.of()),
                new Fault(
                        "a keep-alive of a revoked etcd lease may succeed (etcd #20615); none is used here",
                        List.of("0", "3.4.38", "3.5.0", "3.5.23", "3.6.0", "3.6.5"),
                        ANY,
                        Set.of()));

        private final Set<Version> versions = new TreeSet<>();
        private final List<String> warnings = new ArrayList<>();

        /**
         * A fault of some versions.
         *
         * @param versions the first one that has it, the first one without it, the next one that has it, and so on
         * @param mostVoters the largest cluster that has it
         * @param breaks what such a cluster does not keep
         */
        private record Fault(String what, List<String> versions, int mostVoters, Set<Capability> breaks) {

            boolean isIn(Version version) {
                long changes = versions.stream()
                        .filter(change -> Version.parse(change).compareTo(version) <= 0)
                        .count();
                return changes % 2 == 1;
            }

            String in(Version version) {
                return "etcd " + version + ": " + what;
            }
        }

        /** A member has this version. A release candidate has the faults of its release. */
        void found(String version) {
            try {
                versions.add(Version.parse(version.replaceFirst("-.*", "")));
            } catch (IllegalArgumentException e) {
                unknown("the version of a member", "'" + version + "' is no version of etcd");
            }
        }

        void unknown(String what, String why) {
            warnings.add(what + " cannot be told: " + why);
        }

        /** What the versions found break, each with the reason. */
        Map<Capability, String> missing(int voters) {
            Map<Capability, String> missing = new EnumMap<>(Capability.class);
            versions.forEach(version -> KNOWN.stream()
                    .filter(fault -> fault.isIn(version) && voters <= fault.mostVoters())
                    .forEach(fault -> fault.breaks().forEach(lost -> missing.putIfAbsent(lost, fault.in(version)))));
            return missing;
        }

        /** What is not known, and what is set up badly. */
        List<String> warnings() {
            List<String> all = new ArrayList<>(warnings);
            if (versions.isEmpty()) {
                all.add("no member tells its version; faults of old versions cannot be told");
            }
            return all;
        }

        /** Faults that break nothing, in one line; empty if there are none. */
        Optional<String> harmless() {
            String all = versions.stream()
                    .flatMap(version -> KNOWN.stream()
                            .filter(fault -> fault.breaks().isEmpty() && fault.isIn(version))
                            .map(fault -> fault.in(version)))
                    .collect(Collectors.joining("; "));
            return Optional.of(all).filter(text -> !text.isEmpty());
        }
    }
}
