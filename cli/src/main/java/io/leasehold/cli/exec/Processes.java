package io.leasehold.cli.exec;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads the state of processes from {@code /proc}, see proc(5). On other systems, there seem to be none. */
final class Processes {

    private static final Set<String> CRON = Set.of("cron", "crond", "anacron", "CRON");

    private static final int MAX_LISTINGS = 50;

    private Processes() {}

    /**
     * One process.
     *
     * @param name of its program. Its arguments are left out, because they may have secrets
     * @param isRunning false if it only waits to be reaped
     */
    record Stat(long pid, String name, long parent, long group, long session, boolean isRunning) {
        @Override
        public String toString() {
            return name + " (" + pid + ")";
        }
    }

    /** Empty if the process is gone. */
    static Optional<Stat> stat(long pid) {
        try {
            String line = new String(Files.readAllBytes(Path.of("/proc/" + pid + "/stat")), StandardCharsets.UTF_8);
            int endOfName = line.lastIndexOf(") ");
            if (endOfName < 0) {
                return Optional.empty();
            }
            String[] fields = line.substring(endOfName + 2).split(" ", -1);
            boolean hasThreads = Integer.parseInt(fields[17]) > 1;
            return Optional.of(new Stat(
                    pid,
                    line.substring(line.indexOf('(') + 1, endOfName),
                    Long.parseLong(fields[1]),
                    Long.parseLong(fields[2]),
                    Long.parseLong(fields[3]),
                    hasThreads || !"ZX".contains(fields[0])));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** A process can start another one and end between the listing and its read. So the session is only empty if a listing has no new process. */
    static List<Stat> inSession(long session) {
        Set<Long> seen = new HashSet<>();
        List<Stat> found = List.of();
        for (int before = -1, listings = 0;
                found.isEmpty() && seen.size() > before && listings < MAX_LISTINGS;
                listings++) {
            before = seen.size();
            found = pids().filter(seen::add)
                    .flatMap(pid -> stat(pid).stream())
                    .filter(process -> process.session() == session && process.isRunning())
                    .toList();
        }
        return found;
    }

    static Set<Long> zombiesOf(long parent) {
        return pids().flatMap(pid -> stat(pid).stream())
                .filter(process -> process.parent() == parent && !process.isRunning())
                .map(Stat::pid)
                .collect(Collectors.toSet());
    }

    private static Stream<Long> pids() {
        return Stream.ofNullable(new File("/proc").list())
                .flatMap(Stream::of)
                .filter(name -> Character.isDigit(name.charAt(0)))
                .map(Long::valueOf);
    }

    static boolean isStartedByCron() {
        return Stream.iterate(
                        stat(ProcessHandle.current().pid()),
                        Optional::isPresent,
                        process -> stat(process.orElseThrow().parent()))
                .anyMatch(process -> CRON.contains(process.orElseThrow().name()));
    }
}
