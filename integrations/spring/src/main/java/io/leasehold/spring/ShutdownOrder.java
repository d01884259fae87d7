package io.leasehold.spring;

import io.leasehold.LeaseClient;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.config.TaskManagementConfigUtils;

/** Lets Spring decide when the clients of an application stop: after all beans that may still need a lease while they are destroyed. */
final class ShutdownOrder {

    private ShutdownOrder() {}

    /** Spring destroys the beans that depend on a client first, and before them those that depend on these. */
    static void closeClientsLast(ConfigurableListableBeanFactory beans, Collection<String> leasedBeans) {
        List<String> users = new ArrayList<>();
        users.addAll(List.of(beans.getBeanNamesForType(TaskScheduler.class, false, false)));
        users.addAll(List.of(beans.getBeanNamesForType(Executor.class, false, false)));
        users.add(TaskManagementConfigUtils.SCHEDULED_ANNOTATION_PROCESSOR_BEAN_NAME);
        users.add("quartzScheduler"); // of Spring Boot, if there is one
        users.addAll(leasedBeans); // must come last, because the executors still call them while they drain
        for (String client : beans.getBeanNamesForType(LeaseClient.class, false, false)) {
            Set<String> needed = new HashSet<>();
            addDependencies(beans, client, needed); // such as the executor of its requests, which has to outlive it
            users.stream()
                    .filter(user -> !needed.contains(user))
                    .forEach(user -> beans.registerDependentBean(client, user));
        }
    }

    private static void addDependencies(ConfigurableListableBeanFactory beans, String name, Set<String> all) {
        if (all.add(name)) {
            Stream.of(beans.getDependenciesForBean(name)).forEach(next -> addDependencies(beans, next, all));
        }
    }
}
