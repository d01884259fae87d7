package io.leasehold.spring.boot;

import java.util.List;
import javax.sql.DataSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.EnableScheduling;

/** The application of {@link AotTest}. AOT needs a main class at the top level. */
@Configuration(proxyBeanMethods = false)
@EnableScheduling
@Import(LifecycleTest.Orders.class)
@ImportAutoConfiguration({
    LeaseholdAutoConfiguration.class,
    DataSourceAutoConfiguration.class,
    TaskSchedulingAutoConfiguration.class
})
public class AotApplication {
    public static void main(String[] arguments) {
        try (ConfigurableApplicationContext context = SpringApplication.run(
                AotApplication.class, "--spring.datasource.url=jdbc:h2:mem:shop", "--leasehold.strict=true")) {
            System.out.println(
                    "shipped: " + context.getBean(LifecycleTest.Orders.class).ship());
            for (Class<?> role : List.of(DataSource.class, TaskScheduler.class)) {
                System.out.println("proxy " + context.getBean(role).getClass().getName());
            }
        }
    }
}
