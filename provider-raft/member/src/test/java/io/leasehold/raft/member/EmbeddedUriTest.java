package io.leasehold.raft.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.raft.RaftMember;
import java.io.File;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that lives in the application, and ends with its client. */
class EmbeddedUriTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    private String uri(RaftMember self, List<RaftMember> peers) {
        String all = peers.stream().map(RaftMember::toString).collect(Collectors.joining(","));
        return "raft-member:?id=" + self.id() + "&directory="
                + encoded(directory.resolve(self.id()).toString()) + "&peers=" + encoded(all);
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    @Test
    void aNodeStartsWithItsClientAndEndsWithIt() throws Exception {
        List<RaftMember> members = Ports.members(1);
        List<Long> generations = new ArrayList<>();
        while (generations.size() < 3) {
            try (LeaseClient client = LeaseClient.open(uri(members.get(0), members));
                    Lease lease = client.acquire("embedded", PATIENCE)) {
                generations.add(lease.token().generation());
            }
        }
        requireConsecutive(generations);
    }

    private static void requireConsecutive(List<Long> generations) {
        long first = generations.get(0);
        assertThat(generations).containsExactly(first, first + 1, first + 2);
    }

    /** As on a thread of the common pool in an executable jar. */
    @Test
    void aNodeStartsWhereTheContextClassLoaderDoesNotSeeIt() throws Exception {
        List<RaftMember> members = Ports.members(1);
        Thread thread = Thread.currentThread();
        ClassLoader usual = thread.getContextClassLoader();
        List<URL> jars = new ArrayList<>();
        for (String jar : System.getProperty("java.class.path").split(File.pathSeparator)) {
            jars.add(Path.of(jar).toUri().toURL());
        }
        // Never closed: threads of the Raft library load classes while they end.
        ClassLoader application = new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
        try {
            Method open = application.loadClass(LeaseClient.class.getName()).getMethod("open", String.class);
            thread.setContextClassLoader(ClassLoader.getPlatformClassLoader());
            ((AutoCloseable) open.invoke(null, uri(members.get(0), members))).close();
        } finally {
            thread.setContextClassLoader(usual);
        }
    }

    @Test
    void threeApplicationsAreAGroupWithNoOtherServer() throws Exception {
        List<RaftMember> members = Ports.members(3);
        try (LeaseClient first = LeaseClient.open(uri(members.get(0), members));
                LeaseClient second = LeaseClient.open(uri(members.get(1), members));
                LeaseClient third = LeaseClient.open(uri(members.get(2), members))) {
            List<Long> generations = new ArrayList<>();
            for (LeaseClient client : List.of(first, second, third)) {
                try (Lease lease = client.acquire("shared", PATIENCE)) {
                    generations.add(lease.token().generation());
                }
            }
            requireConsecutive(generations);
        }
    }

    @Test
    void whatIsMissingUnknownOrInUseIsNamed() throws Exception {
        List<RaftMember> members = Ports.members(1);
        assertThatThrownBy(() -> LeaseClient.open("raft-member:?id=n1"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("setting 'peers' is missing");
        assertThatThrownBy(() -> LeaseClient.open(uri(members.get(0), members) + "&color=blue"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("color");
        assertThatThrownBy(() -> LeaseClient.open("raft-member://host:1"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("raft-member:?id=");
        try (LeaseClient client = LeaseClient.open(uri(members.get(0), members))) {
            assertThatThrownBy(() -> LeaseClient.open(uri(members.get(0), members)))
                    .hasMessageContaining(
                            "in use by process " + ProcessHandle.current().pid());
            try (Lease lease = client.acquire("embedded", PATIENCE)) {
                assertThat(lease.isHeld()).isTrue();
            }
        }
    }
}
