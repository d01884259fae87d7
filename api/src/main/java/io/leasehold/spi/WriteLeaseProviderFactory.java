package io.leasehold.spi;

import io.leasehold.Capability;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.Secrets;
import io.leasehold.internal.text.SharedPhrases;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Creates providers; found with {@link java.util.ServiceLoader}. It has a public constructor without parameters that does
 * nothing.
 */
@SuppressWarnings("ReferenceEquality") // why: it asks for the same object
public interface WriteLeaseProviderFactory {

    /**
     * Which URIs it serves.
     *
     * @return the scheme in lower case, such as {@code file}
     */
    String scheme();

    /**
     * Further schemes that it serves, unless another factory has one of them as its {@link #scheme()}. {@link #create} gets the scheme as it was written.
     *
     * @return in lower case, such as {@code zk}
     */
    default Set<String> aliases() {
        return Set.of();
    }

    /**
     * One sentence for people who choose a provider.
     *
     * @return what it runs over and where it fits
     */
    String description();

    /**
     * The settings it knows. {@code LeaseClient} refuses all others before it calls {@link #create}.
     *
     * @return each with its default
     */
    List<Setting<?>> settings();

    /** What its providers keep at best; what the live back end does not give is withdrawn by the provider. */
    Set<Capability> capabilities();

    /**
     * Connects to a back end. If it throws, nothing is left open.
     *
     * @param settings checked against {@link #settings()}
     * @param context the clock and the scheduler to use, and where to report
     * @return a provider that the caller closes
     * @throws io.leasehold.UnsafeBackendException if the back end's settings break what every provider must keep
     * @throws io.leasehold.LeaseUnavailableException if the back end cannot be reached
     * @throws IllegalArgumentException naming a setting, its value and its limit
     */
    WriteLeaseProvider create(ProviderSettings settings, ProviderContext context);

    /**
     * Opens a provider with the one factory on the class path that serves the scheme. Looks with the thread's context class loader, and with the one
     * that loaded this class. Skips a provider that cannot be loaded.
     *
     * @param context the clock and the scheduler of the provider
     * @return a provider that the caller closes
     * @throws IllegalArgumentException if no factory or several serve the scheme, saying what to add or remove and what could not
     *     be loaded; if a setting is unknown or malformed; or if the driver's libraries clash, as {@link LinkageErrors} says
     */
    static WriteLeaseProvider open(ProviderSettings settings, ProviderContext context) {
        try {
            return LinkageErrors.whileOpening(() -> {
                WriteLeaseProviderFactory factory = factoryOf(settings.scheme());
                settings.requireOnly(factory.settings());
                return factory.create(settings, context);
            });
        } catch (IllegalArgumentException e) {
            throw shortened(e, IllegalArgumentException::new);
        } catch (LeaseUnavailableException e) {
            throw shortened(e, LeaseUnavailableException::new);
        }
    }

    /** Providers and drivers quote parts of the URI, however long. So would the cause, which is therefore left out. */
    private static RuntimeException shortened(RuntimeException error, Function<String, RuntimeException> ofSameType) {
        String message = String.valueOf(error.getMessage());
        String shortened = Secrets.shortenMessage(message);
        return shortened.equals(message) ? error : ofSameType.apply(shortened);
    }

    private static WriteLeaseProviderFactory factoryOf(String scheme) {
        TreeMap<String, Throwable> failures = new TreeMap<>();
        List<WriteLeaseProviderFactory> all = load(failures);
        List<WriteLeaseProviderFactory> serving =
                all.stream().filter(factory -> factory.scheme().equals(scheme)).toList();
        if (serving.isEmpty()) {
            serving = all.stream()
                    .filter(factory -> factory.aliases().contains(scheme))
                    .toList();
        }
        if (serving.isEmpty()) {
            explainIfBroken(artifactOf(scheme), failures);
            TreeSet<String> known =
                    all.stream().map(WriteLeaseProviderFactory::scheme).collect(Collectors.toCollection(TreeSet::new));
            throw new IllegalArgumentException("no provider on the class path serves '" + scheme + ":'; it has "
                    + (known.isEmpty() ? "none" : String.join(", ", known)) + ": " + advice(scheme)
                    + (failures.isEmpty() ? "" : "; could not be loaded: " + String.join("; ", failures.keySet())));
        }
        if (serving.size() > 1) {
            String names = serving.stream()
                    .map(factory -> factory.getClass().getName())
                    .sorted()
                    .collect(Collectors.joining(", "));
            throw new IllegalArgumentException(
                    "several providers on the class path serve '" + scheme + ":': " + names + "; remove all but one");
        }
        return serving.get(0);
    }

    /** Throws if one of our providers is there and cannot be loaded. An error that names no factory may be that of any. */
    private static void explainIfBroken(String artifact, Map<String, Throwable> failures) {
        if (hasClassesOf(artifact)) {
            failures.forEach((text, failure) -> {
                if (failure instanceof LinkageError || text.contains(packageOf(artifact) + ".")) {
                    LinkageErrors.throwIfCauseOf(failure);
                }
            });
        }
    }

    /** Without "leasehold-". Empty if the scheme is none of ours. */
    private static String artifactOf(String scheme) {
        return switch (scheme.replaceFirst("-(sentinel|cluster)$", "")) {
            case "file", "local" -> "provider-local";
            case "jdbc", "postgres", "postgresql", "mysql", "mariadb" -> "provider-jdbc";
            case "redis", "rediss", "valkey", "valkeys" -> "provider-redis";
            case "zookeeper", "zk" -> "provider-zookeeper";
            case "mongodb", "mongodb+srv" -> "provider-mongodb";
            case "etcd", "dynamodb", "s3", "azure-blob", "raft", "kubernetes" -> "provider-" + scheme;
            case "raft-member" -> scheme;
            default -> "";
        };
    }

    private static String advice(String scheme) {
        String artifact = artifactOf(scheme);
        if (hasClassesOf(artifact)) {
            return "the classes of leasehold-" + artifact
                    + " are there, but its service file is not in use; a shaded jar has to merge"
                    + " META-INF/services, in Maven with the ServicesResourceTransformer (docs/operate/class-paths.md)";
        }
        if (!artifact.isEmpty()) {
            return SharedPhrases.MISSING_ARTIFACT + "leasehold-" + artifact + " or correct the scheme";
        }
        return scheme.matches("https?")
                ? "the scheme names the kind of server, as in etcd://host:2379?tls=on"
                : "correct the scheme, or add the artifact of its provider (for the command, to LEASEHOLD_CLASSPATH)";
    }

    private static boolean hasClassesOf(String artifact) {
        return !artifact.isEmpty()
                && Libraries.ofApplication().has(packageOf(artifact).replace('.', '/') + "/package-info.class");
    }

    private static String packageOf(String artifact) {
        return "io.leasehold." + artifact.replace("provider-", "").replace('-', '.');
    }

    /**
     * Lists the factories of all providers on the class path, for tools that show them. Leaves out those that cannot be loaded.
     *
     * @return each once, sorted by scheme
     */
    static List<WriteLeaseProviderFactory> installed() {
        return load(new TreeMap<>());
    }

    /** Adds to {@code failures} why a provider could not be loaded. */
    private static List<WriteLeaseProviderFactory> load(Map<String, Throwable> failures) {
        Map<String, WriteLeaseProviderFactory> byClass = new HashMap<>();
        ClassLoader context = Thread.currentThread().getContextClassLoader();
        ClassLoader own = WriteLeaseProviderFactory.class.getClassLoader();
        load(context, byClass, failures);
        // In an executable jar, the context class loader of the common pool's threads does not see the application's
        // jars.
        if (own != context) {
            load(own, byClass, failures);
        }
        return byClass.values().stream()
                .sorted(Comparator.comparing(WriteLeaseProviderFactory::scheme))
                .toList();
    }

    private static void load(
            @Nullable ClassLoader loader,
            Map<String, WriteLeaseProviderFactory> byClass,
            Map<String, Throwable> failures) {
        Iterator<WriteLeaseProviderFactory> factories =
                ServiceLoader.load(WriteLeaseProviderFactory.class, loader).iterator();
        while (true) {
            try {
                if (!factories.hasNext()) {
                    return;
                }
                WriteLeaseProviderFactory factory = factories.next();
                byClass.putIfAbsent(factory.getClass().getName(), factory);
            } catch (ServiceConfigurationError | LinkageError e) {
                failures.put(e.getCause() == null ? e.toString() : e.getMessage() + " (" + e.getCause() + ")", e);
                if (e.getCause() instanceof IOException) {
                    // The loader cannot list its resources, so the iterator would throw the same error again and again.
                    return;
                }
            }
        }
    }
}
