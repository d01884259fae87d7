package io.leasehold.cli.exec;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Base64;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JobEnvironmentTest {

    @Test
    void ofTheJobsJavaOptionsOnlyThoseForConnectionsCountForUs() {
        JobEnvironment job = new JobEnvironment(Map.of(
                "JAVA_TOOL_OPTIONS",
                "-Xmx1m -Dfile.encoding=UTF-16 -Djavax.net.ssl.trustStore=\"/my stores/a\" -Dhttps.proxyHost=first",
                "_JAVA_OPTIONS",
                "-Dhttps.proxyHost=last -Djava.security.manager=allow"));

        assertThat(job.connectionProperties())
                .isEqualTo(Map.of("javax.net.ssl.trustStore", "/my stores/a", "https.proxyHost", "last"));
    }

    @Test
    void aDroppedVariableThatIsNoTextIsNamedAndNotGarbled() {
        String saved = Base64.getEncoder().encodeToString("a.b=\u0081\0c.d=x=y\0".getBytes(ISO_8859_1));
        Map<String, String> ofJvm = Map.of("LEASEHOLD_ENVIRON", "1", "LEASEHOLD_ENVIRON_1", saved);
        JobEnvironment job = new JobEnvironment(ofJvm);
        ProcessBuilder process = new ProcessBuilder("true");

        job.restore(process);

        assertThat(job.lost(ofJvm)).containsExactly("a.b");
        assertThat(Map.copyOf(process.environment())).isEqualTo(Map.of("c.d", "x=y"));
    }
}
