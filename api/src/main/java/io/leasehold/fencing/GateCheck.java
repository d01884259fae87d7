package io.leasehold.fencing;

import io.leasehold.Fence;
import io.leasehold.StaleTokenException;
import org.jspecify.annotations.Nullable;

/** Rule 3.6, once for all gates. */
final class GateCheck {

    private GateCheck() {}

    /** Refuses a smaller token than the highest, and the same token with another lease id. */
    static void require(Fence fence, @Nullable Fence highest) {
        if (highest == null) {
            return;
        }
        int order = fence.token().compareTo(highest.token());
        if (order < 0 || (order == 0 && !fence.leaseId().equals(highest.leaseId()))) {
            throw new StaleTokenException(fence, highest);
        }
    }

    /** The same for a gate that may have been pruned: the floors stand in for a missing entry. */
    static void require(Fence fence, @Nullable Fence highest, Floors floors) {
        if (highest == null) {
            floors.require(fence);
        }
        require(fence, highest);
    }

    static IllegalStateException reentered(Fence fence) {
        return new IllegalStateException(
                "a write of this gate already runs in this thread; fence " + fence + " cannot pass inside it");
    }
}
