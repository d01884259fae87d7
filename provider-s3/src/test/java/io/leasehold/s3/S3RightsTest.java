package io.leasehold.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.model.Credentials;

/** MinIO with a policy that has the rights of the README, or lacks one of them. */
@Tag("servers")
@Tag("slow")
class S3RightsTest {

    private static final Duration LONG = Duration.ofSeconds(60);

    @TempDir
    private static Path directory;

    private static S3Server server;

    @BeforeAll
    static void start() throws IOException {
        server = S3Server.start(directory);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Test
    void theRightsOfTheReadmeServeEveryFeature() throws Exception {
        try (S3Client s3 = clientWith(rightsOfTheReadme());
                LeaseClient leases = open(s3);
                LeaseClient other = open(s3)) {
            useEveryFeature(leases, other);
            assertThat(leases.admin().advice(LONG)).isEmpty();
            assertThat(leases.traits().withdrawn()).containsOnlyKeys(Capability.FORGETS_KEYS);
            assertThatThrownBy(() ->
                            s3.deleteObject(delete -> delete.bucket("test").key("leases/conditions")))
                    .as("what the policy does not allow")
                    .hasMessageContaining("403");
        }
    }

    private static void useEveryFeature(LeaseClient leases, LeaseClient other) throws Exception {
        LeaseSpec job = LeaseSpec.of("job").ttl(LONG);
        Lease first = leases.acquire(job, LONG);
        assertThat(other.tryAcquire(job)).isEmpty();
        CompletableFuture<Lease> waiter = other.acquireAsync(job, LONG);
        first.release();
        try (Lease next = waiter.get()) {
            assertThat(next.token()).isGreaterThan(first.token());
        }

        Lease shared = leases.acquire(LeaseSpec.of("shared").ttl(Duration.ofSeconds(5)), LONG);
        await().atMost(LONG)
                .until(() -> !other.inspect("shared").orElseThrow().session().isEmpty());
        RevokeOrder order = new RevokeOrder("operator", "a test", Urgency.NOW);
        assertThat(other.admin().revoke("shared", order, LONG)).isPresent();
        await().atMost(LONG).until(() -> !shared.isHeld());

        List<LeaseRecord> exported = other.admin().list("", LONG);
        assertThat(exported).extracting(LeaseRecord::key).contains("job", "shared");
        for (String key : List.of("shared", "imported")) { // an import raises the term of each key
            assertThat(other.admin().publishTerm(key, 2, LONG).term()).isEqualTo(2);
        }
        assertThat(other.admin().advice(LONG)).isEmpty(); // tests deletions, although no record is old enough yet
        assertThatThrownBy(() -> other.admin().forget("", Duration.ZERO, LONG))
                .isInstanceOf(UnsupportedOperationException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"s3:GetObject", "s3:PutObject", "s3:ListBucket"})
    void aMissingRightIsNamed(String missing) throws IOException {
        Set<String> rights = new HashSet<>(rightsOfTheReadme());
        assertThat(rights.remove(missing)).isTrue();
        try (S3Client s3 = clientWith(rights)) {
            assertThatThrownBy(() -> {
                        try (LeaseClient leases = open(s3)) {
                            leases.tryAcquire("without " + missing)
                                    .orElseThrow()
                                    .release();
                            leases.admin().list("", LONG);
                        }
                    })
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("AccessDenied")
                    .hasMessageContaining(missing);
        }
    }

    @Test
    void r14_2_withoutTheRightToDeleteNothingIsForgottenAndNoProbeIsLeft() throws Exception {
        try (S3Client s3 = clientWith(rightsOfTheReadme());
                LeaseClient leases = LeaseClient.builder()
                        .provider(S3Leases.using(s3, "s3://test?forget-keys=on"))
                        .open()) {
            assertThat(leases.traits().withdrawn().get(Capability.FORGETS_KEYS))
                    .contains("AccessDenied", "s3:DeleteObject");
            assertThat(s3.listObjectsV2(list -> list.bucket("test").prefix("leases/conditions-"))
                            .contents())
                    .isEmpty();
            leases.tryAcquire("kept").orElseThrow().release();
        }
    }

    @Test
    void byDefaultAClientWithoutTheRightToDeleteLocksShortLivedKeys() throws Exception {
        LeaseSpec order = LeaseSpec.of("order").shortLived();
        try (S3Client s3 = clientWith(rightsOfTheReadme())) {
            List<Long> generations = new ArrayList<>();
            while (generations.size() < 2) {
                LeaseClient leases = open(s3);
                try (leases;
                        Lease lease = leases.tryAcquire(order).orElseThrow()) {
                    generations.add(lease.token().generation());
                    assertThat(lease.token().generation()).isEqualTo(generations.get(0) + generations.size() - 1);
                }
                assertThat(leases.traits().withdrawn().get(Capability.FORGETS_KEYS))
                        .contains("s3:DeleteObject");
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"local, wrong, SignatureDoesNotMatch", "nobody, localsecret, InvalidAccessKeyId"})
    void aWrongKeyIsNamed(String id, String secret, String told) {
        try (S3Client s3 = clientOf(AwsBasicCredentials.create(id, secret))) {
            assertThatThrownBy(() -> open(s3))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining(told)
                    .hasCauseInstanceOf(S3Exception.class);
        }
    }

    @Test
    void aBucketWithObjectLockKeepsLeases() throws Exception {
        try (S3Client s3 = server.client()) {
            s3.createBucket(bucket -> bucket.bucket("locked").objectLockEnabledForBucket(true));
            s3.putObjectLockConfiguration(put -> put.bucket("locked")
                    .objectLockConfiguration(lock -> lock.objectLockEnabled("Enabled")
                            .rule(rule -> rule.defaultRetention(
                                    kept -> kept.mode("GOVERNANCE").days(1)))));
        }
        try (LeaseClient leases = LeaseClient.open(S3Server.uri(server.port()).replace("test", "locked"))) {
            leases.acquire("job", LONG).release();
            long first = leases.inspect("job").orElseThrow().generation();
            assertThat(leases.acquire("job", LONG).token().generation()).isEqualTo(first + 1);
        }
    }

    private static LeaseClient open(S3Client s3) {
        return LeaseClient.builder()
                .provider(S3Leases.using(s3, "s3://test"))
                .shareHeartbeatsFrom(1)
                .open();
    }

    private static Set<String> rightsOfTheReadme() throws IOException {
        String section =
                Files.readString(Path.of("README.md")).replaceAll("(?s).*\n## Permissions\n(.*?)\n## .*", "$1");
        return Pattern.compile("s3:[A-Z]\\w+")
                .matcher(section)
                .results()
                .map(MatchResult::group)
                .collect(Collectors.toSet());
    }

    /** The policy of a session limits what its credentials may do. */
    private static S3Client clientWith(Set<String> rights) {
        String policy = rights.stream()
                .map(right -> "{\"Effect\":\"Allow\",\"Action\":[\"%s\"],\"Resource\":[\"arn:aws:s3:::%s\"]}"
                        .formatted(right, right.equals("s3:ListBucket") ? "test" : "test/leases/*"))
                .collect(Collectors.joining(",", "{\"Version\":\"2012-10-17\",\"Statement\":[", "]}"));
        try (StsClient sts = StsClient.builder().endpointOverride(endpoint()).build()) {
            Credentials session = sts.assumeRole(role -> role.policy(policy)).credentials();
            return clientOf(AwsSessionCredentials.create(
                    session.accessKeyId(), session.secretAccessKey(), session.sessionToken()));
        }
    }

    private static S3Client clientOf(AwsCredentials credentials) {
        return S3Client.builder()
                .endpointOverride(endpoint())
                .forcePathStyle(true)
                .credentialsProvider(StaticCredentialsProvider.create(credentials))
                .build();
    }

    private static URI endpoint() {
        return URI.create("http://127.0.0.1:" + server.port());
    }
}
