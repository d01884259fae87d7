package io.leasehold.spring;

import io.leasehold.LeaseClient;
import java.util.function.Consumer;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** One instance of an application. All instances of a test share a back end. */
final class Instance implements AutoCloseable {

    private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

    @Configuration(proxyBeanMethods = false)
    static class Leases {
        @Bean
        static LeasedPostProcessor leased(ObjectProvider<LeaseClient> client, ObjectProvider<LeaseSpecs> specs) {
            return new LeasedPostProcessor(client, specs);
        }
    }

    private Instance(LeaseClient client, Consumer<AnnotationConfigApplicationContext> more, Class<?>... beans) {
        context.registerBean(LeaseClient.class, () -> client);
        context.register(Leases.class);
        context.register(beans);
        more.accept(context);
        context.refresh();
    }

    static Instance of(LeaseClient client, Class<?>... beans) {
        return new Instance(client, context -> {}, beans);
    }

    static Instance of(LeaseClient client, Consumer<AnnotationConfigApplicationContext> more, Class<?>... beans) {
        return new Instance(client, more, beans);
    }

    static Instance of(String backEnd, Class<?>... beans) {
        return of(backEnd, context -> {}, beans);
    }

    static Instance of(String backEnd, Consumer<AnnotationConfigApplicationContext> more, Class<?>... beans) {
        return new Instance(
                LeaseClient.builder()
                        .uri("local:" + backEnd)
                        .keepLeasesAtShutdown()
                        .open(),
                more,
                beans);
    }

    BeanFactory beans() {
        return context.getBeanFactory();
    }

    <T> T bean(Class<T> type) {
        return context.getBean(type);
    }

    <T> T bean(String name, Class<T> type) {
        return context.getBean(name, type);
    }

    @Override
    public void close() {
        context.close();
    }
}
