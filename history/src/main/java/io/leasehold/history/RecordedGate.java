package io.leasehold.history;

import io.leasehold.Fence;
import io.leasehold.LeaseClient;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.FencingGate;
import io.leasehold.internal.Internal;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A gate that also writes the resource's own log: what it let pass and what it refused. It records a fence inside the gate's lock,
 * before the write runs, so the log has the order of the gate.
 *
 * @hidden
 */
@Internal
public final class RecordedGate implements FencingGate {

    private final FencingGate gate;
    private final String name;
    private final HistoryRecorder recorder;
    private final Actor actor;

    private RecordedGate(FencingGate gate, String name, HistoryRecorder recorder, Actor actor) {
        this.gate = gate;
        this.name = name;
        this.recorder = recorder;
        this.actor = actor;
    }

    /**
     * Records what a gate does.
     *
     * @param gate decides
     * @param name the gate's name, the same in every process that uses it
     * @param recorder gets the log; its caller closes it
     * @param actor the process that the gate runs in, and a name for the resource
     */
    public static FencingGate of(FencingGate gate, String name, HistoryRecorder recorder, Actor actor) {
        return new RecordedGate(gate, name, recorder, actor);
    }

    @Override
    public <T extends @Nullable Object> T write(Fence fence, Callable<T> write) throws Exception {
        return recorded(fence, write, gate::write);
    }

    @Override
    public <T extends @Nullable Object> T read(Fence fence, Callable<T> read) throws Exception {
        return recorded(fence, read, gate::read);
    }

    @Override
    public long prune(LeaseClient leases, String prefix) throws Exception {
        return gate.prune(leases, prefix);
    }

    /** {@link FencingGate#write} or {@link FencingGate#read}. */
    private interface Access<T extends @Nullable Object> {
        T run(Fence fence, Callable<T> access) throws Exception;
    }

    private <T extends @Nullable Object> T recorded(Fence fence, Callable<T> task, Access<T> access) throws Exception {
        AtomicBoolean passed = new AtomicBoolean();
        try {
            return access.run(fence, () -> {
                passed.set(true);
                recorder.record(actor, new Entry.GatePassed(name, fence));
                return task.call();
            });
        } catch (StaleTokenException e) {
            if (!passed.get()) {
                recorder.record(actor, new Entry.GateRefused(name, fence, e.highest()));
            }
            throw e;
        }
    }
}
