package io.leasehold.spring.boot;

import io.leasehold.spring.LeaseSetupException;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Finds the properties below {@code leasehold} that nothing reads, and refuses those that are misspelt. It never shows their values, which may be secrets. */
final class UnknownProperties {

    private static final ConfigurationPropertyName OURS = ConfigurationPropertyName.of("leasehold");

    /** So many letters may differ in a name that counts as misspelt. */
    private static final int TYPO = 2;

    private static final String SUGGESTION = " (did you mean leasehold.";

    /** Maps and lists, in Spring's uniform form, and the TCK's system properties. */
    private static final Pattern NESTED = Pattern.compile(
            "(settings|movingtosettings|tck)\\..+|leases\\.[^.]+\\.(ttl|minimumhold)|(require|gatepruneprefixes)\\.\\d+");

    private static final List<String> KNOWN = Stream.concat(
                    Stream.of("ssl.bundle"),
                    Stream.of(LeaseholdProperties.class.getRecordComponents())
                            .map(component -> DataObjectPropertyName.toDashedForm(component.getName())))
            .toList();

    private UnknownProperties() {}

    static void check(Environment environment) {
        Set<String> unknown = new TreeSet<>();
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            if (source instanceof IterableConfigurationPropertySource names) {
                boolean hasVariables = source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource;
                names.stream()
                        .filter(OURS::isAncestorOf)
                        .forEach(name ->
                                describe(name, hasVariables, environment).ifPresent(unknown::add));
            }
        }
        if (!unknown.isEmpty()) {
            LeaseSetupException mistake = new LeaseSetupException(
                    (unknown.size() == 1
                                    ? "this property is unknown, and has"
                                    : "these properties are unknown, and have")
                            + " no effect: " + String.join(", ", unknown),
                    "Correct or remove each one. A setting of the provider goes below leasehold.settings, and a key with dots into brackets, as in leasehold.leases[a.b].ttl.");
            if (unknown.stream().anyMatch(description -> description.contains(SUGGESTION))) {
                throw mistake;
            }
            new ProbableMistakes(environment).report(mistake);
        }
    }

    private static Optional<String> describe(
            ConfigurationPropertyName name, boolean isVariable, Environment environment) {
        String uniform = IntStream.range(1, name.getNumberOfElements())
                .mapToObj(i -> name.getElement(i, ConfigurationPropertyName.Form.UNIFORM)
                        .replace('.', '_'))
                .collect(Collectors.joining("."));
        if (NESTED.matcher(uniform).matches()
                || KNOWN.stream().anyMatch(known -> known.replace("-", "").equals(uniform))) {
            return Optional.empty();
        }
        String nearest = Collections.min(KNOWN, Comparator.comparingInt(known -> distance(known, uniform)));
        int distance = distance(nearest, uniform);
        // the command and Kubernetes also set variables that begin with LEASEHOLD_, and an underscore may be a dash
        if (isVariable && (distance != 1 || uniform.matches(".*\\.\\d+"))) {
            return Optional.empty();
        }
        if (distance <= TYPO && isPassedOn(name, nearest, environment)) {
            return Optional.empty();
        }
        return Optional.of(name + (distance <= TYPO ? SUGGESTION + nearest + "?)" : ""));
    }

    /** Whether the known property has that value anyway, as with <code>leasehold.uri=${LEASEHOLD_URL}</code>. */
    private static boolean isPassedOn(ConfigurationPropertyName unknown, String known, Environment environment) {
        Binder binder = Binder.get(environment);
        String value = binder.bind(unknown, Bindable.of(String.class)).orElse("");
        return !value.isEmpty()
                && binder.bind("leasehold." + known, String.class).orElse("").contains(value);
    }

    /** Levenshtein's distance, without dots and dashes. */
    private static int distance(String one, String other) {
        String from = one.replaceAll("[.-]", "");
        String to = other.replaceAll("[.-]", "");
        int[] row = IntStream.rangeClosed(0, to.length()).toArray();
        for (int i = 0; i < from.length(); i++) {
            int[] above = row.clone();
            row[0] = i + 1;
            for (int j = 0; j < to.length(); j++) {
                int replaced = above[j] + (from.charAt(i) == to.charAt(j) ? 0 : 1);
                row[j + 1] = Math.min(replaced, 1 + Math.min(row[j], above[j + 1]));
            }
        }
        return row[to.length()];
    }
}
