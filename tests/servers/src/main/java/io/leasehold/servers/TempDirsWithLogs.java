package io.leasehold.servers;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirDeletionStrategy;
import org.junit.jupiter.api.io.TempDirFactory;
import org.junit.platform.engine.UniqueId;

/** Creates and deletes each {@code @TempDir} as JUnit does, and tells {@link FailureLogs} to which test it belongs. */
public final class TempDirsWithLogs implements TempDirFactory, TempDirDeletionStrategy {

    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext test) {
        Path directory = Directories.createTemporary("junit-");
        logsOf(test).ifPresent(logs -> logs.add(directory));
        return directory;
    }

    /** JUnit deletes the directory before it reports the result. */
    @Override
    public DeletionResult delete(Path directory, AnnotatedElementContext element, ExtensionContext test)
            throws IOException {
        logsOf(test).ifPresent(logs -> logs.rescue(directory));
        return TempDirDeletionStrategy.Standard.INSTANCE.delete(directory, element, test);
    }

    private static Optional<Logs> logsOf(ExtensionContext test) {
        return FailureLogs.of(UniqueId.parse(test.getUniqueId()));
    }
}
