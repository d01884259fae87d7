package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderSettings;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DriverUrlTest {

    @TempDir
    private Path directory;

    @Test
    void anH2UrlKeepsItsPassword() throws Exception {
        for (String password : List.of("p@ss", "50%", "what?", "a%41")) {
            String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";USER=sa;PASSWORD=" + password;
            try (Connection application = DriverManager.getConnection(url);
                    LeaseClient leases = LeaseClient.open(url + (password.endsWith("?") ? "" : "?table=order"))) {
                assertThat(leases.tryAcquire("orders")).isPresent();
                assertThat(application
                                .getMetaData()
                                .getTables(null, "PUBLIC", null, null)
                                .next())
                        .isTrue();
            }
        }
    }

    @Test
    void anEscapeInThePathOfH2NamesTheSameFileAsEver() {
        LeaseClient.open("jdbc:h2:" + directory + "/my%20leases?user=sa&password=p%40ss")
                .close();
        assertThat(directory.resolve("my leases.mv.db")).exists();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "jdbc:nosuch://127.0.0.1/db?password=s3cret",
                "jdbc:nosuch:thin:app/s3cret@127.0.0.1:1:db",
                "jdbc:postgresql://app:s3cret@127.0.0.1:1/db",
                "jdbc:postgresql://127.0.0.1:1/db?password=s3cret%zz",
                "jdbc:postgresql://127.0.0.1:port/db?password=s3cret",
                "jdbc:mariadb://127.0.0.1:1/db?user=a@b&password=x@s3cret",
                "jdbc:mariadb:127.0.0.1?password=s3cret",
                "jdbc:mysql://app:s3cret@127.0.0.1:1/db",
                "jdbc:mysql://(host=127.0.0.1,port=1,password=s3cret)/db",
                "jdbc:h2:relative;PASSWORD=x@s3cret"
            })
    void noErrorShowsThePassword(String url) {
        assertThat(ProviderSettings.parse(url).toString()).startsWith("jdbc:").doesNotContain("s3cret");
        assertThatThrownBy(() -> LeaseClient.open(url))
                .isInstanceOfAny(LeaseUnavailableException.class, IllegalArgumentException.class)
                .satisfies(error -> assertThat(Stream.iterate(error, Objects::nonNull, Throwable::getCause))
                        .noneMatch(cause -> cause.toString().contains("s3cret")));
    }

    @Test
    void aMissingDriverIsNoOutage() {
        assertThatThrownBy(() -> LeaseClient.open("jdbc:nosuch://127.0.0.1/db"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("No suitable driver", "META-INF/services");
    }

    @Test
    void aLinkageErrorOfTheDriverIsNoOutage() {
        LinkageError clash = new NoSuchMethodError("com.example.Driver.connect()");
        DataSource broken = (DataSource) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {DataSource.class}, (proxy, method, arguments) -> {
                    throw clash;
                });

        assertThatThrownBy(() -> JdbcLeases.using(broken).open())
                .isInstanceOf(IllegalArgumentException.class)
                .hasCause(clash);
    }

    @Test
    void aSettingOfTheProviderIsGivenOnce() {
        assertThatThrownBy(() -> LeaseClient.open("jdbc:h2:mem:twice?table=a&table=b"))
                .hasMessage("setting 'table' is given twice");
    }
}
