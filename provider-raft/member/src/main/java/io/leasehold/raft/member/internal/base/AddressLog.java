package io.leasehold.raft.member.internal.base;

import io.leasehold.raft.RaftMember;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs where a starting member listens, and warns of addresses that can keep its group from electing a leader. */
public final class AddressLog {

    /** {@code leasehold raft start} turns this logger on by its name. */
    private static final Logger LOG = LoggerFactory.getLogger(AddressLog.class);

    private AddressLog() {}

    /**
     * Writes the lines. Blocks while it resolves host names.
     *
     * @param stored the members that the directory names; empty if this member has not joined yet
     */
    public static void write(MemberSettings settings, List<RaftMember> stored) {
        String id = settings.self().id();
        InetSocketAddress address = settings.listenAddress().get();
        LOG.info("member {} listens on {}", id, NetUtil.toSocketAddressString(address));
        if (isLoopback(address)) {
            List<RaftMember> elsewhere = settings.peers().stream()
                    .filter(peer ->
                            !peer.id().equals(id) && !isLoopback(new InetSocketAddress(peer.host(), peer.port())))
                    .toList();
            if (!elsewhere.isEmpty()) {
                LOG.warn(
                        "member {} listens only on the loopback address {}, which {} cannot reach from other hosts."
                                + " Set 'listen' to an address that they can reach, such as 0.0.0.0:{}",
                        id,
                        NetUtil.toSocketAddressString(address),
                        elsewhere,
                        address.getPort());
            }
        }
        if (!stored.isEmpty() && !Set.copyOf(stored).equals(Set.copyOf(settings.peers()))) {
            LOG.warn(
                    "setting 'peers' of member {} is {}, but the stored group is {}, and the member uses that."
                            + " Editing 'peers' adds no member and changes no address: use 'leasehold raft add' and"
                            + " 'leasehold raft remove', and then update 'peers'. New members that start without"
                            + " --join can bootstrap a second group, which repeats tokens",
                    id,
                    settings.peers(),
                    stored);
        }
    }

    private static boolean isLoopback(InetSocketAddress address) {
        return !address.isUnresolved() && address.getAddress().isLoopbackAddress();
    }
}
