package io.leasehold.cli.exec;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Remembers which processes of COMMAND have got TERM, because many programs abort their shutdown at a second one. */
final class StoppingProcesses {

    private final ChildProcess child;

    /** Unlike a pid, a handle never stands for a later process. */
    private final Set<ProcessHandle> stopping = ConcurrentHashMap.newKeySet();

    StoppingProcesses(ChildProcess child) {
        this.child = child;
    }

    /** Forwards a signal to the process group of COMMAND. Any thread may call it. */
    void forward(String signal) {
        if (signal.equals("TERM")) { // must precede the signal: a process that starts in answer to it has not got it
            child.running().stream()
                    .filter(process -> process.group() == process.session())
                    .forEach(process -> ProcessHandle.of(process.pid()).ifPresent(stopping::add));
        }
        child.signal(signal);
    }

    boolean hasBegun() {
        return !stopping.isEmpty();
    }

    /** The processes that have got TERM and still run. */
    List<Processes.Stat> running() {
        return child.running().stream().filter(this::hasGotTerm).toList();
    }

    private boolean hasGotTerm(Processes.Stat process) {
        return ProcessHandle.of(process.pid()).filter(stopping::contains).isPresent();
    }

    /** Sends TERM to the other processes, and returns them. Spares the descendants of a stopping process, which may do its last work. */
    List<Processes.Stat> terminateOthers() {
        List<Processes.Stat> all = child.running();
        Set<Long> spared = new HashSet<>();
        all.stream().filter(this::hasGotTerm).forEach(process -> spare(process, all, spared));
        List<Processes.Stat> others =
                all.stream().filter(process -> !spared.contains(process.pid())).toList();
        others.stream()
                .flatMap(process -> ProcessHandle.of(process.pid()).stream())
                .filter(stopping::add)
                .forEach(ProcessHandle::destroy);
        return others;
    }

    private static void spare(Processes.Stat parent, List<Processes.Stat> all, Set<Long> spared) {
        if (spared.add(parent.pid())) {
            all.stream()
                    .filter(process -> process.parent() == parent.pid())
                    .forEach(process -> spare(process, all, spared));
        }
    }

    /** Sends KILL to the processes that have got TERM and still run. */
    void kill() {
        running().forEach(process -> ProcessHandle.of(process.pid()).ifPresent(ProcessHandle::destroyForcibly));
    }
}
