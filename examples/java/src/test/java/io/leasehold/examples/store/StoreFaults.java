package io.leasehold.examples.store;

import static io.leasehold.examples.support.Child.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Durations;
import io.leasehold.examples.store.StoreProcess.Flaw;
import io.leasehold.examples.store.StoreProcess.Role;
import io.leasehold.examples.support.Child;
import io.leasehold.examples.support.Children;
import io.leasehold.manifest.FencedManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Kills and pauses the processes of the store. The controls repeat one of these faults without the fence, and one without the pins. */
abstract class StoreFaults {

    private static final int FAULTS = 50;

    private enum Fault {
        PAUSE_WRITER_BEFORE_IT_COMMITS,
        PAUSE_WRITER_WHOSE_ANSWER_IS_LOST,
        PAUSE_WRITER_BEFORE_IT_LISTS,
        PAUSE_WRITER_BEFORE_IT_DELETES,
        KILL_WRITER_BEFORE_IT_COMMITS,
        KILL_WRITER_WHOSE_ANSWER_IS_LOST,
        PAUSE_READER_BEFORE_IT_PINS,
        PAUSE_READER_WITH_A_PIN,
        PAUSE_READER_UNTIL_ITS_PIN_EXPIRES,
        KILL_READER_WITH_A_PIN,
        PAUSE_ANYBODY_UNDER_LOAD,
        KILL_ANYBODY_UNDER_LOAD
    }

    private record Answer(Child writer, String text) {}

    @TempDir
    Path directory;

    @RegisterExtension
    private final Children children = new Children();

    private final long seed = Long.getLong("leasehold.seed", System.nanoTime());
    private final Random random = new Random(seed);

    /** Those that are neither paused nor dead. */
    private final List<Child> writers = new ArrayList<>();

    private Storage storage;
    private Duration slowestSuccessor = Duration.ZERO;
    private Flaw flaw;
    private Child patientReader;
    private Child reader;

    /** Reads all the time. */
    private Child busyReader;

    /** The place of the data, new for each test. */
    abstract String data();

    /** The URI of the leases. */
    abstract String leases();

    abstract Duration ttl();

    @Test
    void noAcknowledgedWriteIsLostAndNoReaderMissesAFile() throws Exception {
        System.out.println("the faults come in the order of -Dleasehold.seed=" + seed);
        open(Flaw.NONE);
        reader = start(Role.READER);
        busyReader = start(Role.READER);
        busyReader.say("work");
        List<Fault> faults = new ArrayList<>();
        for (int number = 0; number < FAULTS; number++) {
            faults.add(Fault.values()[number % Fault.values().length]);
        }
        Collections.shuffle(faults, random);

        for (Fault fault : faults) {
            write(1 + random.nextInt(StoreWriter.MAX_SEGMENTS)); // so that some faults meet a compaction
            inject(fault);
            assertThat(lostWrites()).as("lost after %s", fault).isEmpty();
            assertThat(children.linesAfter("missed "))
                    .as("missed after %s", fault)
                    .isEmpty();
        }

        busyReader.awaitLine("works");
        rest(busyReader);
        assertThat(children.linesAfter("vanished ")).isEmpty();
        assertThat(children.linesAfter("damaged ")).isEmpty();
        assertThat(children.linesAfter("Exception in thread")).isEmpty();
        eventually().until(() -> onWriter("clean").text().equals("kept 0"));
        assertThat(storage.list()).as("segments left over").isSubsetOf(listedFiles());
        assertThat(children.linesAfter("lost an answer")).isNotEmpty();
        System.out.printf(
                "%d faults, %d lost answers, %d acknowledged writes; the slowest successor committed after %d ms, with a ttl of %d ms%n",
                FAULTS,
                children.linesAfter("lost an answer").size(),
                acknowledged().size(),
                slowestSuccessor.toMillis(),
                ttl().toMillis());
    }

    @Test
    void withoutTheFenceAPausedWriterUndoesTheWriteOfItsSuccessor() throws Exception {
        open(Flaw.NO_FENCE);
        Child paused = pauseWriterAt("put", "commit");
        String ofSuccessor = onWriter("put").text();

        assertThat(resumeWriter(paused)).startsWith("acknowledged ");
        assertThat(lostWrites()).map(key -> "acknowledged " + key).containsExactly(ofSuccessor);
    }

    @Test
    void withoutPinsAPausedReaderMissesAFile() throws Exception {
        open(Flaw.NO_PINS);
        List<String> itsFiles = listedFiles();

        assertThat(readAfterPausedCompaction("pin", "pinned")).isEqualTo("missed");
        assertThat(children.linesAfter("missed ")).containsExactly(itsFiles.get(0));
    }

    private void open(Flaw chosen) throws Exception {
        flaw = chosen;
        storage = Storage.open(data());
        writers.add(start(Role.WRITER));
        writers.add(start(Role.WRITER));
        patientReader = start(Role.PATIENT_READER);
        write(1);
    }

    private Child start(Role role) throws IOException {
        return children.start(
                directory, StoreProcess.class, data(), leases(), ttl().toString(), role.name(), flaw.name());
    }

    private void inject(Fault fault) throws Exception {
        switch (fault) {
            case PAUSE_WRITER_BEFORE_IT_COMMITS -> {
                Child paused = overtakeWriterAt("put", "commit");
                write(random.nextInt(StoreWriter.MAX_SEGMENTS));
                assertThat(resumeWriter(paused)).isEqualTo("refused: StaleTokenException");
            }
            case PAUSE_WRITER_WHOSE_ANSWER_IS_LOST ->
                assertThat(resumeWriter(overtakeWriterAt("put", "lost-answer"))).startsWith("acknowledged ");
            case PAUSE_WRITER_BEFORE_IT_LISTS -> // it finds a segment of its successor, which it does not know
                assertThat(resumeWriter(overtakeWriterAt("clean", "list"))).isEqualTo("refused: StaleTokenException");
            case PAUSE_WRITER_BEFORE_IT_DELETES -> pauseCleaner();
            case KILL_WRITER_BEFORE_IT_COMMITS -> replace(stopWriterAt("put", "commit"));
            case KILL_WRITER_WHOSE_ANSWER_IS_LOST -> replace(stopWriterAt("put", "lost-answer"));
            case PAUSE_READER_BEFORE_IT_PINS -> {
                Set<String> before = acknowledged();
                assertThat(keys(readAfterPausedCompaction("pin @tryAcquire", "at tryAcquire")))
                        .containsAll(before);
            }
            case PAUSE_READER_WITH_A_PIN -> {
                Set<String> before = acknowledged();
                assertThat(keys(readAfterPausedCompaction("pin", "pinned"))).containsAll(before);
            }
            case PAUSE_READER_UNTIL_ITS_PIN_EXPIRES -> {
                pin(reader);
                reader.pause();
                deleteListedFiles();
                reader.resume();
                assertThat(reader.ask("read")).isEqualTo("refused: LeaseLostException");
            }
            case KILL_READER_WITH_A_PIN -> {
                pin(reader);
                reader.kill();
                reader = start(Role.READER);
                deleteListedFiles();
            }
            case PAUSE_ANYBODY_UNDER_LOAD -> underLoad(false);
            case KILL_ANYBODY_UNDER_LOAD -> underLoad(true);
        }
    }

    /** Pauses the writer, and returns it when its successor has committed. That may take two ttl. */
    private Child overtakeWriterAt(String command, String point) throws Exception {
        for (Child writer : writers) {
            assertThat(writer.ask("rest")).isEqualTo("resting"); // the start of a JVM is no part of the bound
        }
        Child paused = pauseWriterAt(command, point);
        long start = System.nanoTime();
        write(1);
        Duration took = Duration.ofNanos(System.nanoTime() - start);
        assertThat(took).as("from the pause to the successor's commit").isLessThan(ttl().multipliedBy(2));
        slowestSuccessor = Durations.max(slowestSuccessor, took);
        return paused;
    }

    /** The successor compacts, and a reader pins files of both writers, before the old one deletes what it has found. */
    private void pauseCleaner() throws Exception {
        write(StoreWriter.MAX_SEGMENTS);
        Child paused = pauseWriterAt("clean", "inspectAll");
        write(1);
        Set<String> before = acknowledged();
        pin(patientReader);
        write(StoreWriter.MAX_SEGMENTS);
        // a reader that the machine holds up can make its seat unavailable
        assertThat(resumeWriter(paused)).matches("kept \\d+|refused: Lease(Unavailable|OutcomeUnknown)Exception");
        assertThat(keys(patientReader.ask("read"))).containsAll(before);
    }

    private String readAfterPausedCompaction(String command, String answer) throws Exception {
        assertThat(patientReader.ask(command)).isEqualTo(answer);
        patientReader.pause();
        write(StoreWriter.MAX_SEGMENTS);
        onWriter("clean");
        patientReader.resume();
        if (answer.startsWith("at ")) {
            assertThat(patientReader.ask("go")).isEqualTo("pinned");
        }
        return patientReader.ask("read");
    }

    /** Compacts, and returns when no pin keeps the former files any more. */
    private void deleteListedFiles() throws Exception {
        List<String> listed = listedFiles();
        write(StoreWriter.MAX_SEGMENTS);
        eventually().until(() -> {
            onWriter("clean");
            return Collections.disjoint(listed, storage.list());
        });
    }

    private List<String> listedFiles() throws InterruptedException {
        try (FencedManifest manifest = FencedManifest.of(storage.manifestStore())) {
            return Segments.listedIn(manifest.read().content());
        }
    }

    /** Here the sleeps choose the moment and the length of the fault. Nothing depends on them. */
    private void underLoad(boolean kills) throws Exception {
        Child victim = random.nextInt(3) == 0 ? busyReader : onWriter("put").writer();
        writers.forEach(writer -> writer.say("work"));
        Thread.sleep(200 + random.nextInt(500));
        if (!kills) {
            victim.pauseAnywhere();
            Thread.sleep(random.nextLong(2 * ttl().toMillis()));
            victim.resume();
        } else if (victim == busyReader) {
            victim.kill();
            busyReader = start(Role.READER);
            busyReader.say("work");
        } else {
            replace(victim).say("work");
        }
        Thread.sleep(500);
        for (Child writer : writers) {
            rest(writer);
        }
    }

    private static void rest(Child worker) throws InterruptedException {
        assertThat(worker.ask("rest")).isEqualTo("worked");
        assertThat(worker.answer()).isEqualTo("resting");
    }

    private Child stopWriterAt(String command, String point) {
        Answer answer = onWriter(command + " @" + point);
        assertThat(answer.text()).isEqualTo("at " + point);
        return answer.writer();
    }

    private Child pauseWriterAt(String command, String point) throws Exception {
        Child writer = stopWriterAt(command, point);
        writer.pause();
        writers.remove(writer);
        return writer;
    }

    private String resumeWriter(Child writer) throws Exception {
        writer.resume();
        writers.add(writer);
        return writer.ask("go");
    }

    private Child replace(Child writer) throws Exception {
        writer.kill();
        Child next = start(Role.WRITER);
        writers.set(writers.indexOf(writer), next);
        return next;
    }

    private void write(int entries) {
        for (int entry = 0; entry < entries; entry++) {
            assertThat(onWriter("put").text()).startsWith("acknowledged ");
        }
    }

    /** Asks around until one of the processes is the writer. */
    private Answer onWriter(String command) {
        AtomicReference<Answer> answer = new AtomicReference<>();
        eventually().until(() -> {
            for (Child writer : writers) {
                answer.set(new Answer(writer, writer.ask(command)));
                if (!answer.get().text().startsWith("refused: ")) {
                    return true;
                }
            }
            return false;
        });
        return answer.get();
    }

    private static void pin(Child process) {
        eventually().until(() -> process.ask("pin").equals("pinned"));
    }

    private Set<String> lostWrites() throws InterruptedException {
        Set<String> lost = acknowledged();
        pin(patientReader);
        lost.removeAll(keys(patientReader.ask("read")));
        return lost;
    }

    private Set<String> acknowledged() {
        return new HashSet<>(children.linesAfter("acknowledged "));
    }

    private static Set<String> keys(String answer) {
        assertThat(answer).startsWith("keys ");
        return Set.of(answer.substring("keys ".length()).split(" "));
    }
}
