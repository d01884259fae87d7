package io.leasehold.spring.boot;

import io.leasehold.ProviderSettings;
import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.text.SharedPhrases;
import io.leasehold.spi.Causes;
import io.leasehold.spring.LeaseSetupException;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;

/**
 * Reports a schema, role or catalog that the application's pool chooses and the connections of the leases lack. It never follows the pool, because running
 * instances hold their leases in the other place.
 *
 * @param layers the data source, and what it delegates to
 * @param store how the leases connect
 * @param settingsName the property below {@code leasehold} that has this store's settings
 * @param ownSettings what the application has set there
 */
record PoolChoices(List<Object> layers, ProviderSettings store, String settingsName, Map<String, String> ownSettings) {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseholdAutoConfiguration.class);

    private static final List<String> NAMES = List.of("schema", "defaultSchema", "catalog", "defaultCatalog");
    private static final List<String> STATEMENTS = List.of("connectionInitSql", "connectionInitSqls", "initSQL");
    private static final List<String> DRIVER_OPTIONS = List.of("dataSourceProperties", "connectionProperties");

    /** A statement or a driver's option, and the first name in it. */
    private static final Pattern CHOICE = Pattern.compile(
            "(?i)(search_path|currentSchema|(?:\\bset\\s+(?:session\\s+)?|-c\\s*|set_config\\s*\\(\\s*')(?:schema|role|authorization)|(?:^|[;,\\[])\\s*use)\\b"
                    + "'?\\s*(?:to\\b|=|,)?\\s*(?:['\"]*\\$user['\"]*\\s*,\\s*)?(['\"`]*)([\\p{L}\\w-]+)");

    /** The error of MariaDB and MySQL. */
    private static final int NO_DATABASE_SELECTED = 1046;

    private record Choice(String property, String kind, String name) {
        boolean isRole() {
            return kind.equals("role");
        }

        @Override
        public String toString() {
            return property + " chooses the " + kind + " '" + name + "'";
        }
    }

    /** Is silent if the application has named the schema of the table itself. */
    void warn() {
        List<Choice> missed = missed();
        if (!missed.isEmpty() && !namesSchema()) {
            LOG.warn(
                    "{}. The leases stay in the table {} as their own connections find it, where other applications may share them."
                            + " If that is right, set {}.table to that table with its schema, as in public.leasehold."
                            + " Another table is another store, so change it only with a move, or while all instances are stopped",
                    describe(missed),
                    table(),
                    prefix());
        }
    }

    /** Explains a failure to connect, if the database has no place for the table without the pool's choice. */
    Optional<LeaseSetupException> explain(Throwable failure) {
        List<Choice> missed = missed().stream()
                .filter(choice -> choice.isRole() || !namesSchema() || table().startsWith(choice.name() + "."))
                .toList();
        return Causes.of(failure)
                .filter(cause -> !missed.isEmpty() && lacksTable(cause))
                .findFirst()
                .map(cause -> new LeaseSetupException(
                        describe(missed) + ". Without it, they can neither use nor create the table " + table() + " ("
                                + (cause instanceof UnsafeBackendException unsafe ? unsafe.found() : cause.getMessage())
                                + ")",
                        missed.stream().map(this::cure).distinct().collect(Collectors.joining(" "))));
    }

    private static boolean lacksTable(Throwable cause) {
        return (cause instanceof UnsafeBackendException unsafe
                        && unsafe.found().startsWith(SharedPhrases.UNUSABLE_TABLE))
                || (cause instanceof SQLException sql
                        && "3D000".equals(sql.getSQLState())
                        && sql.getErrorCode() == NO_DATABASE_SELECTED);
    }

    private static String describe(List<Choice> missed) {
        return missed.stream().map(Choice::toString).collect(Collectors.joining(", and "))
                + ", but the leases have connections of their own, which do not follow that";
    }

    private String cure(Choice choice) {
        if (choice.isRole()) {
            return (isPostgres()
                            ? "Set " + prefix() + ".options=-c role=" + choice.name()
                            : "Make it the user's default role")
                    + ", or name a table that the user may write in " + prefix() + ".table.";
        }
        return isFolded(choice.name())
                ? "Set " + prefix() + ".currentSchema=\"" + choice.name() + "\" with these quotes, and " + prefix()
                        + ".table=leasehold."
                : "Set " + prefix() + ".table=" + choice.name() + ".leasehold.";
    }

    private List<Choice> missed() {
        return layers.stream()
                .flatMap(this::choicesOf)
                .filter(choice -> !isFollowed(choice))
                .distinct()
                .toList();
    }

    private Stream<Choice> choicesOf(Object pool) {
        Stream<Choice> named = NAMES.stream()
                .flatMap(property -> BeanProperties.text(pool, property).stream()
                        .map(name -> new Choice(nameOf(pool, property), kindOf(property), name)));
        Stream<Choice> inTexts = Stream.concat(STATEMENTS.stream(), DRIVER_OPTIONS.stream())
                .flatMap(property ->
                        choicesIn(BeanProperties.text(pool, property).orElse(""), nameOf(pool, property)));
        return Stream.concat(named, inTexts);
    }

    private Stream<Choice> choicesIn(String text, String property) {
        return CHOICE.matcher(text).results().map(found -> {
            boolean isExact = !found.group(2).isEmpty() || !isPostgres();
            return new Choice(
                    property,
                    kindOf(found.group(1)),
                    isExact ? found.group(3) : found.group(3).toLowerCase(Locale.ROOT));
        });
    }

    private static String kindOf(String words) {
        if (words.matches("(?is).*(role|authorization)")) {
            return "role";
        }
        return words.matches("(?is).*(catalog|use)") ? "catalog" : "schema";
    }

    private static String nameOf(Object pool, String property) {
        String dashed = DataObjectPropertyName.toDashedForm(property.replace("SQL", "Sql"));
        return Stream.of("hikari", "dbcp2", "tomcat")
                .filter(pool.getClass().getName()::contains)
                .findFirst()
                .map(product -> "spring.datasource." + product + "." + dashed)
                .orElse("the property " + property + " of the DataSource");
    }

    private boolean isFollowed(Choice choice) {
        String name = choice.name();
        if (choice.kind().equals("catalog") && (isPostgres() || url().startsWith("jdbc:h2:"))) {
            return true; // these drivers ignore it
        } else if (!choice.isRole() && table().contains(".")) {
            return table().startsWith(name + ".") && !isFolded(name);
        } else if (choice.kind().equals("catalog")) {
            return url().replaceFirst("\\?.*", "").endsWith("/" + name);
        }
        return choicesIn(settings().toString(), prefix())
                .filter(ours -> ours.kind().equals(choice.kind()))
                .findFirst()
                .map(ours -> ours.name().equals(name))
                .orElse(name.equalsIgnoreCase("public")
                        || name.equals(settings().get("user")));
    }

    /** The provider does not quote such a name, so PostgreSQL reads it in lower case. */
    private boolean isFolded(String name) {
        return isPostgres() && !name.contains("-") && !name.equals(name.toLowerCase(Locale.ROOT));
    }

    private boolean namesSchema() {
        return table().contains(".") && (ownSettings.containsKey("table") || url().matches(".*[?&]table=.*"));
    }

    private boolean isPostgres() {
        return url().contains(":postgresql:");
    }

    private String url() {
        return store.jdbcUrl().orElse("");
    }

    private String table() {
        return settings().getOrDefault("table", "leasehold");
    }

    private Map<String, String> settings() {
        return store.others(List.of());
    }

    private String prefix() {
        return "leasehold." + settingsName;
    }
}
