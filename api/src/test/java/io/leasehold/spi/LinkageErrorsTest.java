package io.leasehold.spi;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The jars are empty shells. tests/consumers has clashes of real ones. */
class LinkageErrorsTest {

    private final ClassLoader usual = Thread.currentThread().getContextClassLoader();
    private final List<URL> jars = new ArrayList<>();

    @TempDir
    Path directory;

    @AfterEach
    void putBackContextClassLoader() {
        Thread.currentThread().setContextClassLoader(usual);
    }

    static Stream<Throwable> failures() {
        LinkageError clash = new NoSuchMethodError("com.example.Driver.connect()");
        RuntimeException ofSeveralServers = new IllegalStateException("no server answers");
        ofSeveralServers.addSuppressed(new IOException("refused"));
        ofSeveralServers.addSuppressed(clash);
        return Stream.of(
                clash,
                new CompletionException(clash),
                new LeaseUnavailableException("cannot connect", new CompletionException(new IOException(clash))),
                new LeaseUnavailableException("cannot connect", ofSeveralServers));
    }

    @ParameterizedTest
    @MethodSource("failures")
    void aClientDoesNotOpenWithAnErrorThatSaysTryAgain(Throwable failure) {
        assertThatIllegalArgumentException()
                .isThrownBy(() ->
                        LeaseClient.builder().provider(context -> fail(failure)).open())
                .withMessageContainingAll("NoSuchMethodError: com.example.Driver.connect()", "Remedy: ")
                .withCauseInstanceOf(NoSuchMethodError.class);
    }

    private static WriteLeaseProvider fail(Throwable failure) {
        if (failure instanceof Error error) {
            throw error;
        }
        throw (RuntimeException) failure;
    }

    private Throwable opening(Throwable failure) throws IOException {
        try (URLClassLoader application = new URLClassLoader(jars.toArray(URL[]::new), null)) {
            Thread.currentThread().setContextClassLoader(application);
            return catchThrowable(() -> LinkageErrors.whileOpening(() -> fail(failure)));
        }
    }

    private void jar(String name, String text, String... files) throws IOException {
        Path jar = directory.resolve(name);
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(jar))) {
            for (String file : files) {
                zip.putNextEntry(new ZipEntry(file));
                zip.write(text.getBytes(UTF_8));
            }
        }
        jars.add(jar.toUri().toURL());
    }

    private void netty(String artifact, String version) throws IOException {
        jar(
                artifact + "-" + version + ".jar",
                artifact + ".version=" + version,
                "META-INF/io.netty.versions.properties",
                "io/netty/util/Version.class");
    }

    private static <T extends Throwable> T thrownBy(String type, T error) {
        error.setStackTrace(new StackTraceElement[] {new StackTraceElement(type, "run", null, 1)});
        return error;
    }

    @Test
    void lettuce7OnNetty41IsNamedWithBothVersions() throws IOException {
        jar("lettuce-core-7.7.0.RELEASE.jar", "", "io/lettuce/core/RedisClient.class");
        netty("netty-common", "4.1.130.Final");

        assertThat(opening(thrownBy(
                        "io.lettuce.core.RedisClient", new NoClassDefFoundError("io/netty/channel/IoHandlerFactory"))))
                .hasMessageContainingAll("Found: Lettuce 7.7.0.RELEASE, Netty 4.1.130.Final.", "lettuce-core 6.9");
    }

    @Test
    void mixedJarsOfNettyAreListed() throws IOException {
        netty("netty-common", "4.1.130.Final");
        netty("netty-handler", "4.2.18.Final");

        assertThat(opening(new NoSuchMethodError("io.netty.util.Absent.method()")))
                .hasMessageContainingAll(
                        "Netty 4.1.130.Final (netty-common) and Netty 4.2.18.Final (netty-handler)",
                        "import io.netty:netty-bom, so that");
    }

    @Test
    void aLibraryThatIsMissingIsNamedWithItsArtifact() throws IOException {
        assertThat(opening(new NoClassDefFoundError("io/lettuce/core/RedisURI")))
                .hasMessageContainingAll("no Lettuce", "add io.lettuce:lettuce-core");
    }

    @Test
    void inAShadedJarTheVersionComesFromMavensNotes() throws IOException {
        jar(
                "application-1.0.jar",
                "version=2.9.10",
                "com/fasterxml/jackson/core/JsonFactory.class",
                "META-INF/maven/com.fasterxml.jackson.core/jackson-core/pom.properties");

        assertThat(opening(new NoSuchMethodError("com.fasterxml.jackson.core.JsonFactory.builder()")))
                .hasMessageContainingAll("Jackson 2.9.10", "import com.fasterxml.jackson:jackson-bom");
    }

    @Test
    void anOutageStaysOneAndMentionsNettyOnlyIfItIsMixed() throws IOException {
        LeaseUnavailableException outage = new LeaseUnavailableException(
                "cannot connect", thrownBy("io.lettuce.core.RedisClient", new IOException("closed")));
        netty("netty-common", "4.1.130.Final");
        netty("netty-buffer", "4.1.125.Final");
        assertThat(opening(outage)).isSameAs(outage);

        netty("netty-handler", "4.2.18.Final");
        assertThat(opening(outage))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContainingAll("cannot connect; if the server is up", "netty-bom");
    }

    @Test
    void anErrorIsExplainedOnce() throws IOException {
        Throwable explained = opening(new NoSuchFieldError("ABSENT"));

        assertThatThrownBy(() -> LinkageErrors.throwIfCauseOf(new LeaseUnavailableException("wrapped", explained)))
                .isSameAs(explained);
    }

    @Test
    void causesThatFormACircleEndTheSearch() {
        IOException first = new IOException();
        first.initCause(new IOException(first));

        assertThat(LinkageErrors.isCauseOf(first)).isFalse();
    }
}
