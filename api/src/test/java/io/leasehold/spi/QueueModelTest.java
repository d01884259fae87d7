package io.leasehold.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.HolderId;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseRecord.Waiter;
import io.leasehold.spi.LeaseRules.Moment;
import io.leasehold.spi.LeaseRules.Transition;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Turn;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.spi.WriteLeaseProvider.ReleaseResult;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The queue inside of a record, in every history up to a bound. */
@Tag("integration")
class QueueModelTest {

    @Test
    void r9_5_everyHistoryKeepsTheStatementsAboutTheQueue() {
        QueueModel.Report report = QueueModel.explore(Rules.REAL);
        System.out.println("queue: " + report);
        assertThat(report.states()).isGreaterThan(10_000);
        assertThat(report.seen())
                .containsKeys("JOIN Granted", "JOIN HeldByOther", "JOIN Fenced", "AWAIT Granted", "AWAIT HeldByOther")
                .containsKeys("AWAIT Spent", "AWAIT Fenced", "CONFIRM Granted", "CONFIRM HeldByOther", "handed on");
    }

    @Test
    void whoeverDoesNotFitIntoTheRecordLosesItsPlaceWithTheNextWrite() {
        LeaseRecord record = LeaseRecord.neverUsed("k");
        for (int i = 0; i < 100; i++) {
            Waiter waiter = new Waiter(
                    new LeaseId(0, i), HolderId.of("h" + i), Duration.ofSeconds(1), Optional.empty(), "", Map.of());
            record = LeaseRules.withJoined(
                    record,
                    LeaseRecord.neverUsed(record.key()).toBuilder()
                            .queue(List.of(waiter))
                            .build());
        }
        assertThat(record.queue()).hasSize(100);
        ReleaseRequest other = new ReleaseRequest(record.key(), new LeaseId(1, 1), Optional.empty());
        LeaseRecord written = LeaseRules.release(record, other, Moment.at(Instant.EPOCH))
                .next()
                .orElseThrow();
        assertThat(written.queue())
                .hasSizeBetween(35, 45)
                .isEqualTo(record.queue().subList(0, written.queue().size()));
    }

    @ParameterizedTest
    @EnumSource
    void theModelFindsEveryMistakeThatWasMade(Mistake mistake) {
        assertThatThrownBy(() -> QueueModel.explore(mistake)).isInstanceOf(AssertionError.class);
    }

    /** Rules that are wrong on purpose. */
    enum Mistake implements Rules {
        /** A waiter renews its place with each look, and the holder's heartbeats are refused. */
        A_LOOK_RENEWS_THE_PLACE {
            @Override
            public Transition<AcquireResult> acquire(LeaseRecord record, AcquireRequest request, Moment moment) {
                Transition<AcquireResult> real = REAL.acquire(record, request, moment);
                boolean waits = real.result() instanceof AcquireResult.HeldByOther
                        && record.placeOf(request.leaseId()).isPresent();
                return waits ? new Transition<>(Optional.of(record), real.result()) : real;
            }
        },
        /** Ten dead waiters cost ten claims instead of one. */
        A_TAKEOVER_KEEPS_THE_WAITERS_IN_FRONT {
            @Override
            public Transition<AcquireResult> acquire(LeaseRecord record, AcquireRequest request, Moment moment) {
                return changed(REAL.acquire(record, request, moment), next -> {
                    boolean tookOver = next.generation() > record.generation() && next.term() == record.term();
                    return tookOver ? with(next, without(record.queue(), request.leaseId())) : next;
                });
            }
        },
        /** A delayed request of an attempt that was given up joins again. */
        A_LATER_REQUEST_JOINS {
            @Override
            public Transition<AcquireResult> acquire(LeaseRecord record, AcquireRequest request, Moment moment) {
                boolean later = request.turn().isLater()
                        && record.placeOf(request.leaseId()).isEmpty();
                return REAL.acquire(record, later ? request.withTurn(Turn.JOIN) : request, moment);
            }
        },
        /** Who gives up is granted the key all the same. */
        A_PLACE_IS_KEPT_AFTER_ITS_RELEASE {
            @Override
            public Transition<ReleaseResult> release(LeaseRecord record, ReleaseRequest request) {
                return changed(
                        REAL.release(record, request),
                        next -> next.generation() == record.generation() ? with(next, record.queue()) : next);
            }
        },
        /** The first waiter may be gone, and everybody would wait for a whole ttl. */
        A_RELEASE_GRANTS_A_WHOLE_TTL {
            @Override
            public Transition<ReleaseResult> release(LeaseRecord record, ReleaseRequest request) {
                return changed(
                        REAL.release(record, request),
                        next -> next.toBuilder().claim(Duration.ZERO).build());
            }
        },
        /** The last who came is served first. */
        A_RELEASE_GRANTS_TO_THE_LAST {
            @Override
            public Transition<ReleaseResult> release(LeaseRecord record, ReleaseRequest request) {
                List<Waiter> reversed = new ArrayList<>(record.queue());
                java.util.Collections.reverse(reversed);
                return REAL.release(with(record, reversed), request);
            }
        },
        /** Waiters below a new term are granted leases that are fenced at once. */
        A_HIGHER_TERM_KEEPS_THE_QUEUE {
            @Override
            public Transition<LeaseRecord> publishTerm(LeaseRecord record, long term) {
                return changed(REAL.publishTerm(record, term), next -> with(next, record.queue()));
            }
        },
        /** The holder frees the key and does not know that somebody waits. */
        THE_FIRST_WAITER_JOINS_BESIDE_THE_RECORD {
            @Override
            public boolean mayJoinBeside(LeaseRecord record) {
                return record.namesLease();
            }
        },
        /** A waiter leaves that does not know of its place. */
        A_PLACE_BESIDE_THE_RECORD_IS_KEPT_AFTER_ITS_RELEASE {
            @Override
            public LeaseRecord withJoined(LeaseRecord record, LeaseRecord joined) {
                LeaseRecord forgetful = record.toBuilder().withoutLastReleased().build();
                return with(record, REAL.withJoined(forgetful, joined).queue());
            }
        },
        /** A waiter that nobody has seen yet outlives a higher term. */
        A_WAITER_BESIDE_THE_RECORD_HAS_NO_TERM {
            @Override
            public LeaseRecord withJoined(LeaseRecord record, LeaseRecord joined) {
                return REAL.withJoined(
                        record, joined.toBuilder().term(record.term()).build());
            }
        };

        private static LeaseRecord with(LeaseRecord record, List<Waiter> queue) {
            return record.toBuilder().queue(queue).build();
        }

        private static List<Waiter> without(List<Waiter> queue, LeaseId gone) {
            return queue.stream()
                    .filter(waiter -> !waiter.leaseId().equals(gone))
                    .toList();
        }

        private static <R> Transition<R> changed(Transition<R> real, UnaryOperator<LeaseRecord> change) {
            return new Transition<>(real.next().map(change), real.result());
        }
    }
}
