package io.leasehold.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Slips on the command line. Nothing connects. */
class SecretsInErrorsTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "redis://:hunter2@127.0.0.1:1",
                "redis://ann:my 'hunter2' x@127.0.0.1:1",
                "postgres://ann:a/b@hunter2@127.0.0.1:1/shop",
                "jdbc:postgresql://127.0.0.1:1/shop?user=app&password=a b&hunter2",
                "jdbc:postgresql://127.0.0.1:1/shop?sslpassword=hunter2",
                "jdbc:h2:leases;PASSWORD=hunter2",
                "mongodb://127.0.0.1:1/?authMechanismProperties=AWS_SESSION_TOKEN:hunter2",
                "DefaultEndpointsProtocol=https;AccountName=shop;AccountKey=hunter2==",
                "BlobEndpoint=http://127.0.0.1:1/shop;SharedAccessSignature=sv=2021&sig=hunter2",
                "http://127.0.0.1:1/shop/locks?sv=2021&sig=hunter2",
                "jdbc:oracle:thin:app/hunter2@127.0.0.1:1:db",
                "-----BEGIN PRIVATE KEY-----\nhunter2\n-----END PRIVATE KEY-----"
            })
    void aUriInTheWrongPlaceIsQuotedWithoutItsPassword(String uri) {
        String[][] slips = {
            {"--provider", uri, "list"},
            {"--provider=" + uri, "list"},
            {"inspect", "--json", "k", uri},
            {"list", "--provider-file", uri},
            {"doctor", "--provider", "local:", uri},
            {"exec", "--ttl", uri, "k", "--", "true"}
        };
        for (String[] slip : slips) {
            Invocation refused = Invocation.of(slip);
            assertThat(refused.exitCode()).as(refused.err()).isEqualTo(64);
            assertThat(refused.out() + refused.err()).hasLineCount(1).doesNotContain("hunter2");
        }
    }
}
