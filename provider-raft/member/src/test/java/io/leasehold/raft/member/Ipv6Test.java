package io.leasehold.raft.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.leasehold.raft.RaftMember;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class Ipv6Test {

    @Test
    void membersElectALeaderAndServeAClient(@TempDir Path directory) throws Exception {
        assumeTrue(NetworkInterface.getByInetAddress(InetAddress.getByName("::1")) != null, "this host has no IPv6");
        List<RaftMember> members = Ports.members(2).stream()
                .map(member -> new RaftMember(member.id(), "[::1]", member.port()))
                .toList();
        try (LocalGroup group = new LocalGroup(directory, members, Map.of())) {
            group.startReady(1, 2);
            assertThat(group.grant("orders").generation()).isPositive();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"::1", "2001:db8::7", "2001:db8:0:0:0:0:0:7", "::ffff:192.0.2.7"})
    void anAddressGetsItsBrackets(String address) {
        assertThat(new RaftMember("n1", address, 9701)).isEqualTo(RaftMember.parse("n1=[" + address + "]:9701"));
    }
}
