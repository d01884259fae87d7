package io.leasehold.servers;

import java.nio.file.Path;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirFactory;
import org.junit.platform.engine.UniqueId;

/** Creates each {@code @TempDir} as JUnit does, and tells {@link FailureLogs} to which test it belongs. */
public final class TempDirsWithLogs implements TempDirFactory {

    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(TempDirsWithLogs.class);

    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext test) {
        Path directory = Directories.createTemporary("junit-");
        FailureLogs.of(UniqueId.parse(test.getUniqueId())).ifPresent(logs -> {
            logs.add(directory);
            // JUnit deletes the directory before it reports the result. It closes this entry first, because it is the
            // later one.
            test.getStore(NAMESPACE).put(directory, (AutoCloseable) () -> logs.rescue(directory));
        });
        return directory;
    }
}
