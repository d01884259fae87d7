package io.leasehold.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderSettings;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.tck.TestRecords;
import io.leasehold.testing.ManualClock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.services.s3.DelegatingS3Client;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.DeleteObjectRequest;
import software.amazon.awssdk.services.s3.model.DeleteObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Deleted objects, on MinIO as it is and with the conditions that it lacks. */
@Tag("servers")
class S3ForgettingTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final String KEY = "order-1";
    private static final String ON = "?forget-keys=on";
    private static final String OFF = "?forget-keys=off";

    @TempDir
    private static Path directory;

    private static S3Server server;
    private static S3Client minio;
    private static S3Client conditional;

    @BeforeAll
    static void start() throws IOException {
        server = S3Server.start(directory);
        minio = server.client();
        conditional = new ConditionalDeletions(minio, true);
        minio.createBucket(bucket -> bucket.bucket("versioned"));
        minio.putBucketVersioning(put -> put.bucket("versioned").versioningConfiguration(it -> it.status("Enabled")));
    }

    @AfterAll
    static void stop() {
        minio.close();
        server.close();
    }

    private static LeaseClient open(S3Client s3, String uri) {
        return LeaseClient.builder().provider(S3Leases.using(s3, uri)).open();
    }

    private static RecordStore store(S3Client s3, String uri) throws Exception {
        return new S3ProviderFactory(s3).connect(ProviderSettings.parse(uri));
    }

    private static Version write(RecordStore store, String key, Version expected) throws Exception {
        return store.compareAndSet(key, expected, TestRecords.record(key, "1"), LONG)
                .version()
                .orElseThrow();
    }

    private static FencingToken use(LeaseClient client) throws InterruptedException {
        try (Lease lease = client.tryAcquire(KEY).orElseThrow()) {
            return lease.token();
        }
    }

    private static List<String> objects(String bucket, String folder) {
        return minio.listObjectsV2(list -> list.bucket(bucket).prefix(folder + "/")).contents().stream()
                .map(S3Object::key)
                .toList();
    }

    private static FencingToken useOnce(LeaseClient client) throws InterruptedException {
        try (Lease lease = client.tryAcquire(LeaseSpec.of(KEY).shortLived()).orElseThrow()) {
            return lease.token();
        }
    }

    private static LeaseClient openTomorrow(S3Client s3, String uri) {
        ManualClock tomorrow = new ManualClock();
        tomorrow.stepWall(Duration.ofMillis(LeaseClock.system().wallMillis() - tomorrow.wallMillis())
                .plusDays(1));
        return LeaseClient.builder()
                .provider(S3Leases.using(s3, uri))
                .clock(tomorrow)
                .open();
    }

    @Test
    void r3_7_byDefaultAShortLivedKeyIsForgottenAndItsTokensGoOn() throws InterruptedException {
        FencingToken before;
        try (LeaseClient leases = open(conditional, "s3://test/default")) {
            before = useOnce(leases);
        }
        assertThat(objects("test", "default"))
                .containsExactly("default/conditions", "default/leasehold_2fcleanup.lease.json");
        try (LeaseClient leases = open(conditional, "s3://test/default")) {
            assertThat(use(leases)).isGreaterThan(before);
        }
    }

    @Test
    void withTheSettingOffNothingIsDeleted() throws InterruptedException {
        SeenDeletions s3 = new SeenDeletions(conditional);
        try (LeaseClient leases = open(s3, "s3://test/off" + OFF)) {
            useOnce(leases);
            assertThat(leases.admin().advice(LONG)).isEmpty();
            assertThat(leases.traits().withdrawn().get(Capability.FORGETS_KEYS)).contains("forget-keys=off");
        }
        assertThat(s3.objects).isEmpty();
    }

    @Test
    void aDeletionWithLittleTimeBeginsNoTest() throws Exception {
        SeenDeletions s3 = new SeenDeletions(conditional);
        try (RecordStore store = store(s3, "s3://test/hurried")) {
            Version written = write(store, KEY, Version.ABSENT);
            assertThatThrownBy(() -> store.delete(KEY, written, Duration.ofSeconds(1)))
                    .hasMessageContaining("the test of deletions");
        }
        assertThat(s3.objects).isEmpty();
    }

    @Test
    void aClientThatDeletesNothingTestsNoDeletion() throws InterruptedException {
        SeenDeletions s3 = new SeenDeletions(conditional);
        try (LeaseClient leases = open(s3, "s3://test/untested")) {
            use(leases);
            assertThat(leases.inspect(KEY)).isPresent();
            assertThat(leases.admin().list("", LONG)).hasSize(1);
        }
        assertThat(s3.objects).isEmpty();
    }

    @Test
    void r14_2_theFirstDeletionOnAServerThatIgnoresItsConditionLosesNoRecordAndIsTheOnlyTest() throws Exception {
        SeenDeletions s3 = new SeenDeletions(minio);
        for (boolean isBatch : List.of(false, true)) {
            try (RecordStore store = store(s3, "s3://test/lazy-" + isBatch)) {
                Version old = write(store, KEY, Version.ABSENT);
                Version held = write(store, KEY, old);
                for (int i = 0; i < 3; i++) {
                    assertThatThrownBy(
                                    isBatch
                                            ? () -> store.deleteAll(Map.of(KEY, old), LONG)
                                            : () -> store.delete(KEY, old, LONG))
                            .isInstanceOf(UnsupportedOperationException.class);
                }
                assertThat(store.read(KEY, LONG).orElseThrow().version()).isEqualTo(held);
            }
        }
        assertThat(Set.copyOf(s3.objects))
                .as("one probe of each store")
                .hasSize(2)
                .allMatch(name -> name.contains("/conditions-"));
    }

    @Test
    void r14_2_aCleanupOnSuchAServerSaysWhyItDeletesNothingAndLeavesTheKeysToOthers() throws Exception {
        try (LeaseClient user = open(minio, "s3://test/refused");
                LeaseClient refused = openTomorrow(minio, "s3://test/refused");
                LeaseClient able = openTomorrow(conditional, "s3://test/refused")) {
            use(user);
            assertThatThrownBy(() -> refused.admin().forget("", Duration.ZERO, LONG))
                    .isInstanceOf(UnsupportedOperationException.class)
                    .hasMessageContaining("ignores the condition If-Match of deletions");
            assertThat(refused.traits().withdrawn()).containsOnlyKeys(Capability.FORGETS_KEYS);
            assertThat(able.admin().forget("", Duration.ZERO, LONG).keys()).isEqualTo(1);
        }
    }

    @Test
    void r14_2_whoeverAsksForAdviceSeesTheTrueCapabilities() throws InterruptedException {
        try (LeaseClient lacking = open(minio, "s3://test/advice");
                LeaseClient able = open(conditional, "s3://test/advice")) {
            assertThat(lacking.admin().advice(LONG)).isEmpty();
            assertThat(able.admin().advice(LONG)).isEmpty();
            assertThat(lacking.traits().withdrawn()).containsOnlyKeys(Capability.FORGETS_KEYS);
            assertThat(able.traits().withdrawn()).isEmpty();
        }
        assertThat(objects("test", "advice")).containsExactly("advice/conditions");
    }

    @ParameterizedTest
    @CsvSource({"503, SlowDown", "500, InternalError", "400, ExpiredToken", "403, InvalidAccessKeyId"})
    void r14_2_aTestThatFailsForAPassingReasonIsRepeatedAtTheNextDeletion(int status, String code) throws Exception {
        SeenDeletions s3 = new SeenDeletions(conditional);
        try (RecordStore store = store(s3, "s3://test/passing-" + code)) {
            Version version = write(store, KEY, Version.ABSENT);
            s3.before = () -> {
                throw S3Exception.builder()
                        .statusCode(status)
                        .awsErrorDetails(
                                AwsErrorDetails.builder().errorCode(code).build())
                        .build();
            };
            assertThatThrownBy(() -> store.delete(KEY, version, Duration.ofSeconds(1)))
                    .isNotInstanceOf(UnsupportedOperationException.class);
            s3.before = () -> {};
            s3.objects.clear();
            assertThat(store.delete(KEY, version, LONG)).isTrue();
            assertThat(s3.objects.get(0)).contains("/conditions-");
        }
    }

    @Test
    void aDeletionWaitsForTheTestThatAnotherHasBegun() throws Exception {
        SeenDeletions s3 = new SeenDeletions(conditional);
        try (RecordStore store = store(s3, "s3://test/together")) {
            Version version = write(store, KEY, Version.ABSENT);
            Version other = write(store, "other", Version.ABSENT);
            CompletableFuture<Boolean> begun = new CompletableFuture<>();
            CompletableFuture<Boolean> answered = new CompletableFuture<>();
            s3.before = () -> {
                if (begun.complete(true)) {
                    answered.join();
                }
            };
            FutureTask<Boolean> first = new FutureTask<>(() -> store.delete(KEY, version, LONG));
            FutureTask<Boolean> second = new FutureTask<>(() -> store.delete("other", other, LONG));
            try {
                new Thread(first).start();
                assertThat(begun).succeedsWithin(LONG);
                Thread waiting = new Thread(second);
                waiting.start();
                await().atMost(LONG).until(() -> waiting.getState() == Thread.State.TIMED_WAITING || second.isDone());
                assertThatThrownBy(() -> store.delete("other", other, Duration.ofMillis(100)))
                        .isInstanceOf(LeaseUnavailableException.class)
                        .hasMessageContaining("the test of deletions");
            } finally {
                answered.complete(true);
            }
            assertThat(List.of(first.get(), second.get())).containsOnly(true);
            assertThat(Set.copyOf(s3.objects)).as("one probe and two records").hasSize(3);
        }
    }

    /** Notes each deletion, and lets the test act before it. */
    private static final class SeenDeletions extends DelegatingS3Client {
        final List<String> objects = new CopyOnWriteArrayList<>();
        volatile Runnable before = () -> {};

        SeenDeletions(S3Client s3) {
            super(s3);
        }

        @Override
        public DeleteObjectResponse deleteObject(DeleteObjectRequest delete) {
            objects.add(delete.key());
            before.run();
            return super.deleteObject(delete);
        }
    }

    @Test
    void r14_2_aServerThatIgnoresTheConditionOfADeletionLosesNoRecord() throws Exception {
        try (LeaseClient leases = open(minio, "s3://test/ignored" + ON);
                RecordStore store = store(server.client(), "s3://test/ignored" + ON)) {
            assertThat(leases.traits().withdrawn().get(Capability.FORGETS_KEYS))
                    .contains("ignores the condition If-Match of deletions");
            Version old = write(store, KEY, Version.ABSENT);
            write(store, KEY, old);
            assertThatThrownBy(() -> store.delete(KEY, old, LONG)).isInstanceOf(UnsupportedOperationException.class);
            assertThatThrownBy(() -> store.deleteAll(Map.of(KEY, old), LONG))
                    .isInstanceOf(UnsupportedOperationException.class);
        }
        assertThat(objects("test", "ignored")).containsExactly("ignored/conditions", "ignored/order-1.lease.json");
    }

    @Test
    void r14_2_aServerThatLetsALateWriteBringARecordBackForgetsNothing() {
        try (LeaseClient leases = open(new ConditionalDeletions(minio, false), "s3://test/revived" + ON)) {
            assertThat(leases.traits().withdrawn().get(Capability.FORGETS_KEYS)).contains("writes to a deleted object");
        }
        assertThat(objects("test", "revived")).containsExactly("revived/conditions");
    }

    @ParameterizedTest
    @ValueSource(strings = {"test", "versioned"})
    void r3_7_aClientWithTheSettingOffFollowsTheFloor(String bucket) throws Exception {
        String uri = "s3://" + bucket + "/floor";
        try (LeaseClient running = open(conditional, uri + OFF);
                LeaseClient newcomer = open(conditional, uri + OFF);
                LeaseClient forgetting = openTomorrow(conditional, uri)) {
            FencingToken before = use(running);
            assertThat(forgetting.admin().forget(KEY, Duration.ZERO, LONG).keys())
                    .isEqualTo(1);
            assertThat(objects(bucket, "floor"))
                    .containsExactly("floor/conditions", "floor/leasehold_2fcleanup.lease.json");
            FencingToken after = use(newcomer);
            assertThat(after).isGreaterThan(before);
            assertThat(use(running)).isGreaterThan(after);
        }
    }

    @Test
    void aRecordThatHasChangedStaysAndKeepsNoOther() throws Exception {
        try (RecordStore store = store(new ConditionalDeletions(server.client(), true), "s3://test/many")) {
            Map<String, Version> versions = new HashMap<>();
            for (int i = 0; i < 20; i++) {
                versions.put("many-" + i, write(store, "many-" + i, Version.ABSENT));
            }
            Version old = write(store, KEY, Version.ABSENT);
            assertThat(store.delete(KEY, Version.ABSENT, LONG)).isFalse();
            assertThat(store.delete(KEY, old, LONG)).isTrue();
            assertThat(store.delete(KEY, old, LONG)).isFalse();
            write(store, KEY, Version.ABSENT);
            assertThat(store.compareAndSet(KEY, old, TestRecords.record(KEY, "late"), LONG))
                    .isEqualTo(Written.REFUSED);
            versions.put(KEY, old);
            store.deleteAll(versions, LONG);
            assertThat(store.keys("", LONG)).containsExactly(KEY);
        }
    }
}
