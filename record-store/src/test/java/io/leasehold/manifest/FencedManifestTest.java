package io.leasehold.manifest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LeaseId;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.StaleTokenException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.manifest.FencedManifest.Snapshot;
import io.leasehold.manifest.FencedManifest.Writer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One process, whose requests meet faults, beside others whose requests do not. */
class FencedManifestTest {

    private static final Duration LONG = Duration.ofSeconds(30);

    /** A call gives up before its first pause. */
    private static final Duration NO_TIME = Duration.ofNanos(1);

    private ManifestStore server = ManifestStore.inMemory();
    private final Queue<Fault> faults = new ArrayDeque<>();
    private final List<String> requests = new ArrayList<>();
    private final List<Callable<Optional<String>>> underWay = new ArrayList<>();
    private int failingReads;
    private boolean ignoresConditions;

    private final FencedManifest manifest = FencedManifest.of(new FaultyStore(), LONG);
    private final FencedManifest impatient = FencedManifest.of(new FaultyStore(), NO_TIME);
    private final FencedManifest others = FencedManifest.of(server);

    /** What happens to one write. */
    private interface Fault {
        Optional<String> meet(Callable<Optional<String>> write) throws Exception;
    }

    private interface Step {
        void run() throws Exception;
    }

    private final class FaultyStore implements ManifestStore {
        @Override
        public String location() {
            return "faulty";
        }

        @Override
        public Optional<Stored> read(Duration timeout) throws Exception {
            requests.add("read");
            if (failingReads > 0) {
                failingReads--;
                throw new IOException("no route");
            }
            return server.read(timeout);
        }

        @Override
        public String version(Duration timeout) throws Exception {
            requests.add("version");
            return server.version(timeout);
        }

        @Override
        public Optional<String> replace(String expected, byte[] bytes, Duration timeout) throws Exception {
            requests.add("write");
            Callable<Optional<String>> write = () -> server.replace(expected, bytes, timeout);
            return faults.isEmpty() ? write.call() : faults.remove().meet(write);
        }

        @Override
        public void requireConditions(Duration timeout) {
            requests.add("conditions");
            if (ignoresConditions) {
                throw new UnsafeBackendException("the condition", "a server that ignores it", "one that keeps it");
            }
        }
    }

    private void loseAnswerAndThen(Step meanwhile) {
        faults.add(write -> {
            assertThat(write.call()).isPresent();
            meanwhile.run();
            throw new IOException("reset");
        });
    }

    private void delayRequestAndThen(Step meanwhile) {
        faults.add(write -> {
            underWay.add(write);
            meanwhile.run();
            throw new IOException("timed out");
        });
    }

    private void beforeWrite(Step meanwhile) {
        faults.add(write -> {
            meanwhile.run();
            return write.call();
        });
    }

    private void commitBySuccessors(int count) throws InterruptedException {
        for (int successor = 0; successor < count; successor++) {
            Writer writer = others.enter(fence(2 + successor));
            writer.commit(writer.content());
            writer.commit(writer.content());
        }
    }

    @Test
    void aManifestThatNobodyWroteIsEmptyAndAReaderDoesNotCreateIt() throws Exception {
        Snapshot nothing = manifest.read();

        assertThat(nothing.content()).isEmpty();
        assertThat(nothing.revision()).isZero();
        assertThat(manifest.hasChangedSince(nothing)).isFalse();
        assertThat(requests).containsExactly("read", "version");
    }

    @Test
    void aCommitIsOneRequestAndTheConditionsAreCheckedOnce() throws Exception {
        manifest.enter(fence(1));
        Writer writer = manifest.enter(fence(2));
        assertThat(requests).containsExactly("conditions", "read", "write", "read", "write");
        requests.clear();

        writer.commit(bytes("a"));

        assertThat(writer.content()).isEqualTo(bytes("a"));
        assertThat(requests).containsExactly("write");
    }

    @Test
    void onlyACommitRaisesTheRevision() throws Exception {
        Writer writer = manifest.enter(fence(1));
        writer.commit(bytes("a"));
        Snapshot first = others.read();
        writer.confirm();
        Writer next = manifest.enter(fence(2));

        assertThat(others.hasChangedSince(first)).isTrue();
        assertThat(others.read().revision()).isEqualTo(first.revision()).isPositive();
        next.commit(bytes("a"));
        assertThat(others.read().revision()).isGreaterThan(first.revision());
    }

    @Test
    void callersCannotChangeTheContentThroughItsArrays() throws Exception {
        Writer writer = manifest.enter(fence(1));
        byte[] content = bytes("a");
        writer.commit(content);
        content[0]++;
        writer.content()[0]++;
        writer.confirm();
        Snapshot snapshot = others.read();
        snapshot.content()[0]++;

        assertThat(snapshot.content()).isEqualTo(bytes("a"));
    }

    @Test
    void aLowerTokenARepeatedTokenAndAnotherKeyDoNotEnter() throws Exception {
        Writer writer = others.enter(fence(2));

        assertThatThrownBy(() -> manifest.enter(fence(1)))
                .isInstanceOfSatisfying(
                        StaleTokenException.class, e -> assertThat(e.highest()).isEqualTo(writer.fence()));
        assertThatThrownBy(() -> manifest.enter(fence(2))).isInstanceOf(StaleTokenException.class);
        assertThatThrownBy(() -> manifest.enter(new Fence("other", new FencingToken(1, 9), LeaseId.random())))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("belongs to the key 'orders', but the fence is of 'other'");
        assertThat(requests).doesNotContain("write");
    }

    @Test
    void anEntryThatLosesAgainstACommitStartsFromThatCommit() throws Exception {
        Writer old = others.enter(fence(1));
        beforeWrite(() -> old.commit(bytes("in time")));

        assertThat(manifest.enter(fence(2)).content()).isEqualTo(bytes("in time"));
        assertThatThrownBy(() -> old.commit(bytes("late"))).isInstanceOf(StaleTokenException.class);
        assertThatThrownBy(old::confirm).isInstanceOf(StaleTokenException.class);
        assertThat(others.read().content()).isEqualTo(bytes("in time"));
    }

    @Test
    void anEntryThatKeepsLosingEndsAtItsDeadline() throws Exception {
        Writer old = others.enter(fence(1));
        beforeWrite(() -> old.commit(bytes("again")));

        assertThatThrownBy(() -> impatient.enter(fence(2)))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("conflicting writes");
    }

    @Test
    void anEntryWhoseAnswerIsLostSucceeds() throws Exception {
        loseAnswerAndThen(() -> {});

        manifest.enter(fence(1)).commit(bytes("a"));

        assertThat(others.read().content()).isEqualTo(bytes("a"));
    }

    @Test
    void aSecondEntryOfOneLeaseEndsItsFirstWriterWhoseCommitIsNotMistakenForTheOther() throws Exception {
        Fence fence = fence(1);
        Writer first = manifest.enter(fence);
        delayRequestAndThen(() -> others.enter(fence).commit(bytes("of the second")));

        assertThatThrownBy(() -> first.commit(bytes("of the first")))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("again");
        assertThat(others.read().content()).isEqualTo(bytes("of the second"));
    }

    @ParameterizedTest
    @CsvSource({"0", "1", "7"})
    void aCommitThatWasAppliedIsAcknowledgedDespiteALostAnswer(int successors) throws Exception {
        Writer writer = manifest.enter(fence(1));
        loseAnswerAndThen(() -> {
            commitBySuccessors(successors);
            failingReads = 1;
        });

        writer.commit(bytes("a"));

        assertThat(others.read().content()).isEqualTo(bytes("a"));
        assertThat(requests).endsWith("write", "read", "read");
    }

    @Test
    void lookingACommitUpDoesNotLetItsWriterOverwriteTheSuccessor() throws Exception {
        Writer writer = manifest.enter(fence(1));
        loseAnswerAndThen(() -> others.enter(fence(2)).commit(bytes("of the successor")));
        writer.commit(bytes("a"));

        assertThatThrownBy(() -> writer.commit(bytes("late"))).isInstanceOf(StaleTokenException.class);
        assertThat(others.read().content()).isEqualTo(bytes("of the successor"));
    }

    @Test
    void aCommitThatTheManifestNoLongerRemembersIsUnknownAndNeverRefused() throws Exception {
        Writer writer = manifest.enter(fence(1));
        loseAnswerAndThen(() -> commitBySuccessors(8));

        assertThatThrownBy(() -> writer.commit(bytes("a")))
                .isInstanceOf(LeaseOutcomeUnknownException.class)
                .hasMessageContaining("may have been applied: 8 or more other writers have committed since")
                .hasRootCauseMessage("reset");
    }

    @Test
    void aCommitThatWasAnsweredIsRefusedAfterAnyNumberOfSuccessors() throws Exception {
        Writer writer = manifest.enter(fence(1));
        commitBySuccessors(9);

        assertThatThrownBy(() -> writer.commit(bytes("a"))).isInstanceOf(StaleTokenException.class);
    }

    @Test
    void aCommitThatASuccessorHasOvertakenIsRefusedAndCannotArriveLater() throws Exception {
        Writer writer = manifest.enter(fence(1));
        writer.commit(bytes("a"));
        delayRequestAndThen(() -> commitBySuccessors(1));

        assertThatThrownBy(() -> writer.commit(bytes("b"))).isInstanceOf(StaleTokenException.class);
        assertThat(underWay.get(0).call()).isEmpty();
        assertThat(others.read().content()).isEqualTo(bytes("a"));
    }

    @Test
    void aCommitThatHasNotArrivedIsSentAgainAndAppliedOnce() throws Exception {
        Writer writer = manifest.enter(fence(1));
        delayRequestAndThen(() -> {});
        writer.commit(bytes("a"));
        writer.commit(bytes("b"));

        assertThat(underWay.get(0).call()).isEmpty();
        assertThat(others.read().content()).isEqualTo(bytes("b"));
    }

    @Test
    void aCommitThatArrivesJustBeforeItsRepetitionIsAcknowledged() throws Exception {
        Writer writer = manifest.enter(fence(1));
        delayRequestAndThen(() -> {});
        beforeWrite(() -> assertThat(underWay.get(0).call()).isPresent());

        writer.commit(bytes("a"));

        assertThat(others.read().content()).isEqualTo(bytes("a"));
    }

    @ParameterizedTest
    @CsvSource({"true, b", "false, a"})
    void anUnknownCommitIsSettledBeforeTheWriterTellsItsContent(boolean arrives, String content) throws Exception {
        Writer writer = impatient.enter(fence(1));
        writer.commit(bytes("a"));
        delayRequestAndThen(() -> {});
        assertThatThrownBy(() -> writer.commit(bytes("b"))).isInstanceOf(LeaseOutcomeUnknownException.class);
        if (arrives) {
            assertThat(underWay.get(0).call()).isPresent();
            // it has no time for the second write that it needs, and must not guess
            assertThatThrownBy(writer::content).isInstanceOf(LeaseUnavailableException.class);
        }

        assertThat(writer.content()).isEqualTo(bytes(content));
        assertThat(underWay.get(0).call()).isEmpty();
        assertThat(others.read().content()).isEqualTo(bytes(content));
    }

    @Test
    void anInterruptedCommitIsSettledToo() throws Exception {
        Writer writer = manifest.enter(fence(1));
        loseAnswerAndThen(() -> Thread.currentThread().interrupt());

        assertThatThrownBy(() -> writer.commit(bytes("a"))).isInstanceOf(InterruptedException.class);
        assertThat(writer.content()).isEqualTo(bytes("a"));
    }

    @Test
    void anOutageIsUnavailableBeforeALostAnswerAndUnknownAfterIt() throws Exception {
        Writer writer = impatient.enter(fence(1));
        faults.add(write -> {
            throw new LeaseUnavailableException("refused connection");
        });
        assertThatThrownBy(() -> writer.commit(bytes("a"))).isInstanceOf(LeaseUnavailableException.class);
        assertThat(writer.content()).isEmpty();

        loseAnswerAndThen(() -> failingReads = 1);
        assertThatThrownBy(() -> writer.commit(bytes("a")))
                .isInstanceOf(LeaseOutcomeUnknownException.class)
                .hasMessageContaining("could not be read afterwards");
    }

    @Test
    void aNewVersionOfTheSameBytesDoesNotStopTheWriter() throws Exception {
        Writer writer = manifest.enter(fence(1));
        ManifestStore.Stored stored = server.read(LONG).orElseThrow();
        assertThat(server.replace(stored.version(), stored.bytes(), LONG)).isPresent();

        writer.commit(bytes("a"));

        assertThat(others.read().content()).isEqualTo(bytes("a"));
    }

    @Test
    void aManifestThatIsGoneOrOlderThanItWasIsAnError() throws Exception {
        Writer writer = manifest.enter(fence(1));
        byte[] backup = server.read(LONG).orElseThrow().bytes();
        writer.commit(bytes("a"));

        server = ManifestStore.inMemory();
        assertThatThrownBy(manifest::read)
                .isInstanceOf(UnsafeBackendException.class)
                .hasMessageContaining("was deleted or replaced by an older one: found no manifest");
        assertThatThrownBy(() -> manifest.enter(fence(2))).isInstanceOf(UnsafeBackendException.class);

        assertThat(server.replace(ManifestStore.ABSENT, backup, LONG)).isPresent();
        assertThatThrownBy(() -> writer.commit(bytes("b")))
                .isInstanceOf(UnsafeBackendException.class)
                .hasMessageContaining("found write 1; required write 2");
    }

    @Test
    void contentOverTheLimitIsRefusedBeforeAnyRequest() throws Exception {
        Writer writer = manifest.enter(fence(1));
        writer.commit(new byte[FencedManifest.MAX_CONTENT_BYTES]);
        requests.clear();

        assertThatThrownBy(() -> writer.commit(new byte[FencedManifest.MAX_CONTENT_BYTES + 1]))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("has 1048577 bytes; the maximum is 1048576");
        assertThat(writer.content().length).isEqualTo(others.read().content().length);
        assertThat(requests).isEmpty();
    }

    @Test
    void aServerThatIgnoresConditionsServesReadersAndNoWriter() throws Exception {
        others.enter(fence(1)).commit(bytes("a"));
        ignoresConditions = true;

        assertThatThrownBy(() -> manifest.enter(fence(2))).isInstanceOf(UnsafeBackendException.class);
        assertThatThrownBy(() -> manifest.enter(fence(2))).isInstanceOf(UnsafeBackendException.class);
        assertThat(manifest.read().content()).isEqualTo(bytes("a"));
        assertThat(requests).doesNotContain("write");
    }

    @Test
    void aClosedManifestAndATimeoutOfZeroAreRefused() throws Exception {
        Writer writer = manifest.enter(fence(1));
        manifest.close();

        assertThatThrownBy(manifest::read).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> writer.commit(bytes("a"))).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> FencedManifest.of(server, Duration.ZERO)).hasMessageContaining("must be above 0");
    }

    static Fence fence(long generation) {
        return new Fence("orders", new FencingToken(1, generation), LeaseId.random());
    }

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
