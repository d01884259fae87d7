package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.leasehold.LeaseClient;
import io.leasehold.ProviderSettings;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DatabaseUriTest {

    private static DriverUrl.UrlVariant variant(String uri) {
        ProviderSettings settings = ProviderSettings.parse(uri);
        return DatabaseUri.variant(settings, settings.others(List.of()));
    }

    @Test
    void theDriverGetsTheLoginAndTheSettingsByItsOwnNames() {
        DriverUrl.UrlVariant postgres =
                variant("postgresql://app:p%40s:s+@a:1,b/my%20shop+?sslmode=require&application_name=jobs");
        assertThat(postgres.url()).isEqualTo("jdbc:postgresql://a:1,b/my+shop%2B");
        assertThat(postgres.properties())
                .isEqualTo(
                        Map.of("user", "app", "password", "p@s:s+", "sslmode", "require", "ApplicationName", "jobs"));

        DriverUrl.UrlVariant mysql = variant("mysql://app@db/shop?ssl-mode=VERIFY_CA");
        assertThat(mysql.url()).isEqualTo("jdbc:mysql://db/shop");
        assertThat(mysql.properties()).isEqualTo(Map.of("user", "app", "sslMode", "VERIFY_CA"));
    }

    @ParameterizedTest
    @CsvSource({
        "postgres:///shop, needs the form postgres://user:secret@host:port/database",
        "postgres://127.0.0.1:1/shop?dbname=other, does not take the setting 'dbname'",
        "postgresql://127.0.0.1:1/shop?tls=on, does not take the setting 'tls'",
        "mysql://127.0.0.1:1/shop?ssl-ca=ca.pem, does not take the setting 'ssl-ca'",
        "mariadb://ann@127.0.0.1:1/shop?user=bob, 'user'' is given twice'"
    })
    void whatTheDriverWouldIgnoreIsRefused(String uri, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> LeaseClient.open(uri))
                .withMessageContaining(message);
    }
}
