package io.leasehold.examples.store;

import static io.leasehold.examples.support.Child.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.examples.store.StoreProcess.Flaw;
import io.leasehold.examples.store.StoreProcess.Role;
import io.leasehold.examples.support.Child;
import io.leasehold.examples.support.Children;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Kills and pauses the processes of the store. The controls repeat one of these faults without the gate, and one without the pins. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class StoreFaultsTest {

    private static final int FAULTS = 50;

    private enum Fault {
        PAUSE_WRITER_BEFORE_THE_GATE,
        PAUSE_WRITER_BEFORE_IT_DELETES,
        KILL_WRITER_BEFORE_THE_GATE,
        KILL_WRITER_INSIDE_THE_GATE,
        PAUSE_READER_BEFORE_IT_PINS,
        PAUSE_READER_WITH_A_PIN,
        PAUSE_READER_UNTIL_ITS_PIN_EXPIRES,
        KILL_READER_WITH_A_PIN,
        PAUSE_ANYBODY_UNDER_LOAD,
        KILL_ANYBODY_UNDER_LOAD
    }

    private record Answer(Child writer, String text) {}

    @TempDir
    private Path directory;

    @RegisterExtension
    private final Children children = new Children();

    private final long seed = Long.getLong("leasehold.seed", System.nanoTime());
    private final Random random = new Random(seed);

    /** Those that are neither paused nor dead. */
    private final List<Child> writers = new ArrayList<>();

    private Flaw flaw;
    private Child patientReader;
    private Child reader;

    /** Reads all the time. */
    private Child busyReader;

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
        assertThat(new StoreFiles(directory).unlisted()).as("files left over").isEmpty();
        System.out.println(FAULTS + " faults, " + acknowledged().size() + " acknowledged writes");
    }

    @Test
    void withoutTheGateAPausedWriterUndoesTheWriteOfItsSuccessor() throws Exception {
        open(Flaw.NO_GATE);
        Child paused = pauseWriterAt("put", "publish");
        String ofSuccessor = onWriter("put").text();

        assertThat(resumeWriter(paused)).startsWith("acknowledged ");
        assertThat(lostWrites()).map(key -> "acknowledged " + key).containsExactly(ofSuccessor);
    }

    @Test
    void withoutPinsAPausedReaderMissesAFile() throws Exception {
        open(Flaw.NO_PINS);
        List<Path> itsFiles = listedFiles();

        assertThat(readAfterPausedCompaction("pin", "pinned")).isEqualTo("missed");
        assertThat(children.linesAfter("missed "))
                .containsExactly(itsFiles.get(0).toString());
    }

    private void open(Flaw chosen) throws Exception {
        flaw = chosen;
        writers.add(start(Role.WRITER));
        writers.add(start(Role.WRITER));
        patientReader = start(Role.PATIENT_READER);
        write(1);
    }

    private Child start(Role role) throws IOException {
        return children.start(directory, StoreProcess.class, directory.toString(), role.name(), flaw.name());
    }

    private void inject(Fault fault) throws Exception {
        switch (fault) {
            case PAUSE_WRITER_BEFORE_THE_GATE -> {
                Child paused = pauseWriterAt("put", "publish");
                write(1 + random.nextInt(StoreWriter.MAX_SEGMENTS));
                assertThat(resumeWriter(paused)).isEqualTo("refused: StaleTokenException");
            }
            case PAUSE_WRITER_BEFORE_IT_DELETES -> pauseCleaner();
            case KILL_WRITER_BEFORE_THE_GATE -> replace(stopWriterAt("put", "publish"));
            case KILL_WRITER_INSIDE_THE_GATE -> replace(stopWriterAt("put", "published"));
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

    /** The successor compacts, and a reader pins files of both writers, before the old one deletes what it has found. */
    private void pauseCleaner() throws Exception {
        write(StoreWriter.MAX_SEGMENTS);
        Child paused = pauseWriterAt("clean", "inspect");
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
        List<Path> listed = listedFiles();
        write(StoreWriter.MAX_SEGMENTS);
        eventually().until(() -> {
            onWriter("clean");
            return listed.stream().allMatch(Files::notExists);
        });
    }

    private List<Path> listedFiles() throws IOException {
        return new StoreFiles(directory)
                .manifest().stream().map(directory.resolve("segments")::resolve).toList();
    }

    /** Here the sleeps choose the moment and the length of the fault. Nothing depends on them. */
    private void underLoad(boolean kills) throws Exception {
        Child victim = random.nextInt(3) == 0 ? busyReader : onWriter("put").writer();
        writers.forEach(writer -> writer.say("work"));
        Thread.sleep(200 + random.nextInt(500));
        if (!kills) {
            victim.pauseAnywhere();
            Thread.sleep(random.nextLong(2 * StoreProcess.TTL.toMillis()));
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
