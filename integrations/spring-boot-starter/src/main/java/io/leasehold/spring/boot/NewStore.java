package io.leasehold.spring.boot;

import io.leasehold.ProviderSettings;
import io.leasehold.Secrets;
import io.leasehold.spi.WriteLeaseProviderFactory;
import io.leasehold.spring.LeaseSetupException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.Environment;

/** Finds the store that the leases move to, and refuses it if its URI would mean another store once it is in {@code leasehold.uri}. */
record NewStore(LeaseholdProperties properties, Environment environment, ConfigurableListableBeanFactory beans) {

    /** The settings that say where a store is. */
    static final List<String> PLACES = List.of(
            "namespace",
            "table",
            "collection",
            "database",
            "schema",
            "currentSchema",
            "endpoint",
            "region",
            "connection-string-file",
            "bucket",
            "prefix");

    /** Empty without a move. */
    Optional<Supplier<ProviderSettings.Builder>> source() {
        Optional<String> uri = Optional.ofNullable(properties.movingTo()).filter(text -> !text.isBlank());
        if (properties.movingToDatabase() && uri.isPresent()) {
            throw new LeaseSetupException(
                    "leasehold.moving-to and leasehold.moving-to-database both name the new store",
                    "Remove one of them.");
        } else if (properties.movingToDatabase()) {
            return Optional.of(new ApplicationDatabase(beans, environment)
                    .settings(properties.movingToSettings().keySet())
                    .orElseThrow(() -> new LeaseSetupException(
                            "leasehold.moving-to-database is set, but the URL of the application's database is not known",
                            "Set spring.datasource.url, or name the database in leasehold.moving-to.")));
        } else if (uri.isEmpty()
                && (!properties.movingToSettings().isEmpty() || properties.movingToSslBundle() != null)) {
            // a forgotten namespace would put this instance into another store than those of step 2
            throw new LeaseSetupException(
                    "the new store of a move has settings, but leasehold.moving-to is not set",
                    "After the switch, rename leasehold.moving-to-settings to leasehold.settings, and leasehold.moving-to-ssl-bundle to leasehold.ssl.bundle. After an abort, remove them.");
        }
        return uri.map(text -> () -> ProviderSettings.from(text));
    }

    /**
     * Refuses a line of {@code leasehold.settings} that would change the new store if it stayed after the move. The instances of the last step cannot
     * notice that, because the other store knows of no move.
     *
     * @param old empty if a bean opens the old store
     */
    void requireSafeLastStep(Optional<ProviderSettings> old, ProviderSettings next) {
        Map<String, String> inUri = properties.movingToDatabase()
                ? Map.of()
                : ProviderSettings.parse(Objects.requireNonNull(properties.movingTo()))
                        .others(List.of());
        for (String name : PLACES) {
            String ofOld = properties.settings().get(name);
            Optional<String> ofNew = valueOf(name, old, next);
            if (ofOld == null
                    || inUri.containsKey(name)
                    || ofNew.isEmpty()
                    || ofNew.get().equals(ofOld)) {
                continue;
            }
            throw new LeaseSetupException(
                    "the setting leasehold.settings." + name + " is " + shown(ofOld) + ", but the new store has "
                            + shown(ofNew.get())
                            + ". If that line stays after the move, instances hold their keys in different stores",
                    "Write the new store's " + name + " into the URI of leasehold.moving-to."
                            + " Or remove the line, and write its value into the URI of leasehold.uri.");
        }
    }

    /** Empty if the new store's provider lacks the setting. An empty text stands for a default that only the provider knows. */
    private static Optional<String> valueOf(String name, Optional<ProviderSettings> old, ProviderSettings next) {
        Optional<String> provider = StoreChoice.providerOf(next.scheme());
        if (next.others(List.of()).containsKey(name)) {
            return Optional.ofNullable(next.others(List.of()).get(name));
        } else if (name.equals("database") && provider.equals(Optional.of("mongodb"))) {
            return Optional.of(next.path().replaceFirst("^/", ""));
        }
        // a driver's setting, such as currentSchema, is in no list, but the same provider passes it on again
        boolean isSameProvider =
                old.flatMap(store -> StoreChoice.providerOf(store.scheme())).equals(provider);
        return WriteLeaseProviderFactory.installed().stream()
                .filter(factory -> provider.equals(Optional.of(factory.scheme())))
                .flatMap(factory -> factory.settings().stream())
                .filter(setting -> setting.name().equals(name))
                .map(setting -> String.valueOf(setting.defaultValue()))
                .findFirst()
                .or(() -> isSameProvider ? Optional.of("") : Optional.empty());
    }

    /** An endpoint may have a login or a signature. */
    static String shown(String place) {
        return place.isEmpty() ? "its default" : "'" + Secrets.maskValue(place).replaceFirst("(?s)\\?.*", "") + "'";
    }
}
