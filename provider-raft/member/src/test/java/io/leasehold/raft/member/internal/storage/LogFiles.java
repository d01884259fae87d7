package io.leasehold.raft.member.internal.storage;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/** The files of Ratis's log, to be damaged. */
public final class LogFiles {

    private LogFiles() {}

    public static List<Path> in(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> file.getFileName().toString().startsWith("log_"))
                    .sorted()
                    .toList();
        }
    }

    /** The one that is written. */
    public static Path newest(Path directory) throws IOException {
        return in(directory).stream()
                .filter(file -> file.getFileName().toString().startsWith("log_inprogress_"))
                .max(Comparator.comparing(Path::toString))
                .orElseThrow();
    }

    /** After them a file has only zeros, reserved. */
    public static long endOfEntries(Path log) throws IOException {
        byte[] bytes = Files.readAllBytes(log);
        int end = bytes.length;
        while (end > 0 && bytes[end - 1] == 0) {
            end--;
        }
        return end;
    }

    public static void truncate(Path log, long length) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "rw")) {
            file.setLength(length);
        }
    }

    public static void flip(Path file, long position, int bit) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[(int) position] ^= (byte) (1 << bit);
        Files.write(file, bytes);
    }

    /** The bytes of an entry that could follow the last one. */
    static byte[] nextEntry(Path log) throws IOException {
        List<LogEntryProto> entries = new SegmentFile(log).entries();
        LogEntryProto last = entries.get(entries.size() - 1);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        last.toBuilder().setIndex(last.getIndex() + 1).build().writeDelimitedTo(bytes);
        CRC32C sum = new CRC32C();
        sum.update(bytes.toByteArray());
        new DataOutputStream(bytes).writeInt((int) sum.getValue());
        return bytes.toByteArray();
    }

    /** Writes a part of one more entry into the reserved space. */
    static void tear(Path log, Random random) throws IOException {
        byte[] entry = nextEntry(log);
        try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "rw")) {
            file.seek(new SegmentFile(log).end());
            file.setLength(file.length() + 4096);
            file.write(entry, 0, 1 + random.nextInt(entry.length - Integer.BYTES));
        }
    }

    public static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }
}
