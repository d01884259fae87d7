package io.leasehold.spi;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells which versions of the drivers' libraries an application has, and what to change if they clash. It loads none of their classes, because those
 * may be what fails.
 *
 * @param loaders are asked in this order
 */
record Libraries(List<ClassLoader> loaders) {

    private static final String PAGE = "docs/operate/class-paths.md";
    private static final String NETTY_BOM = "import io.netty:netty-bom, so that all jars of Netty have one version";

    private enum Library {
        LETTUCE("Lettuce", "io.lettuce", "io.lettuce:lettuce-core", "core.RedisClient", ""),
        JETCD("jetcd", "io.etcd.jetcd", "io.etcd:jetcd-core", "Client", ""),
        VERTX("Vert.x", "io.vertx", "io.vertx:vertx-core", "core.Vertx", "io.vertx:vertx-stack-depchain"),
        GRPC("gRPC", "io.grpc", "io.grpc:grpc-api", "ManagedChannel", "io.grpc:grpc-bom"),
        PROTOBUF("Protobuf", "com.google.protobuf", "com.google.protobuf:protobuf-java", "Message", ""),
        GUAVA("Guava", "com.google.common", "com.google.guava:guava", "base.Strings", ""),
        CURATOR("Curator", "org.apache.curator", "org.apache.curator:curator-client", "RetryPolicy", ""),
        ZOOKEEPER("ZooKeeper", "org.apache.zookeeper", "org.apache.zookeeper:zookeeper", "ZooKeeper", ""),
        AWS(
                "AWS SDK",
                "software.amazon.awssdk",
                "software.amazon.awssdk:sdk-core",
                "core.SdkClient",
                "software.amazon.awssdk:bom"),
        MONGODB(
                "MongoDB driver",
                "com.mongodb",
                "org.mongodb:mongodb-driver-core",
                "MongoClientSettings",
                "org.mongodb:mongodb-driver-bom"),
        JACKSON(
                "Jackson",
                "com.fasterxml.jackson",
                "com.fasterxml.jackson.core:jackson-core",
                "core.JsonFactory",
                "com.fasterxml.jackson:jackson-bom"),
        REACTOR("Reactor", "reactor.core", "io.projectreactor:reactor-core", "publisher.Mono", ""),
        SLF4J("SLF4J", "org.slf4j", "org.slf4j:slf4j-api", "Logger", ""),
        NETTY("Netty", "io.netty", "io.netty:netty-common", "util.Version", "io.netty:netty-bom");

        final String title;
        final String packages;
        final String artifact;

        /** A class of that artifact, below the packages. */
        final String marker;

        /** Empty if the library has none. */
        final String bom;

        Library(String title, String packages, String artifact, String marker, String bom) {
            this.title = title;
            this.packages = packages;
            this.artifact = artifact;
            this.marker = marker;
            this.bom = bom;
        }

        boolean isNamedBy(Throwable error) {
            return String.valueOf(error.getMessage()).replace('/', '.').contains(packages + ".");
        }

        boolean isInTraceOf(Throwable error) {
            return Stream.of(error.getStackTrace())
                    .anyMatch(frame -> frame.getClassName().startsWith(packages + "."));
        }

        boolean hasPartIn(List<Throwable> errors) {
            return errors.stream().anyMatch(error -> isNamedBy(error) || isInTraceOf(error));
        }
    }

    static Libraries ofApplication() {
        List<ClassLoader> loaders = new ArrayList<>();
        Optional.ofNullable(Thread.currentThread().getContextClassLoader()).ifPresent(loaders::add);
        Optional.ofNullable(Libraries.class.getClassLoader()).ifPresent(loaders::add);
        return new Libraries(loaders);
    }

    /**
     * Names the libraries that have a part in an error, and the remedy.
     *
     * @param errors a {@link LinkageError}, followed by its causes
     */
    String adviceOn(List<Throwable> errors) {
        List<Library> involved = Stream.of(Library.values())
                .filter(library -> library.hasPartIn(errors))
                .toList();
        String found = involved.stream().map(this::describe).collect(Collectors.joining(", "));
        return (found.isEmpty() ? "" : "Found: " + found + ". ") + "Remedy: " + remedy(errors, involved) + " (" + PAGE
                + ")";
    }

    private String remedy(List<Throwable> errors, List<Library> involved) {
        Throwable error = errors.get(0);
        Optional<Library> named = involved.stream()
                .filter(library -> errors.stream().anyMatch(library::isNamedBy))
                .findFirst();
        if (named.isPresent() && !isPresent(named.get())) {
            return "add " + named.get().artifact + ", or remove the exclusion of it";
        }
        if (involved.contains(Library.LETTUCE) && involved.contains(Library.NETTY) && hasLettuce7OnNetty41()) {
            return "Lettuce 7 needs Netty 4.2, so use io.lettuce:lettuce-core 6.9, or import io.netty:netty-bom 4.2";
        }
        if (involved.contains(Library.NETTY) && hasMixedNetty()) {
            return NETTY_BOM;
        }
        if (involved.contains(Library.JETCD) && involved.contains(Library.VERTX)) {
            return "a client of jetcd 0.8.6 or later needs Vert.x 5, and an earlier one Vert.x 4; match them, or open"
                    + " an etcd:// URI, which needs no Vert.x";
        }
        if (error instanceof NoClassDefFoundError && Libraries.class.getModule().isNamed()) {
            return "put the provider and its driver on the class path instead of the module path, and start Java with"
                    + " --add-modules ALL-DEFAULT";
        }
        return named.filter(library -> !library.bom.isEmpty())
                .map(library -> "import " + library.bom + " in the newest version that a dependency asks for")
                .orElse("give the library of that class the newest version that a dependency asks for;"
                        + " 'mvn dependency:tree -Dverbose' shows the versions");
    }

    /** The remedy, if these errors come from a driver over Netty and the application has jars of both Netty 4.1 and 4.2. */
    Optional<String> mixedNetty(List<Throwable> errors) {
        boolean usesNetty =
                Stream.of(Library.LETTUCE, Library.GRPC, Library.NETTY).anyMatch(driver -> driver.hasPartIn(errors));
        return usesNetty && hasMixedNetty()
                ? Optional.of("the application has " + describe(Library.NETTY) + "; " + NETTY_BOM + " (" + PAGE + ")")
                : Optional.empty();
    }

    private boolean hasLettuce7OnNetty41() {
        return version(Library.LETTUCE).filter(found -> found.startsWith("7.")).isPresent()
                && nettyLines().contains("4.1");
    }

    private boolean hasMixedNetty() {
        return nettyLines().size() > 1;
    }

    /** Such as 4.1. */
    private Set<String> nettyLines() {
        return nettyJars().keySet().stream()
                .map(version -> version.replaceFirst("^(\\d+\\.\\d+).*", "$1"))
                .collect(Collectors.toSet());
    }

    private String describe(Library library) {
        Map<String, Set<String>> jars = library == Library.NETTY ? nettyJars() : Map.of();
        if (jars.size() > 1) {
            return jars.entrySet().stream()
                    .map(version -> "Netty " + version.getKey() + " (" + String.join(", ", version.getValue()) + ")")
                    .collect(Collectors.joining(" and "));
        }
        return jars.keySet().stream()
                .findFirst()
                .or(() -> version(library))
                .map(version -> library.title + " " + version)
                .orElse(isPresent(library) ? library.title + " of unknown version" : "no " + library.title);
    }

    /** The names of Netty's jars, by their version. */
    private Map<String, Set<String>> nettyJars() {
        Map<String, Set<String>> jars = new TreeMap<>();
        for (URL file : resources("META-INF/io.netty.versions.properties")) {
            Properties told = hasPlainNetty(file) ? read(file) : new Properties();
            for (String key : told.stringPropertyNames()) {
                if (key.endsWith(".version") && !key.contains("tcnative")) { // which counts by itself
                    jars.computeIfAbsent(told.getProperty(key), version -> new TreeSet<>())
                            .add(key.replaceFirst("\\.version$", ""));
                }
            }
        }
        return jars;
    }

    /** A library that has relocated Netty into its own jar often keeps Netty's file of versions. */
    private boolean hasPlainNetty(URL versions) {
        String jar = versions.toString().replaceFirst("META-INF/[^/]*$", "");
        return jar.matches(".*[/.]netty-[^/]*\\.jar!/")
                || resources("io/netty/util/Version.class").stream()
                        .anyMatch(file -> file.toString().startsWith(jar));
    }

    /** From the name of its jar. In a shaded jar, from what Maven has noted there. */
    private Optional<String> version(Library library) {
        String name = library.artifact.substring(library.artifact.indexOf(':') + 1);
        Pattern jar = Pattern.compile(Pattern.quote(name) + "-(\\d[^/!]*)\\.jar");
        return classFile(library)
                .map(file -> jar.matcher(file.toString()))
                .filter(Matcher::find)
                .map(match -> match.group(1))
                .or(() -> resources("META-INF/maven/" + library.artifact.replace(':', '/') + "/pom.properties").stream()
                        .findFirst()
                        .map(file -> read(file).getProperty("version")));
    }

    boolean has(String resource) {
        return !resources(resource).isEmpty();
    }

    private boolean isPresent(Library library) {
        return classFile(library).isPresent();
    }

    private Optional<URL> classFile(Library library) {
        return resources((library.packages + "." + library.marker).replace('.', '/') + ".class").stream()
                .findFirst();
    }

    /** Those of the first loader that has any. */
    private List<URL> resources(String name) {
        for (ClassLoader loader : loaders) {
            try {
                List<URL> found = Collections.list(loader.getResources(name));
                if (!found.isEmpty()) {
                    return List.copyOf(found);
                }
            } catch (IOException e) {
                return List.of(); // the error that is being explained matters more
            }
        }
        return List.of();
    }

    private static Properties read(URL file) {
        Properties properties = new Properties();
        try (InputStream text = file.openStream()) {
            properties.load(text);
            return properties;
        } catch (IOException | IllegalArgumentException e) {
            return new Properties();
        }
    }
}
