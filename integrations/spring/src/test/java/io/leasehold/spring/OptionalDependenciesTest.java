package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.core.task.AsyncTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.util.ClassUtils;

/** An application that has only spring-context can use leases. */
class OptionalDependenciesTest {

    private static final String REQUIRED_JARS =
            "(leasehold|spring-(aop|beans|context|core|expression|jcl)|commons-logging|micrometer|slf4j|caffeine)-.*";

    static class Job {
        @Leased("k")
        String keyOn(AsyncTaskExecutor executor) throws Exception {
            return executor.submit(() -> CurrentLease.fence().key()).get();
        }
    }

    public static class Application implements Callable<String> {
        @Override
        public String call() throws Exception {
            new LeaseHints().registerHints(new RuntimeHints(), getClass().getClassLoader());
            try (Instance instance =
                    Instance.of(UUID.randomUUID().toString(), Job.class, ThreadPoolTaskExecutor.class)) {
                return instance.bean(Job.class).keyOn(instance.bean(AsyncTaskExecutor.class));
            }
        }
    }

    @Test
    void hintsMethodsAndExecutorsNeedNoOptionalDependency() throws Exception {
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader loader = new URLClassLoader(requiredClassPath(), ClassLoader.getPlatformClassLoader())) {
            Thread.currentThread().setContextClassLoader(loader);
            assertThat(ClassUtils.isPresent("org.springframework.jdbc.core.JdbcTemplate", loader))
                    .isFalse();
            Callable<?> application = (Callable<?>) loader.loadClass(Application.class.getName())
                    .getConstructor()
                    .newInstance();
            assertThat(application.call()).isEqualTo("k");
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    private static URL[] requiredClassPath() throws Exception {
        List<URL> required = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            Path path = Path.of(entry);
            if (!entry.endsWith(".jar") || path.getFileName().toString().matches(REQUIRED_JARS)) {
                required.add(path.toUri().toURL());
            }
        }
        return required.toArray(URL[]::new);
    }
}
