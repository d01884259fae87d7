package io.leasehold.spring.boot;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderOpener;
import io.leasehold.ProviderSettings;
import io.leasehold.internal.text.SharedPhrases;
import io.leasehold.jdbc.JdbcLeases;
import io.leasehold.recordstore.spi.GraceSetting;
import io.leasehold.spi.Causes;
import io.leasehold.spi.WriteLeaseProviderFactory;
import io.leasehold.spring.LeaseSetupException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.ssl.NoSuchSslBundleException;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/** Opens the client on the store that the application has chosen, and refuses a choice that can never work. */
record StoreChoice(LeaseholdProperties properties, Environment environment, ConfigurableListableBeanFactory beans) {

    /** {@link ApplicationRedis} cannot be loaded without this class. */
    static final String REDIS_DETAILS = "org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails";

    LeaseClient open(LeaseClient.Builder builder) {
        Optional<ProviderOpener> opener = Optional.ofNullable(
                        beans.getBeanProvider(ProviderOpener.class).getIfAvailable())
                .or(this::replacedDatabase);

        if (properties.useSpringRedis() && (opener.isPresent() || properties.uri() != null)) {
            String other = opener.isPresent() ? "a ProviderOpener bean" : "leasehold.uri";
            new ProbableMistakes(environment)
                    .report(
                            "leasehold.use-spring-redis has no effect, because " + other + " names the store",
                            "Remove that, or set leasehold.use-spring-redis=false.");
        }
        List<ProviderSettings> stores = new ArrayList<>();
        try {
            if (opener.isPresent()) {
                builder.provider(opener.get());
            } else {
                stores.add(settings());
                builder.settings(stores.get(0));
            }
            Optional<ProviderSettings> newStore = newStore(stores.stream().findFirst());
            newStore.ifPresent(stores::add);
            newStore.ifPresent(builder::movingTo);
        } catch (IllegalArgumentException e) {
            throw unusable(e);
        }
        if (opener.isPresent()
                || stores.stream()
                        .anyMatch(store -> providerOf(store.scheme())
                                .filter("jdbc"::equals)
                                .isPresent())) {
            Migrations.runFirst(beans);
        }
        LeaseClient client = builder.open();
        // a test may lack what only production has, such as a pod or a region, and may take no lease
        boolean isExcused = stores.isEmpty()
                || (TestRun.isStarting()
                        && stores.stream()
                                .allMatch(store -> providerOf(store.scheme()).isPresent()));
        Optional<PoolChoices> pool = database()
                .filter(database -> opener.isEmpty())
                .map(database ->
                        new PoolChoices(database.layers().toList(), stores.get(0), "settings", properties.settings()));
        if (!isExcused) {
            // during a move, leases may work without the old store
            failureOf(client)
                    .flatMap(failure -> refusalIn(failure)
                            .map(StoreChoice::unusable)
                            .or(() -> pool.filter(choices -> stores.size() == 1)
                                    .flatMap(choices -> choices.explain(failure))))
                    .ifPresent(mistake -> {
                        client.close();
                        throw mistake;
                    });
        }
        pool.ifPresent(PoolChoices::warn);
        return client;
    }

    /** The main scheme of the provider that serves this one. */
    static Optional<String> providerOf(String scheme) {
        return WriteLeaseProviderFactory.installed().stream()
                .filter(factory ->
                        factory.scheme().equals(scheme) || factory.aliases().contains(scheme))
                .map(WriteLeaseProviderFactory::scheme)
                .findFirst();
    }

    private Optional<ApplicationDatabase> database() {
        return properties.uri() == null
                        && !properties.useSpringRedis()
                        && providerOf("jdbc").isPresent()
                ? Optional.of(new ApplicationDatabase(beans, environment))
                : Optional.empty();
    }

    private Optional<ProviderOpener> replacedDatabase() {
        return database()
                .flatMap(ApplicationDatabase::replacement)
                .map(source -> OverPool.of(source, properties.settings()));
    }

    /** Is loaded only if the application has the provider. */
    private static final class OverPool {
        /** Only parses the value, so that a bad one gets the same error as in a URI. */
        private static final ProviderSettings.Setting<Integer> MAX_CONNECTIONS =
                ProviderSettings.Setting.count("max-connections", 0, "The most connections.");

        static ProviderOpener of(DataSource source, Map<String, String> settings) {
            JdbcLeases leases = JdbcLeases.using(source).table(settings.getOrDefault("table", "leasehold"));
            if (GraceSetting.SETTING.parse(settings.getOrDefault(GraceSetting.SETTING.name(), "on"))
                    == GraceSetting.OFF) {
                leases = leases.withoutGracePeriod();
            }
            String bound = settings.get(MAX_CONNECTIONS.name());
            return bound == null
                    ? leases
                    : leases.maxConnections(ProviderSettings.of("jdbc")
                            .set(MAX_CONNECTIONS.name(), bound)
                            .build()
                            .get(MAX_CONNECTIONS));
        }
    }

    private ProviderSettings settings() {
        Set<String> overridden = properties.settings().keySet();
        Optional<Supplier<SslBundle>> bundle =
                Optional.ofNullable(properties.ssl().bundle()).map(name -> bundle("leasehold.ssl.bundle", name));
        String uri = properties.uri();
        Supplier<ProviderSettings.Builder> source;
        if (uri != null) {

            source = () -> ProviderSettings.from(uri);
        } else if (properties.useSpringRedis()) {
            ApplicationRedis redis = applicationRedis();
            source = () -> redis.settings(overridden);
            bundle = bundle.or(
                    () -> redis.sslBundle().map(first -> () -> redis.sslBundle().orElse(first)));
        } else {
            source = database()
                    .flatMap(database -> database.settings(overridden))
                    .orElseThrow(this::noStore);
        }
        return complete(source, "settings", properties.settings(), bundle);
    }

    private ApplicationRedis applicationRedis() {
        Optional<ApplicationRedis> redis = ClassUtils.isPresent(REDIS_DETAILS, beans.getBeanClassLoader())
                ? ApplicationRedis.find(beans, environment)
                : Optional.empty();
        return redis.orElseThrow(
                () -> new LeaseSetupException(
                        "leasehold.use-spring-redis is true, but Spring Boot has not configured Redis",
                        "Add spring-boot-starter-data-redis of Spring Boot 4, or set leasehold.uri=redis://HOST:PORT instead."));
    }

    private LeaseSetupException noStore() {
        String cure = ApplicationDatabase.usesR2dbc(beans, environment)
                ? "Leasehold cannot keep leases through R2DBC. Set it to the JDBC URL of that database, as in jdbc:postgresql://localhost/shop,"
                        + " with leasehold.settings.user and leasehold.settings.password. Add the database's JDBC driver"
                        + (providerOf("jdbc").isPresent() ? "." : " and leasehold-provider-jdbc.")
                : "Set it, as in redis://localhost:6379, and add that provider, such as leasehold-provider-redis."
                        + " With leasehold-provider-jdbc, spring.datasource.url is enough. For the Redis of spring.data.redis, set leasehold.use-spring-redis=true.";
        return new LeaseSetupException("leasehold.uri is not set, so the leases have no store", cure);
    }

    private Optional<ProviderSettings> newStore(Optional<ProviderSettings> old) {
        Optional<Supplier<SslBundle>> bundle = Optional.ofNullable(properties.movingToSslBundle())
                .map(name -> bundle("leasehold.moving-to-ssl-bundle", name));
        NewStore store = new NewStore(properties, environment, beans);
        Optional<ProviderSettings> settings = store.source()
                .map(source -> complete(source, "moving-to-settings", properties.movingToSettings(), bundle));
        settings.ifPresent(next -> store.requireSafeLastStep(old, next));
        if (properties.movingToDatabase()) {
            List<Object> layers =
                    new ApplicationDatabase(beans, environment).layers().toList();
            new PoolChoices(layers, settings.orElseThrow(), "moving-to-settings", properties.movingToSettings()).warn();
        }
        return settings;
    }

    private ProviderSettings complete(
            Supplier<ProviderSettings.Builder> source,
            String property,
            Map<String, String> given,
            Optional<Supplier<SslBundle>> bundle) {
        ProviderSettings.Builder settings = source.get();
        Map<String, String> own = withoutPlacesOf(settings.build(), property, given);
        own.forEach(settings::set);
        bundle.map(ReloadingSslContext::of).ifPresent(settings::sslContext);
        return settings.credentialsFrom(() -> with(own, source.get()).build()).build();
    }

    /** The URI decides where the leases are. A setting that contradicts it is probably left from the old store of a move. */
    private Map<String, String> withoutPlacesOf(ProviderSettings uri, String property, Map<String, String> given) {
        Map<String, String> own = new LinkedHashMap<>(given);
        for (String name : NewStore.PLACES) {
            String inUri = uri.others(List.of()).get(name);
            if (inUri == null) {
                continue;
            }
            String value = own.remove(name);
            if (value != null && !value.equals(inUri)) {
                new ProbableMistakes(environment)
                        .report(
                                "the setting leasehold." + property + "." + name + " is " + NewStore.shown(value)
                                        + ", but the URI has " + NewStore.shown(inUri) + ". The URI decides",
                                "Remove one of them, so that all instances hold their keys in the same store.");
            }
        }
        return own;
    }

    private static ProviderSettings.Builder with(Map<String, String> own, ProviderSettings.Builder settings) {
        own.forEach(settings::set);
        return settings;
    }

    private Supplier<SslBundle> bundle(String property, String name) {
        SslBundles bundles = beans.getBean(SslBundles.class);
        try {
            bundles.addBundleUpdateHandler(name, reloaded -> {}); // or Spring warns that nobody follows the reload
        } catch (NoSuchSslBundleException e) {
            throw new LeaseSetupException(
                    property + " names '" + name + "', which does not exist",
                    "Define it below spring.ssl.bundle, or correct the name.",
                    e);
        }
        return () -> bundles.getBundle(name);
    }

    private static Optional<Throwable> failureOf(LeaseClient client) {
        try {
            if (client.traits().capabilities().isEmpty()) { // not connected, so the answer comes at once
                client.ping();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (LeaseException | IllegalArgumentException e) {
            return Optional.of(e);
        }
        return Optional.empty();
    }

    /** Why the provider has refused its settings. A server that is down may come, and so may a file that a sidecar writes. */
    private static Optional<Throwable> refusalIn(Throwable failure) {
        return Causes.of(failure)
                .dropWhile(LeaseUnavailableException.class::isInstance)
                .findFirst()
                .filter(cause ->
                        cause instanceof IllegalArgumentException && !Causes.include(cause, IOException.class));
    }

    private static LeaseSetupException unusable(Throwable refusal) {
        String cure = Pattern.compile(Pattern.quote(SharedPhrases.MISSING_ARTIFACT) + "(leasehold-[\\w-]+)")
                .matcher(String.valueOf(refusal.getMessage()))
                .results()
                .findFirst()
                .map(found -> "Add the dependency io.leasehold:" + found.group(1) + ", or correct the URI.")
                .orElse(
                        "Change what this names, in leasehold.uri, leasehold.settings or the application's dependencies.");
        return new LeaseSetupException(
                "the store of the leases cannot be opened: " + refusal.getMessage(), cure, refusal);
    }
}
