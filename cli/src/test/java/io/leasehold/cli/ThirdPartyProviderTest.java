package io.leasehold.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Capability;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.servers.ThirdPartyLocks;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProviderFactory;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The command on providers that offer less than the bundled ones. */
@Tag("integration")
class ThirdPartyProviderTest {

    private final ClassLoader before = Thread.currentThread().getContextClassLoader();

    /** Keeps records, but has no {@code admin()}. */
    public static final class WithoutAdmin implements WriteLeaseProviderFactory {
        @Override
        public String scheme() {
            return "no-admin";
        }

        @Override
        public String description() {
            return "Cannot list its keys.";
        }

        @Override
        public List<Setting<?>> settings() {
            return List.of();
        }

        @Override
        public Set<Capability> capabilities() {
            return Set.of();
        }

        @Override
        public WriteLeaseProvider create(ProviderSettings settings, ProviderContext context) {
            WriteLeaseProvider local =
                    WriteLeaseProviderFactory.open(ProviderSettings.parse("local:no-admin"), context);
            return (WriteLeaseProvider) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {WriteLeaseProvider.class},
                    (proxy, method, arguments) ->
                            method.getName().equals("admin") ? Optional.empty() : method.invoke(local, arguments));
        }
    }

    @BeforeEach
    void addTheProviders(@TempDir Path one, @TempDir Path other) throws IOException {
        URL[] jars = {
            ThirdPartyLocks.register(ThirdPartyLocks.class, one).toUri().toURL(),
            ThirdPartyLocks.register(WithoutAdmin.class, other).toUri().toURL()
        };
        Thread.currentThread().setContextClassLoader(new URLClassLoader(jars, before));
    }

    @AfterEach
    void removeThem() {
        Thread.currentThread().setContextClassLoader(before);
    }

    /** Each measures for ten seconds, so both run at once. */
    @Test
    void theDoctorMeasuresAndSaysWhatIsNotOffered() throws Exception {
        FutureTask<Invocation> withoutAdmin = new FutureTask<>(() -> doctor("no-admin:"));
        new Thread(withoutAdmin).start(); // inherits the class loader with the providers

        assertHealthyWithout("terms", doctor("locks:"));
        assertHealthyWithout("list", withoutAdmin.get());
    }

    private static Invocation doctor(String uri) {
        return Invocation.of("doctor", "--ttl", "1m", uri);
    }

    private static void assertHealthyWithout(String first, Invocation doctor) {
        assertThat(doctor.out()).containsPattern("not offered:? +" + first).contains("Nothing to change");
        assertThat(doctor.exitCode()).isZero();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            list --provider no-admin:                      | cannot list its keys
            list --provider locks:                         | does not offer listing
            top --provider locks:                          | does not offer listing
            inspect --provider locks: k                    | does not offer reading
            watch --provider locks: k                      | does not offer watching
            """)
    void aRefusalIsOnePlainLine(String command, String words) {
        Invocation refused = Invocation.of(command.split(" "));

        assertThat(refused.err()).hasLineCount(1).contains(words).doesNotContain("Exception");
        assertThat(refused.exitCode()).isEqualTo(64);
    }
}
