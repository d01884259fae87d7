package io.leasehold.local;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseId;
import io.leasehold.recordstore.RecordStoreProvider.Observations;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Observations that outlive the process, for commands that try once and end: one small file per key with the boot, the time since
 * that boot, and the mark. Time since boot also runs while the machine is suspended, and so does a holder's belief on this host.
 *
 * <p>A mark never comes back after another one, so a file that is lost, damaged or replaced by a concurrent process's older
 * sighting makes a contender wait longer, never shorter. What cannot be read or written counts as not seen.
 *
 * @param scope the boot and the namespaces of this process
 */
record FileObservations(Path directory, LeaseClock clock, String scope) implements Observations {

    /** How far a reading of boot time may be behind the truth, see {@link LeaseClock#bootNanos()}. */
    private static final Duration RESOLUTION = Duration.ofMillis(10);

    /** Empty if this platform does not tell which boot it is, or the directory cannot be made. */
    static Optional<FileObservations> in(Path directory, LeaseClock clock, ProcessTable processes) {
        try {
            String scope = processes.scope();
            Files.createDirectories(directory);
            return Optional.of(new FileObservations(directory, clock, scope));
        } catch (IOException e) {
            return Optional.empty(); // observations in memory are always there, too
        }
    }

    @Override
    public Duration unchangedFor(String key, String mark, Duration age) {
        OptionalLong now = clock.bootNanos();
        if (now.isEmpty()) {
            return Duration.ZERO;
        }
        Path file = directory.resolve(LeaseDirectory.hash(key) + ".seen");
        long first = firstSeen(file, mark);
        if (first > now.getAsLong()) {
            remember(file, scope + " " + now.getAsLong() + " " + mark);
            return Duration.ZERO;
        }
        Duration seen = Duration.ofNanos(now.getAsLong() - first).minus(RESOLUTION);
        return seen.isNegative() ? Duration.ZERO : seen;
    }

    /** The end of time if this mark was not seen before. */
    private long firstSeen(Path file, String mark) {
        try {
            String[] parts = Files.readString(file).split(" ", 3);
            boolean isSame = parts.length == 3 && parts[0].equals(scope) && parts[2].equals(mark);
            return isSame ? Long.parseLong(parts[1]) : Long.MAX_VALUE;
        } catch (IOException | NumberFormatException e) {
            return Long.MAX_VALUE;
        }
    }

    private static void remember(Path file, String sighting) {
        String random = HexFormat.of().toHexDigits(LeaseId.random().low());
        Path temporary = file.resolveSibling(file.getFileName() + "." + random);
        try {
            Files.writeString(temporary, sighting);
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            temporary.toFile().delete(); // not remembered means waiting longer
        }
    }
}
