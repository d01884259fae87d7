package io.leasehold.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;

class OwnClientsTest {

    /** Curator asks for a client at any moment of its own end, and may forget the one that it got. */
    @Test
    void noClientOutlivesTheProvider() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String server = "127.0.0.1:" + silent.getLocalPort();
            OwnClients clients = new OwnClients();
            ZooKeeper forgotten = clients.newZooKeeper(server, 500, event -> {}, false);

            ZooKeeper last = clients.newZooKeeper(server, 500, event -> {}, false);

            clients.close();

            assertThat(List.of(forgotten, last))
                    .noneMatch(client -> client.getState().isAlive());
            assertThatThrownBy(() -> clients.newZooKeeper(server, 500, event -> {}, false))
                    .hasMessageContaining("closed");
        }
    }
}
