package io.leasehold.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Formats that no longer open are refused unchanged, and the migration that the error names lets their tokens go on growing. */
class MigrationTest {

    private static final Sample REDIS = new Sample("67697c39", "redis");
    private static final Sample RAFT = new Sample("67697c39", "raft");
    static final Set<Sample> MIGRATED = Set.of(REDIS, RAFT);

    private static final String[] STEPS = {"leasehold list --json", "leasehold import FILE --term N"};

    @TempDir
    Path work;

    @Test
    @Tag("servers")
    void redisHashes() throws Exception {
        try (RedisStore store = new RedisStore(work)) {
            String uri = store.startWith(REDIS.directory());
            try (LeaseClient client = LeaseClient.open(uri)) {
                assertThatThrownBy(() -> client.acquire("orders", Sample.TIMEOUT))
                        .isInstanceOf(InvalidLeaseRecordException.class)
                        .hasMessageContainingAll(STEPS);
            }
            assertThat(Build.inThisJvm("list", "--provider", uri).out()).contains(STEPS);
            Build.Result inPlace = importList(REDIS, "8", uri);
            assertThat(inPlace.exitCode()).isEqualTo(65);
            assertThat(inPlace.err()).contains("new namespace");
            store.save(work);
            assertThat(work.resolve("entries.jsonl")).hasSameBinaryContentAs(REDIS.file("entries.jsonl"));

            migrate(REDIS, uri + "?namespace=migrated");
        }
    }

    @Test
    void theFirstRaftDirectory(@TempDir Path next) throws Exception {
        RaftStore old = new RaftStore(work, Build.TODAY);
        Zip.load(RAFT.file(Zip.STORE), old.directory());
        Map<Path, Integer> before = contents(old.directory());
        Build.Result refused = Build.run(old.command());
        assertThat(refused.exitCode()).isNotZero();
        assertThat(refused.err()).contains(old.directory().toString()).contains(STEPS);
        assertThat(contents(old.directory())).isEqualTo(before);

        try (RaftStore store = new RaftStore(next, Build.TODAY)) {
            migrate(RAFT, store.start());
        }
    }

    private static Map<Path, Integer> contents(Path directory) throws IOException {
        Map<Path, Integer> contents = new TreeMap<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                contents.put(file, Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        contents.remove(directory.resolve("lock")); // has the pid of the last process
        return contents;
    }

    private static void migrate(Sample sample, String uri) throws Exception {
        Build.Result tooLow = importList(sample, "7", uri);
        assertThat(tooLow.exitCode()).isEqualTo(64);
        assertThat(tooLow.err()).contains("must be above 7");

        importList(sample, "8", uri).requireSuccess();
        try (LeaseClient client = LeaseClient.open(uri)) {
            assertThat(client.admin().list("", Sample.TIMEOUT))
                    .map(LeaseRecord::key)
                    .containsAll(sample.records(Sample.LIST).keySet());
            assertThatThrownBy(() -> client.acquire(LeaseSpec.of("orders").term(1), Sample.TIMEOUT))
                    .isInstanceOf(LeaseFencedException.class);
            sample.requireHigherTokens(client, spec -> spec.term(8));
            assertThat(client.acquire("new key", Sample.TIMEOUT).token().term()).isEqualTo(8);
        }
    }

    private static Build.Result importList(Sample sample, String term, String uri) throws Exception {
        return Build.inThisJvm("import", sample.file(Sample.LIST).toString(), "--term", term, "--provider", uri);
    }
}
