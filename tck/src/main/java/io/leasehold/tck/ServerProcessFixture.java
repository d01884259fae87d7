package io.leasehold.tck;

/** A fixture whose back end is one process. It can pause, restart and kill that. */
public interface ServerProcessFixture extends LeaseProviderFixture {

    /** {@return the server, which runs} */
    ServerProcess process();

    @Override
    default void pauseBackend() {
        process().pause();
    }

    @Override
    default void resumeBackend() {
        process().resume();
    }

    @Override
    default void restartBackend() {
        process().restart();
    }

    @Override
    default void killBackend() {
        process().killAndRestart();
    }
}
