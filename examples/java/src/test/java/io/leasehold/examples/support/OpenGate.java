package io.leasehold.examples.support;

import io.leasehold.Fence;
import io.leasehold.fencing.FencingGate;
import java.util.concurrent.Callable;

/** Lets every fence pass, for the controls. */
public final class OpenGate implements FencingGate {

    @Override
    public <T> T write(Fence fence, Callable<T> write) throws Exception {
        return write.call();
    }
}
