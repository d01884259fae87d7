package io.leasehold.cli.exec;

import io.leasehold.Fence;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs COMMAND as a plain child of this process. When it is stopped, its descendants that this process can still see are stopped too. If
 * this process is killed or stopped, COMMAND runs on.
 */
final class PlainChild extends ChildProcess {

    private final ProcessBuilder builder;
    private final boolean setsKey;
    private @Nullable Process process;

    PlainChild(List<String> command, Map<String, String> environment) {
        this(new ProcessBuilder(command).inheritIO(), true);
        JobEnvironment.ofThisProcess().restore(builder);
        builder.environment().putAll(environment);
    }

    PlainChild(ProcessBuilder builder, boolean setsKey) {
        this.builder = builder;
        this.setsKey = setsKey;
    }

    @Override
    Process process() {
        if (process == null) {
            throw new IllegalStateException("COMMAND was not started");
        }
        return process;
    }

    @Override
    void begin(Fence fence) {
        if (setsKey) {
            builder.environment().put(KEY, fence.key());
        }
        builder.environment().put("LEASEHOLD_TOKEN", fence.token().text());
        builder.environment().put("LEASEHOLD_FENCE", fence.text());
        process = Shell.start(builder);
    }

    @Override
    void signal(String name) {
        String pid = Long.toString(process().pid());
        Process unused = Shell.start(new ProcessBuilder("sh", "-c", "kill -s \"$1\" \"$2\"", "leasehold", name, pid));
    }

    @Override
    void stop(Duration grace) {
        if (process == null) {
            return;
        }
        List<ProcessHandle> all = new ArrayList<>(process().descendants().toList());
        all.add(process().toHandle());
        all.forEach(ProcessHandle::destroy);
        all.forEach(one -> one.onExit()
                .completeOnTimeout(one, grace.toMillis(), TimeUnit.MILLISECONDS)
                .join());
        all.forEach(ProcessHandle::destroyForcibly);
        process().onExit().join();
    }

    @Override
    public void close() {
        stop(Duration.ZERO);
    }
}
