package io.leasehold.move;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.ConclusiveRead;
import io.leasehold.internal.InGracePeriod;
import io.leasehold.internal.SeatKeys;
import io.leasehold.internal.move.MoveRecord;
import io.leasehold.spi.Deadline;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/** What has to be done around the closing of the old store, before the new one may decide alone. */
final class Handover {

    /** The attribute in which a scheduled job notes its last run. */
    private static final String LAST_RUN = "firing";

    private static final Duration PAUSE = Duration.ofMillis(200);
    private static final Duration REPORT_AGAIN = Duration.ofSeconds(10);

    private final MoveParty old;
    private final MoveParty next;
    private final MoveRecord move;

    Handover(MoveParty old, MoveParty next, MoveRecord move) {
        this.old = old;
        this.next = next;
        this.move = move;
    }

    /**
     * Waits for proof that nobody holds a key in the old store alone. The raised term ends such a lease at its next heartbeat.
     *
     * @return the records of those that are still there after two of their ttl
     */
    List<LeaseRecord> awaitHoldersOfOldAlone(Consumer<String> progress) throws InterruptedException {
        List<LeaseRecord> left = findHoldersOfOldAlone(progress);
        Duration longestTtl = left.stream()
                .map(LeaseRecord::ttl)
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
        Deadline deadline =
                new Deadline(longestTtl.multipliedBy(2), old.client().clock());
        Deadline quiet = new Deadline(Duration.ZERO, old.client().clock());
        while (!left.isEmpty()) {
            if (quiet.isOver()) {
                quiet = new Deadline(REPORT_AGAIN, old.client().clock());
                progress.accept("waiting for at most %s until these leases in the old store have ended: '%s' of %s%s"
                        .formatted(
                                Durations.text(
                                        Duration.ofSeconds(deadline.left().toSeconds())),
                                left.get(0).key(),
                                left.get(0).holder().orElseThrow(),
                                left.size() > 1 ? ", and " + (left.size() - 1) + " more" : ""));
            }
            boolean isLastRound = deadline.isOver();
            Queue<LeaseRecord> still = new ConcurrentLinkedQueue<>();
            old.inParallel(left, record -> afterTry(record).ifPresent(still::add));
            left = still.stream().sorted(Comparator.comparing(LeaseRecord::key)).toList();
            if (isLastRound || left.isEmpty()) {
                break;
            }
            old.pause(PAUSE);
        }
        return left;
    }

    /** Waits for the end of a grace period, during which the old store may not show a holder. */
    private List<LeaseRecord> findHoldersOfOldAlone(Consumer<String> progress) throws InterruptedException {
        while (true) {
            ConclusiveRead read = new ConclusiveRead(old.client(), LeaseSpec.DEFAULT_TTL);
            List<LeaseRecord> found = old.find(this::isHeldInOldAlone);
            try {
                read.checkWholeStore();
                return found;
            } catch (LeaseUnavailableException e) {
                Duration left = InGracePeriod.causeOf(e).orElseThrow(() -> e).left();
                progress.accept("waiting for " + Durations.rounded(left) + " until the old store's grace period ends");
                old.pause(Durations.max(PAUSE, left));
            }
        }
    }

    private boolean isHeldInOldAlone(LeaseRecord record) {
        return record.namesLease() && move.markIn(record.attributes()).isEmpty();
    }

    /** Only a grant proves that a holder is dead. It keeps the attributes, which may note a scheduled run. */
    private Optional<LeaseRecord> afterTry(LeaseRecord held) throws InterruptedException {
        Optional<LeaseRecord> now = old.client().inspect(held.key()).filter(this::isHeldInOldAlone);
        if (now.isEmpty()) {
            return now;
        }
        LeaseSpec spec = old.spec(held.key(), now.get().term(), now.get().attributes());
        // nobody works under a minimum hold, so one that is long over need not be watched in full
        Optional<Lease> freed =
                old.client().tryAcquire(LeaseRules.isMinimumHold(now.get()) ? spec.waitOutDeadHolder() : spec);
        freed.ifPresent(Lease::close);
        return freed.isPresent() ? Optional.empty() : now;
    }

    /** Two things outlast a lease: which seats of a group may be taken, and which scheduled run was the last. */
    void copyWhatRecipesRemember() throws InterruptedException {
        next.inParallel(old.find(found -> SeatKeys.isSize(found.key()) || notesRunInOldAlone(found)), record -> {
            if (SeatKeys.isSize(record.key())) {
                copySize(record);
            } else {
                copyNote(record);
            }
        });
    }

    /** Must precede the closing. That leaves these records with the old store's lowest term, so a cleanup may delete them while their seats are taken. */
    void copySizes() throws InterruptedException {
        next.inParallel(old.find(found -> SeatKeys.isSize(found.key())), this::copySize);
    }

    private void copySize(LeaseRecord size) throws InterruptedException {
        LeaseRecord unused = next.client().admin().publishTerm(size.key(), move.term() + 1, MoveParty.TIMEOUT);
    }

    private boolean notesRunInOldAlone(LeaseRecord record) {
        return record.attributes().containsKey(LAST_RUN)
                && move.markIn(record.attributes()).isEmpty();
    }

    /** Whoever has the key in the new store now, or has had it in the old one since, writes a later note. */
    private void copyNote(LeaseRecord noted) throws InterruptedException {
        Optional<LeaseRecord> present = next.client().inspect(noted.key());
        boolean isMissing = present.filter(record -> record.attributes().equals(noted.attributes()))
                .isEmpty();
        if (isMissing
                && old.client()
                        .inspect(noted.key())
                        .filter(this::notesRunInOldAlone)
                        .isPresent()) {
            long term = Math.max(move.term(), present.map(LeaseRecord::term).orElse(1L));
            next.client()
                    .tryAcquire(next.spec(noted.key(), term, noted.attributes()))
                    .ifPresent(Lease::close);
        }
    }
}
