package io.leasehold.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.ProviderSettings;
import io.leasehold.etcd.EtcdProviderFactory.Settings;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EtcdSettingsTest {

    private static Settings settings(String uri) {
        return new Settings(ProviderSettings.parse(uri));
    }

    @Test
    void everyHostIsAServerAndThePortMayBeLeftOut() {
        Settings settings = settings("etcd://a:1,b,[::1]:3,[::1]");
        assertThat(settings.targets())
                .containsExactly("ip:///a:1", "ip:///b:2379", "ip:///%5B::1%5D:3", "ip:///%5B::1%5D:2379");
    }

    @Test
    void credentialsGoToTheDriverAndNowhereElse() {
        Settings settings = settings("etcd://us%3Aer:s%40cret@a");
        assertThat(settings.toString()).doesNotContain("cret");
        assertThat(settings.client().toString()).doesNotContain("cret");
        assertThat(settings("etcd://user:s%40cret@a")
                        .client()
                        .login()
                        .orElseThrow()
                        .password())
                .isEqualTo("s@cret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"etcd://user@a", "etcd://user:@a", "etcd://:secret@a"})
    void incompleteCredentialsAreRefusedWithoutShowingThem(String uri) {
        assertThatThrownBy(() -> settings(uri).client())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("the credentials of an etcd URI need the form user:password");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "etcd:|names no server",
                "etcd://a/path|needs the form etcd://host:2379",
                "etcd://a?nmespace=x|no setting 'nmespace'",
                "etcd://a?tls=yes|'tls' is 'yes'",
                "etcd://a?connect-timeout=soon|'connect-timeout' is 'soon'",
            })
    void whatIsMalformedIsNamed(String uri, String message) {
        assertThatThrownBy(() -> settings(uri))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "/", "a/", "/a", "a//b", "a/rec/b", "rec", "a b", "a\tb", "ä"})
    void aNamespaceThatCouldMeetAnotherIsRefused(String name) {
        assertThatThrownBy(() -> new Namespace(name))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("namespace is '" + name + "'");
    }

    @Test
    void aNamespaceHasAtMost128Characters() {
        assertThat(new Namespace("n".repeat(128)).name()).hasSize(128);
        assertThatThrownBy(() -> new Namespace("n".repeat(129)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("128");
    }
}
