package io.leasehold.repository;

import io.leasehold.LeaseClient;
import io.leasehold.Watch;
import io.leasehold.spring.boot.LeaseholdAutoConfiguration;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.PropertiesPropertySource;
import org.springframework.stereotype.Component;

/** One instance of the application in a {@link Drill}. {@link PageCode} compiles its subclass, which overrides what that drill calls. */
public abstract class DrillInstance {

    /** @param given what the instances share, such as a database */
    public record Setup(String name, LeaseClient leases, DrillWork work, Path directory, List<Object> given) {}

    protected final String name;
    protected final LeaseClient leases;
    protected final Path directory;

    private final Setup setup;
    private final Deque<AutoCloseable> toClose = new ArrayDeque<>();
    private AnnotationConfigApplicationContext spring;

    protected DrillInstance(Setup setup) {
        this.setup = setup;
        name = setup.name();
        leases = setup.leases();
        directory = setup.directory();
    }

    public void start() throws Exception {}

    /** Handles a request for an order, or the scheduled run of this epoch second or number. By default, it leaves the order to a consumer. */
    public void serve(long order) throws Exception {
        setup.work().send(order);
    }

    /** Returns what the application has stored, or whom it lists. */
    public Object read() throws Exception {
        throw new AssertionError("this drill's code has to override read()");
    }

    protected <T> T given(Class<T> type) {
        return setup.given().stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElseThrow();
    }

    protected <T extends AutoCloseable> T closedAtShutdown(T resource) {
        toClose.push(resource);
        return resource;
    }

    /** Starts a thread. The result interrupts it, and waits for its end. */
    protected static Watch onThread(DrillWork.Task task) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        Thread thread = new Thread(() -> {
            try {
                task.run();
            } catch (InterruptedException stopped) {
                Thread.currentThread().interrupt();
            } catch (Exception | Error e) {
                ended.completeExceptionally(e);
            }
            ended.complete(null);
        });
        thread.setDaemon(true);
        thread.start();
        return () -> {
            thread.interrupt();
            ended.join();
        };
    }

    /** Starts the nested components with the starter. The drill may give {@link AutoConfigurations}, and a map of properties. */
    protected void startSpring() {
        spring = closedAtShutdown(new AnnotationConfigApplicationContext());
        spring.setClassLoader(getClass().getClassLoader());
        spring.registerBean(LeaseClient.class, () -> leases);
        componentsOf(getClass()).forEach(spring::register);
        Properties properties = new Properties();
        properties.put("leasehold.strict", "true");
        spring.getEnvironment().getPropertySources().addFirst(new PropertiesPropertySource("drill", properties));
        List<Configurations> automatic =
                new ArrayList<>(List.of(AutoConfigurations.of(LeaseholdAutoConfiguration.class)));
        for (Object given : setup.given()) {
            if (given instanceof AutoConfigurations more) {
                automatic.add(more);
            } else if (given instanceof Map<?, ?> more) {
                properties.putAll(more);
            }
        }
        spring.register(Configurations.getClasses(automatic));
        spring.refresh();
    }

    static Stream<Class<?>> componentsOf(Class<?> page) {
        return Stream.of(page.getDeclaredClasses())
                .filter(type -> AnnotatedElementUtils.hasAnnotation(type, Component.class));
    }

    protected <T> T bean(Class<T> type) {
        return spring.getBean(type);
    }

    void shutDown() throws Exception {
        try (leases) {
            while (!toClose.isEmpty()) {
                toClose.pop().close();
            }
        }
    }
}
