package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.manifest.ManifestStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each flaw of a store fails a test of {@link ManifestStoreTck}, which the same store passes without the flaw. */
@Tag("integration")
class BrokenManifestStoresTest {

    private interface Check {
        void run(ManifestStoreTck tck) throws Exception;
    }

    @SuppressWarnings("ImmutableEnumChecker") // the checks have no state
    enum Flaw {
        CREATES_OVER_AN_OBJECT(ManifestStoreTck::anObjectIsCreatedOnlyOnce),
        IGNORES_THE_VERSION(ManifestStoreTck::aWriteWithAnOldVersionIsRefused),
        LETS_THE_OLD_WRITER_IN(ManifestStoreTck::aSuccessorKeepsTheContentAndShutsTheOldWriterOut),
        COMPARES_AND_WRITES_IN_TWO_STEPS(ManifestStoreTck::ofSimultaneousWritesExactlyOneIsApplied),
        TAKES_THE_LENGTH_AS_VERSION(ManifestStoreTck::eachWriteHasANewVersionThatAllStoresSeeAtOnce),
        CACHES_READS(ManifestStoreTck::eachWriteHasANewVersionThatAllStoresSeeAtOnce),
        TELLS_ANOTHER_VERSION_WITHOUT_A_READ(ManifestStoreTck::eachWriteHasANewVersionThatAllStoresSeeAtOnce),
        STORES_TEXT(ManifestStoreTck::anyBytesUpToTheLimitComeBackUnchanged),
        TRUNCATES(ManifestStoreTck::anyBytesUpToTheLimitComeBackUnchanged),
        SHOWS_HALF_A_WRITE(ManifestStoreTck::aReaderSeesWholeWritesWithTheirOwnVersions),
        TAKES_EMPTY_FOR_MISSING(ManifestStoreTck::anEmptyObjectIsADamagedManifestAndNoMissingOne),
        CREATES_THE_OBJECT_TO_PROBE(ManifestStoreTck::aMissingObjectIsAbsentAndTheCheckOfConditionsLeavesItSo),
        OVERWRITES_THE_OBJECT_TO_PROBE(ManifestStoreTck::theCheckOfConditionsLeavesAnObjectAlone),
        REPEATS_A_WRITE(ManifestStoreTck::aLostAnswerIsNeitherARefusalNorUnavailable),
        CALLS_A_LOST_ANSWER_UNAVAILABLE(ManifestStoreTck::aLostAnswerIsNeitherARefusalNorUnavailable),
        TAKES_SILENCE_FOR_MISSING(ManifestStoreTck::withoutAnswersEachCallFailsAtItsTimeout),
        IGNORES_INTERRUPTS(ManifestStoreTck::anInterruptEndsACallThatWaitsForAnAnswer);

        private final Check check;

        Flaw(Check check) {
            this.check = check;
        }
    }

    @ParameterizedTest
    @EnumSource(Flaw.class)
    void theTckFindsTheFlaw(Flaw flaw) throws Exception {
        run(flaw.check, new Server(null));

        assertThatThrownBy(() -> run(flaw.check, new Server(flaw))).isInstanceOf(AssertionError.class);
    }

    private static void run(Check check, Server server) throws Exception {
        ManifestStoreTck tck = new ManifestStoreTck() {
            @Override
            protected ManifestStore open() {
                return server;
            }

            @Override
            protected boolean loseNextAnswer() {
                server.losesAnswer = true;
                return true;
            }

            @Override
            protected boolean silence() {
                server.isSilent = true;
                return true;
            }
        };
        try {
            check.run(tck);
        } finally {
            tck.closeStores();
        }
    }

    private static final class Server implements ManifestStore {
        private final Flaw flaw;
        private final CyclicBarrier twoHaveCompared = new CyclicBarrier(2);
        private final CompletableFuture<Void> closed = new CompletableFuture<>();
        private volatile Optional<Stored> stored = Optional.empty();
        private volatile Optional<Stored> cached = Optional.empty();
        private volatile boolean losesAnswer;
        private volatile boolean isSilent;
        private int writes;

        Server(Flaw flaw) {
            this.flaw = flaw;
        }

        @Override
        public String location() {
            return "broken";
        }

        @Override
        public Optional<Stored> read(Duration timeout) throws Exception {
            if (isSilent && flaw == Flaw.TAKES_SILENCE_FOR_MISSING) {
                return Optional.empty();
            }
            awaitAnswer(timeout);
            if (flaw == Flaw.CACHES_READS) {
                cached = cached.or(() -> stored);
                return cached;
            }
            if (flaw == Flaw.SHOWS_HALF_A_WRITE) {
                return stored.map(whole ->
                        new Stored(Arrays.copyOf(whole.bytes(), whole.bytes().length / 2), whole.version()));
            }
            return stored.filter(found -> flaw != Flaw.TAKES_EMPTY_FOR_MISSING || found.bytes().length > 0);
        }

        private void awaitAnswer(Duration timeout) throws Exception {
            if (!isSilent) {
                return;
            }
            if (flaw == Flaw.IGNORES_INTERRUPTS) {
                closed.copy().orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS).join();
            } else {
                closed.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
            }
            throw new TimeoutException();
        }

        @Override
        public String version(Duration timeout) throws Exception {
            String version = ManifestStore.super.version(timeout);
            return flaw == Flaw.TELLS_ANOTHER_VERSION_WITHOUT_A_READ ? '"' + version + '"' : version;
        }

        @Override
        public Optional<String> replace(String expected, byte[] bytes, Duration timeout) throws Exception {
            awaitAnswer(timeout);
            if (flaw == Flaw.COMPARES_AND_WRITES_IN_TWO_STEPS) {
                boolean isMet = isMet(expected);
                twoHaveCompared.await();
                return isMet ? Optional.of(write(bytes)) : Optional.empty();
            }
            Optional<String> version = compareAndWrite(expected, bytes);
            if (!losesAnswer) {
                return version;
            }
            losesAnswer = false;
            if (flaw == Flaw.REPEATS_A_WRITE) {
                return compareAndWrite(expected, bytes);
            }
            throw flaw == Flaw.CALLS_A_LOST_ANSWER_UNAVAILABLE
                    ? new LeaseUnavailableException("reset")
                    : new IOException("reset");
        }

        private synchronized Optional<String> compareAndWrite(String expected, byte[] bytes) {
            return isMet(expected) ? Optional.of(write(bytes)) : Optional.empty();
        }

        private boolean isMet(String expected) {
            boolean isIgnored = expected.equals(ABSENT)
                    ? flaw == Flaw.CREATES_OVER_AN_OBJECT
                    : flaw == Flaw.IGNORES_THE_VERSION || flaw == Flaw.LETS_THE_OLD_WRITER_IN;
            return isIgnored || stored.map(Stored::version).orElse(ABSENT).equals(expected);
        }

        private synchronized String write(byte[] bytes) {
            byte[] kept = flaw == Flaw.STORES_TEXT
                    ? new String(bytes, StandardCharsets.UTF_8).getBytes(StandardCharsets.UTF_8)
                    : Arrays.copyOf(bytes, flaw == Flaw.TRUNCATES ? Math.min(bytes.length, 1 << 20) : bytes.length);
            writes++;
            String version = Integer.toString(flaw == Flaw.TAKES_THE_LENGTH_AS_VERSION ? bytes.length : writes);
            stored = Optional.of(new Stored(kept, version));
            return version;
        }

        @Override
        public void requireConditions(Duration timeout) {
            if (flaw == (stored.isEmpty() ? Flaw.CREATES_THE_OBJECT_TO_PROBE : Flaw.OVERWRITES_THE_OBJECT_TO_PROBE)) {
                write(new byte[1]);
            }
        }

        @Override
        public void close() {
            closed.complete(null);
        }
    }
}
