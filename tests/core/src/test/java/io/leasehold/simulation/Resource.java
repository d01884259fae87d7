package io.leasehold.simulation;

import io.leasehold.Fence;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.FencingGate;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/** A counter behind the production gate. Holders read it when they begin and write it when they end, so a late write would lose others. */
final class Resource {

    private final World world;
    private final FencingGate gate = FencingGate.inMemory();
    private long value;
    private long confirmedWrites;

    Resource(World world) {
        this.world = world;
    }

    /** Reads the counter, and returns the write of the next value. */
    Runnable read(Fence fence) {
        OptionalLong seen = through(fence, () -> value);
        return () -> seen.ifPresent(before -> {
            if (through(fence, () -> value = before + 1).isPresent() && value != ++confirmedWrites) {
                world.fail(Check.LOST_WRITE, "the counter is %d after %d writes", value, confirmedWrites);
            }
        });
    }

    private OptionalLong through(Fence fence, LongSupplier access) {
        try {
            return OptionalLong.of(gate.write(fence, access::getAsLong));
        } catch (StaleTokenException e) {
            world.count("stale tokens refused by the gate");
            return OptionalLong.empty();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }
}
