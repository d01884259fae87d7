package io.leasehold.raft.member.internal.base;

import io.leasehold.Tls;
import io.leasehold.raft.Access;
import io.leasehold.raft.RaftGroup;
import io.leasehold.raft.RaftMember;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.X509KeyManager;

/**
 * Carries the settings of a member to its parts. {@code RaftNodeConfig} describes, parses and checks them.
 *
 * @param peers all configured members, including this one
 * @param initialMembers the members that bootstrap the group; empty for a member that joins one
 * @param listenAddress resolves the host name on each call
 * @param secrets the file with the secret of each role
 * @param maxPause the setting {@code longest-pause}
 */
public record MemberSettings(
        RaftMember self,
        List<RaftMember> peers,
        List<RaftMember> initialMembers,
        String group,
        Path directory,
        Supplier<InetSocketAddress> listenAddress,
        Optional<Tls> tls,
        Optional<Path> secrets,
        Duration electionTimeout,
        Duration maxPause,
        int snapshotEvery,
        Duration snapshotInterval,
        int retainedEntries) {

    /** A leader steps down if it was paused, or has not heard from a majority, for this many election timeouts. */
    public static final int STEP_DOWN_AFTER = 4;

    /** When the certificate expires that this member shows to new connections. */
    public Optional<Instant> certificateExpiry() {
        return tls.flatMap(Tls::keyManager)
                .map(X509KeyManager.class::cast)
                .flatMap(keys -> Stream.of("EC", "RSA", "EdDSA")
                        .map(type -> keys.getServerAliases(type, null))
                        .filter(Objects::nonNull)
                        .flatMap(Arrays::stream)
                        .findFirst()
                        .map(keys::getCertificateChain))
                .map(chain -> chain[0].getNotAfter().toInstant());
    }

    /** Opens connections to other members. */
    public RaftGroup.Channels channels() {
        return Access.channels(
                tls,
                () -> secrets.map(file -> Role.read(file).getOrDefault("member", ""))
                        .orElse(""),
                electionTimeout.multipliedBy(2));
    }
}
