package io.leasehold.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The command's JVM soon sees the new address of a server. */
@Tag("integration")
class DnsCacheTest {

    /** Looks two names up before and after a change of the hosts file, in a JVM that the command has set up. */
    public static void main(String[] args) throws Exception {
        Main.shortenDnsCache();
        Path hosts = Files.writeString(Path.of(System.getProperty("jdk.net.hosts.file")), "127.0.0.2 moved\n");
        List<String> unused = List.of(addressOf("moved"), addressOf("back"));
        Files.writeString(hosts, "127.0.0.3 moved back\n");
        Thread.sleep(2_100);
        System.out.print(addressOf("moved") + " " + addressOf("back"));
    }

    private static String addressOf(String name) {
        try {
            return InetAddress.getByName(name).getHostAddress();
        } catch (UnknownHostException e) {
            return "unknown";
        }
    }

    @ParameterizedTest
    @CsvSource({
        "-Dnothing, 127.0.0.3 127.0.0.3",
        "-Dsun.net.inetaddr.ttl=600 -Dsun.net.inetaddr.negative.ttl=600, 127.0.0.2 unknown"
    })
    void unlessTheUserHasChosenItsTime(String options, String seen, @TempDir Path directory) throws Exception {
        List<String> command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
        command.addAll(List.of(options.split(" ", -1)));
        command.addAll(List.of("-Djdk.net.hosts.file=" + directory.resolve("hosts")));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), DnsCacheTest.class.getName()));
        assertThat(new ProcessBuilder(command).start().getInputStream()).hasContent(seen);
    }
}
