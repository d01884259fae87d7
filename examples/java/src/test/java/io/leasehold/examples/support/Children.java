package io.leasehold.examples.support;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Starts the processes of a test, and kills them after it. */
public final class Children implements AfterEachCallback {

    private final List<Child> all = new ArrayList<>();

    /** Returns at once. What a killed JVM leaves behind stays in the directory. */
    public Child start(Path directory, Class<?> program, String... arguments) throws IOException {
        Child child = Child.start(directory, program, arguments);
        all.add(child);
        return child;
    }

    /** The rest of each line that begins like this, also of the processes that have ended. */
    public List<String> linesAfter(String prefix) {
        return all.stream().flatMap(child -> child.linesAfter(prefix)).toList();
    }

    @Override
    public void afterEach(ExtensionContext context) throws InterruptedException {
        for (Child child : all) {
            child.kill();
        }
    }
}
