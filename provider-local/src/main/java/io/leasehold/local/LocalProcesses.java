package io.leasehold.local;

import io.leasehold.internal.Internal;
import io.leasehold.recordstore.RecordStoreProvider.HolderWitness;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/**
 * Tells the command line what {@code file:} knows about the process that a record names.
 *
 * @hidden
 */
@Internal
@NullMarked
public final class LocalProcesses {

    private static final HolderWitness WITNESS = new ProcessTable(Path.of("/proc")).witness(0, reason -> {});

    private LocalProcesses() {}

    /** {@return false if it may have ended, also if it is of another container or boot} */
    public static boolean isRunning(String process) {
        return !isGone(process)
                && WITNESS.identity()
                        .map(own -> own.replaceFirst("(:\\d+){2}$", ":"))
                        .filter(process::startsWith)
                        .isPresent();
    }

    /** {@return true only if it has surely ended} */
    public static boolean isGone(String process) {
        return WITNESS.isProvablyGone(process);
    }
}
