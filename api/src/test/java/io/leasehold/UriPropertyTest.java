package io.leasehold;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.leasehold.ProviderSettings.Setting;
import java.net.URLEncoder;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class UriPropertyTest {

    private static final List<String> PADDINGS = List.of("", " ", "\t", "\r", "\n", "\r\n", "\uFEFF", "\u00A0");
    private static final List<String> PIECES =
            List.of("a", "1", " ", "/", "?", "&", "=", "%", "@", ":", "+", "#", ";", "'", "\"", "\r", "ü", "😀");

    private static String text(Random random) {
        return Stream.generate(() -> Seeds.oneOf(random, PIECES))
                .limit(random.nextInt(5))
                .collect(Collectors.joining());
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, UTF_8).replace("+", "%20");
    }

    private static String saved(Random random, String uri) {
        String quote = Seeds.oneOf(random, List.of("", "", "\"", "'"));
        return Seeds.padded(random, PADDINGS, quote + uri + quote);
    }

    @ParameterizedTest
    @MethodSource("io.leasehold.Seeds#fixedAndNew")
    void whatSurroundsAUriChangesNoPartOfIt(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < 1_000; round++) {
            String password = text(random);
            String path = text(random);
            String value = random.nextBoolean() ? "" : text(random);
            String query = value.isEmpty() ? "" : "?name=" + encoded(value);
            String uri = "x://u:" + encoded(password) + "@h:1/" + encoded(path) + query;
            String url = "jdbc:x://h/" + encoded(path) + query;

            ProviderSettings read = ProviderSettings.parse(saved(random, uri));

            assertThat(List.of(read.userInfo().orElseThrow(), read.path(), read.get(Setting.text("name", "", ""))))
                    .as("seed %d: %s", seed, uri)
                    .containsExactly("u:" + password, "/" + path, value);
            assertThat(ProviderSettings.parse(saved(random, url)).jdbcUrl())
                    .as("seed %d", seed)
                    .contains(url);
        }
    }

    @ParameterizedTest
    @MethodSource("io.leasehold.Seeds#fixedAndNew")
    void aPasswordThatWasNotEncodedIsNeverShown(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < 1_000; round++) {
            String password = text(random) + "hunter2" + text(random);
            for (String uri : List.of(
                    "redis://u:" + password + "@h:1/0",
                    "jdbc:mysql://u:p" + password
                            + "@h:1/db", // with a digit first, it could be a valid URL of the host u
                    "jdbc:postgresql://h/db?user=u&password=" + password,
                    "jdbc:postgresql://h/db&password=" + password,
                    "jdbc:h2:mem:db;PASSWORD=" + password)) {
                assertThat(Secrets.maskValue(uri) + shown(uri))
                        .as("seed %d: %s", seed, uri)
                        .doesNotContain("hunter2");
            }
        }
    }

    private static String shown(String uri) {
        try {
            return ProviderSettings.parse(uri).toString();
        } catch (IllegalArgumentException e) {
            return e + " " + e.getCause();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            not 'jdbc:x://h:1/db?user=u&password=p@ss'; see | not 'jdbc:x://h:1/db?user=u&password=***'; see
            file redis:/:pw@h is missing                    | file redis:/***@h is missing
            not x://u:mysecret=pw@h                         | not x://u:***
            'user:ann@shop' is held with token 1-3          | 'user:ann@shop' is held with token 1-3
            raft://h:1?secret-file=/etc/secret              | raft://h:1?secret-file=/etc/secret
            """)
    void aMessageKeepsAllButItsSecrets(String message, String masked) {
        assertThat(Secrets.maskMessage(message)).isEqualTo(masked);
    }

    @ParameterizedTest
    @ValueSource(strings = {"file:///dir\r?a=b", "file:///dir\n/leases", "file:///dir ?a=b"})
    void whatWasAppendedBehindASpaceOrALineEndIsRefused(String uri) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ProviderSettings.parse(uri))
                .withMessageMatching("a provider URI has a (line end within it|space before its '\\?').*");
    }
}
