package io.leasehold.raft.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.raft.RaftMember;
import io.leasehold.raft.member.internal.storage.Disk;
import io.leasehold.raft.member.internal.storage.LogFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.ratis.util.FileUtils;

/** Disks of members that can be slow, fail, or lose their power; see {@code disk.c}. Needs Linux and a C compiler. */
final class FaultyDisk {

    private static final int SECTOR = 512;

    private final Path directory;
    private final Path library;

    FaultyDisk(Path directory) throws IOException, InterruptedException {
        this.directory = directory.toRealPath();
        this.library = this.directory.resolve("disk.so");
        Path source = directory.resolve("disk.c");
        try (InputStream in = Objects.requireNonNull(getClass().getResourceAsStream("disk.c"))) {
            Files.copy(in, source);
        }
        run("cc", "-shared", "-fPIC", "-o", library.toString(), source.toString());
    }

    static void run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor())
                .as("%s: %s", String.join(" ", command), said)
                .isZero();
    }

    /** Where a member runs on such a disk. */
    MemberProcess.Place place(RaftMember member) {
        try {
            return new MemberProcess.Place(
                    directory.resolve(member.id()),
                    List.of(),
                    Map.of(
                            "LD_PRELOAD", library.toString(),
                            "DISK_FAULT", fault(member).toString(),
                            "DISK_DATA", data(member).toString(),
                            "DISK_NOTES", Files.createDirectories(notes(member)).toString()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Takes a number of milliseconds for each fsync, or {@code fail}. */
    Path fault(RaftMember member) {
        return directory.resolve(member.id() + ".fault");
    }

    private Path data(RaftMember member) {
        return MemberProcess.Place.in(directory.resolve(member.id())).data();
    }

    private Path notes(RaftMember member) {
        return directory.resolve(member.id() + ".notes");
    }

    /**
     * Drops or tears what a member that was killed had not fsynced.
     *
     * @return how many files of its log have lost bytes
     */
    int losePower(RaftMember member, Random random) throws IOException {
        int torn = 0;
        for (Path note : Disk.list(notes(member))) {
            if (note.toFile().getName().startsWith("renamed-")) {
                List<String> renames = Files.readAllLines(note);
                int kept = random.nextInt(renames.size() + 1);
                for (int i = renames.size() - 1; i >= kept; i--) {
                    undoRename(renames.get(i).split("\t", -1));
                }
            }
        }
        try (Stream<Path> files = Files.walk(data(member))) {
            for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                Path note = notes(member).resolve("written-" + Files.getAttribute(file, "unix:ino"));
                String offset = Files.exists(note) ? Files.readString(note) : "";
                if (!offset.isEmpty()
                        && tear(file, Integer.parseInt(offset), random)
                        && file.toFile().getName().startsWith("log_")) {
                    torn++;
                }
            }
        }
        forgetWrites(member);
        return torn;
    }

    /** As if the system had written everything, or the disk were another one. */
    void forgetWrites(RaftMember member) throws IOException {
        FileUtils.deleteFully(notes(member));
        Files.createDirectory(notes(member));
    }

    private static void undoRename(String[] rename) throws IOException {
        Path from = Path.of(rename[0]);
        Path to = Path.of(rename[1]);
        Path replaced = Path.of(rename[2]);
        if (Files.exists(to) && !Files.exists(from)) {
            Files.move(to, from);
            if (Files.exists(replaced)) {
                Files.move(replaced, to);
            }
        }
    }

    /** Returns whether a byte was lost. */
    private static boolean tear(Path file, int unsynced, Random random) throws IOException {
        byte[] before = Files.readAllBytes(file);
        int end = (int) LogFiles.endOfEntries(file);
        if (end <= unsynced) {
            return false;
        }
        byte[] bytes = before.clone();
        int cut = unsynced + random.nextInt(end - unsynced);
        switch (random.nextInt(4)) {
            case 0 -> Arrays.fill(bytes, unsynced, end, (byte) 0);
            case 1 -> Arrays.fill(bytes, cut, end, (byte) 0);
            case 2 -> bytes = Arrays.copyOf(bytes, cut);
            default -> {
                int sector = cut - cut % SECTOR;
                Arrays.fill(bytes, Math.max(sector, unsynced), Math.min(sector + SECTOR, end), (byte) 0);
            }
        }
        Files.write(file, bytes);
        return !Arrays.equals(before, bytes);
    }
}
