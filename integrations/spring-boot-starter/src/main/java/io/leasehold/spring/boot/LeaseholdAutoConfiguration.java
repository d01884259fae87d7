package io.leasehold.spring.boot;

import io.leasehold.Capability;
import io.leasehold.HolderId;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseListener;
import io.leasehold.ProviderOpener;
import io.leasehold.ProviderSettings;
import io.leasehold.micrometer.ObservedLeaseClient;
import io.leasehold.spring.LeaderOnlyBeans;
import io.leasehold.spring.LeaseSpecs;
import io.leasehold.spring.LeasedPostProcessor;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.core.task.TaskExecutor;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.config.TaskManagementConfigUtils;

/** Opens a {@link LeaseClient} and makes {@link io.leasehold.spring.Leased} work. */
@AutoConfiguration
@EnableConfigurationProperties({LeaseholdProperties.class, LeaseholdLimits.class})
@Import({
    Migrations.class,
    FencedTransactionsConfiguration.class,
    GatePruningConfiguration.class,
    MetricsConfiguration.class,
    EndpointConfiguration.class,
    Boot3Health.class,
    Boot4Health.class
})
public class LeaseholdAutoConfiguration {

    private static final String CLIENT = "leaseClient";

    /** Runners and the first requests would fail although the server is healthy. */
    private static final Duration FIRST_CONNECTION = Duration.ofSeconds(10);

    /** For Spring. */
    public LeaseholdAutoConfiguration() {}

    @Bean
    static LeasedPostProcessor leasedPostProcessor(
            ObjectProvider<LeaseClient> client, ObjectProvider<LeaseSpecs> specs, Environment environment) {
        LeasedPostProcessor leased = new LeasedPostProcessor(client, specs);
        DurationBinding.read(environment, "leasehold.at-most-for")
                .ifPresent(leased::setAtMostFor); // no bean may exist so early
        return leased;
    }

    @Bean
    static ConfigurationPropertiesBindHandlerAdvisor leaseholdDurations() {
        return DurationBinding::new;
    }

    @Bean
    @ConditionalOnMissingBean
    LeaseSpecs leaseSpecs(LeaseholdProperties properties) {
        return properties::spec;
    }

    /** The application starts although the server cannot be reached. */
    @Bean(name = CLIENT, destroyMethod = "close")
    @ConditionalOnMissingBean
    LeaseClient leaseClient(
            LeaseholdProperties properties,
            LeaseholdLimits limits,
            Environment environment,
            ObjectProvider<LeaseListener> listeners,
            ObjectProvider<ObservationRegistry> observations,
            ConfigurableListableBeanFactory beans) {
        LeaseClient.Builder builder = LeaseClient.builder()
                .require(properties.require().toArray(Capability[]::new))
                .retention(properties.retention())
                .shareHeartbeatsFrom(limits.shareHeartbeatsFrom())
                .connectInBackground(FIRST_CONNECTION);
        if (properties.holder() != null) {
            builder.holder(HolderId.of(properties.holder()));
        }
        listeners.orderedStream().forEach(builder::listener);
        // A driver of the application, such as its RedisClient. A provider over its DataSource comes in here too.
        ProviderOpener own = beans.getBeanProvider(ProviderOpener.class).getIfAvailable();
        if (own == null) {
            builder.settings(settings(properties, beans, environment));
        } else {
            builder.provider(own);
        }
        Optional<String> newStore = Optional.ofNullable(limits.movingTo()).filter(uri -> !uri.isBlank());
        newStore.ifPresent(builder::movingTo);
        if (own != null
                || properties.uri() == null
                || newStore.filter(ApplicationDatabase::isDatabase).isPresent()
                || ApplicationDatabase.isDatabase(properties.uri())) {
            Migrations.runFirst(beans);
        }
        closeAfterJobs(beans);
        ObservationRegistry registry = observations.getIfUnique();
        LeaseClient client = builder.open();
        return registry == null ? client : new ObservedLeaseClient(client, registry);
    }

    private static ProviderSettings settings(
            LeaseholdProperties properties, BeanFactory beans, Environment environment) {
        ProviderSettings.Builder settings = Optional.ofNullable(properties.uri())
                .map(ProviderSettings::from)
                .or(() -> ApplicationDatabase.hasProvider()
                        ? new ApplicationDatabase(beans, environment).settings()
                        : Optional.empty())
                .orElseThrow(() ->
                        new IllegalStateException("leasehold.uri is not set; it names the server that keeps the leases,"
                                + " such as redis://localhost:6379, and the artifact leasehold-provider-redis must be there."
                                + " With leasehold-provider-jdbc, spring.datasource.url is enough"));
        properties.settings().forEach(settings::set);
        String bundle = properties.ssl().bundle();
        if (bundle != null) {
            settings.sslContext(
                    beans.getBean(SslBundles.class).getBundle(bundle).createSslContext());
        }
        return settings.build();
    }

    @Bean
    @ConditionalOnMissingBean
    LeaderOnlyBeans leaderOnlyBeans(
            LeaseClient client,
            LeaseSpecs specs,
            ListableBeanFactory beans,
            ApplicationEventPublisher events,
            ObjectProvider<Telemetry> telemetry) {
        return new LeaderOnlyBeans(
                client, specs, beans, events, election -> telemetry.forEach(listener -> listener.started(election)));
    }

    /** Spring destroys beans that depend on the client first. So jobs keep their leases until they have ended. */
    private static void closeAfterJobs(ConfigurableListableBeanFactory beans) {
        Stream.of(TaskScheduler.class, TaskExecutor.class)
                .flatMap(type -> Stream.of(beans.getBeanNamesForType(type, true, false)))
                .forEach(name -> beans.registerDependentBean(CLIENT, name));
        beans.registerDependentBean(CLIENT, TaskManagementConfigUtils.SCHEDULED_ANNOTATION_PROCESSOR_BEAN_NAME);
        beans.registerDependentBean(CLIENT, "quartzScheduler"); // of Spring Boot, if there is one
    }
}
