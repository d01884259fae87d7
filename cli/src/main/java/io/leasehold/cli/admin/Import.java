package io.leasehold.cli.admin;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseRecord;
import io.leasehold.cli.base.Console;
import io.leasehold.cli.base.Progress;
import io.leasehold.spi.DaemonThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Publishes a term for the keys of a file, and then for the whole store, in one run of {@code leasehold import}. Restores the minimum holds. */
final class Import {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration PAGE_TIMEOUT = Duration.ofMinutes(2);
    private static final int THREADS = 8;
    private static final int KEYS_PER_BATCH = 1_000;

    /** So many damaged records are named only once. More would fill the memory. */
    private static final int REMEMBERED_DAMAGES = 10_000;

    private final Console console;
    private final LeaseClient client;
    private final LeaseAdmin admin;
    private final long term;
    private final Set<String> damaged = new HashSet<>();
    private long imported;

    Import(Console console, LeaseClient client, long term) {
        this.console = console;
        this.client = client;
        this.admin = client.admin();
        this.term = term;
    }

    /** Returns the lowest term of the store; empty if the provider has none. */
    OptionalLong run(Iterator<String> keys, List<MinimumHold> holds) throws InterruptedException {
        try {
            publishAll(keys);
            if (isRefused()) {
                return OptionalLong.empty();
            }
            OptionalLong lowestTerm = raiseLowestTerm();
            restoreAll(holds); // must come last: a store that a move has closed grants nothing before
            return lowestTerm;
        } catch (LeaseException e) {
            if (imported > 0) {
                console.tell(
                        "the import has stopped after " + imported + " keys; repeat it before you start the holders",
                        Map.of("error", "IncompleteImport", "imported", imported));
            }
            throw e;
        }
    }

    long imported() {
        return imported;
    }

    boolean metDamage() {
        return !damaged.isEmpty();
    }

    /** Whether the store can read the record of no key of the file. Then it is the wrong one, or of an older format, and stays as it is. */
    boolean isRefused() {
        return imported == 0 && metDamage();
    }

    /** The lowest term would cover these keys too. But clients that do not know it read only their records, and operators want to see them. */
    private void publishAll(Iterator<String> keys) throws InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(THREADS, DaemonThreads.named("leasehold-import"));
        try (Progress progress = new Progress(console, "imported")) {
            while (keys.hasNext()) {
                List<Future<?>> batch = new ArrayList<>();
                while (batch.size() < KEYS_PER_BATCH && keys.hasNext()) {
                    ImportFile.Entry entry = ImportFile.Entry.parse(keys.next());
                    batch.add(threads.submit(
                            () -> admin.publishTerm(entry.key(), Math.max(term, entry.minTerm()), TIMEOUT)));
                }
                for (Future<?> answer : batch) {
                    if (answerOf(answer, progress::clear).isPresent()) {
                        imported++;
                    }
                }
                progress.add(batch.size());
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** Empty if the record is damaged. */
    private <T> Optional<T> answerOf(Future<T> answer, Runnable beforeMessage) throws InterruptedException {
        try {
            return Optional.of(answer.get());
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof InvalidLeaseRecordException damage)) {
                throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
            }
            beforeMessage.run();
            name(damage);
            return Optional.empty();
        }
    }

    private OptionalLong raiseLowestTerm() throws InterruptedException {
        console.progress("raising the term of all other keys");
        try {
            return OptionalLong.of(admin.raiseLowestTerm(term, PAGE_TIMEOUT, damage -> {
                console.progress("");
                name(damage);
            }));
        } catch (UnsupportedOperationException e) {
            // holders that name no term find it there when one of the imported keys refuses them
            LeaseRecord unused = admin.publishTerm(LeaseAdmin.CLEANUP, term, TIMEOUT);
            return OptionalLong.empty();
        } finally {
            console.progress("");
        }
    }

    private void restoreAll(List<MinimumHold> holds) throws InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(THREADS, DaemonThreads.named("leasehold-import"));
        try {
            List<Future<Boolean>> answers = holds.stream()
                    .map(hold -> threads.submit(() -> hold.restore(client, Duration.ZERO)))
                    .toList();
            for (int i = 0; i < holds.size(); i++) {
                String key = holds.get(i).key();
                if (answerOf(answers.get(i), () -> {}).equals(Optional.of(false))) {
                    console.tell(
                            "the minimum hold or last run of '" + key
                                    + "' is not restored, because the store has a lease of that key."
                                    + " Repeat the import when that has ended",
                            Map.of("warning", "HoldNotRestored", "key", key));
                }
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private void name(InvalidLeaseRecordException damage) {
        if (!damaged.contains(damage.key())) {
            console.tell(
                    String.valueOf(damage.getMessage()), Map.of("error", "InvalidLeaseRecord", "key", damage.key()));
        }
        if (damaged.size() < REMEMBERED_DAMAGES) {
            damaged.add(damage.key());
        }
    }
}
