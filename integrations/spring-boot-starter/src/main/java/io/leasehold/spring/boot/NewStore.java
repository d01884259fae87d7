package io.leasehold.spring.boot;

import io.leasehold.ProviderSettings;
import io.leasehold.spi.WriteLeaseProviderFactory;
import io.leasehold.spring.LeaseSetupException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.Environment;

/** Finds the store that the leases move to, and makes sure that its URI means the same store once it is in {@code leasehold.uri}. */
record NewStore(
        LeaseholdProperties properties,
        LeaseholdLimits limits,
        Environment environment,
        ConfigurableListableBeanFactory beans) {

    /** The settings that say where a store is. */
    private static final List<String> PLACES =
            List.of("namespace", "table", "collection", "database", "schema", "currentSchema", "endpoint", "region");

    /** Empty without a move. */
    Optional<Supplier<ProviderSettings.Builder>> source() {
        Optional<String> uri = Optional.ofNullable(limits.movingTo()).filter(text -> !text.isBlank());
        if (limits.movingToDatabase() && uri.isPresent()) {
            throw new LeaseSetupException(
                    "leasehold.moving-to and leasehold.moving-to-database both name the new store",
                    "Remove one of them.");
        } else if (limits.movingToDatabase()) {
            return Optional.of(new ApplicationDatabase(beans, environment)
                    .settings(limits.movingToSettings().keySet())
                    .orElseThrow(() -> new LeaseSetupException(
                            "leasehold.moving-to-database is set, but the URL of the application's database is not known",
                            "Set spring.datasource.url, or name the database in leasehold.moving-to.")));
        } else if (uri.isEmpty() && (!limits.movingToSettings().isEmpty() || limits.movingToSslBundle() != null)) {
            // a forgotten namespace would put this instance into another store than those of step 2
            throw new LeaseSetupException(
                    "the new store of a move has settings, but leasehold.moving-to is not set",
                    "After the switch, rename leasehold.moving-to-settings to leasehold.settings, and leasehold.moving-to-ssl-bundle to leasehold.ssl.bundle. After an abort, remove them.");
        }
        return uri.map(text -> () -> ProviderSettings.from(text));
    }

    /** {@code leasehold.settings} overrides the URI, so it would change the new store if it stayed after the move. */
    void requireSameStoreInLastStep(ProviderSettings next) {
        for (String name : PLACES) {
            String ofOld = properties.settings().get(name);
            Optional<String> ofNew =
                    Optional.ofNullable(next.others(List.of()).get(name)).or(() -> defaultOf(name, next.scheme()));
            if (ofOld != null
                    && ofNew.filter(value -> !value.equals(ofOld)).isPresent()
                    && !limits.movingToSettings().containsKey(name)) {
                throw new LeaseSetupException(
                        "the setting leasehold.settings." + name
                                + " applies only to the old store now, but would apply to the new one after the move."
                                + " Instances would then hold their keys in different stores",
                        "Set leasehold.moving-to-settings." + name
                                + " as for 'leasehold move --begin', or put the old value into leasehold.uri.");
            }
        }
    }

    /** Empty if the provider lacks the setting, and so would refuse it. */
    private static Optional<String> defaultOf(String name, String scheme) {
        return WriteLeaseProviderFactory.installed().stream()
                .filter(factory ->
                        factory.scheme().equals(scheme) || factory.aliases().contains(scheme))
                .flatMap(factory -> factory.settings().stream())
                .filter(setting -> setting.name().equals(name))
                .map(setting -> String.valueOf(setting.defaultValue()))
                .findFirst();
    }
}
