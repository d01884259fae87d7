package com.example.application;

import static org.assertj.core.api.Assertions.assertThat;

import com.example.application.Project.Jar;
import io.leasehold.tck.ServerProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Takes leases in applications that have other libraries, several providers or the BOM of a framework, as docs/operate/class-paths.md promises. Maven
 * resolves all class paths in one run, each server starts once, and each application gets one JVM. {@code -Donly=REGEX} chooses applications by name.
 */
class ClassPathsTest {

    private static final String QUARKUS = "io.quarkus:quarkus-bom:3.33.2";
    private static final String MICRONAUT = "io.micronaut.platform:micronaut-platform:4.10.8";
    private static final String MICRONAUT_5 = "io.micronaut.platform:micronaut-platform:5.2.11";

    /** Replaces the SDK that Micronaut 5 names, of which some jars do not resolve. */
    private static final String AWS_BOM = "software.amazon.awssdk:bom:2.59.7";

    private static final String NETTY_41 = "io.netty:netty-bom:4.1.137.Final";
    private static final String NETTY_42 = "io.netty:netty-bom:4.2.18.Final";

    /** It brings Netty 4.1 and SLF4J 1.7. */
    private static final String AWS = "software.amazon.awssdk:dynamodb:2.59.7";

    private static final String AWS_NETTY = "software.amazon.awssdk:netty-nio-client:2.59.7";
    private static final String AZURE = "com.azure:azure-storage-blob:12.37.3";
    private static final String AZURE_ON_NETTY_41 = "com.azure:azure-storage-blob:12.35.0";
    private static final String OLDER_HTTP_CLIENT = "org.apache.httpcomponents.client5:httpclient5:5.4.4";
    private static final String OLDER_AWS = "software.amazon.awssdk:dynamodb:2.54.15";
    private static final String NEWER_GRPC = "io.grpc:grpc-netty:1.85.1";
    private static final String REACTIVE_MONGODB = "org.mongodb:mongodb-driver-reactivestreams:5.5.2";
    private static final String FABRIC8 = "io.fabric8:kubernetes-client:7.5.2";
    private static final String LETTUCE_6 = "io.lettuce:lettuce-core:6.6.0.RELEASE";
    private static final String LETTUCE_7 = "io.lettuce:lettuce-core:7.7.0.RELEASE";
    private static final String JETCD_ON_VERTX_4 = "io.etcd:jetcd-core:0.8.5";
    private static final String JETCD_ON_VERTX_5 = "io.etcd:jetcd-core:0.8.7";
    private static final String SLF4J_1 = "org.slf4j:slf4j-api:1.7.36";
    private static final String H2 = "com.h2database:h2:2.6.260";
    private static final String MEMBER = "io.leasehold:leasehold-raft-member:" + System.getProperty("leasehold.version");

    private static final String[] ALL = {"redis", "etcd", "zookeeper", "raft", "dynamodb", "s3", "azure-blob", "kubernetes", "jdbc", "mongodb", "local", H2, MEMBER};

    /** Programs of src/programs that use a client of the application, each with the provider whose server it needs. */
    private static final Map<String, String> OWN_CLIENTS =
            Map.of("OwnLettuce", "redis", "OwnJetcd", "etcd", "OwnJetcdLease", "etcd", "OwnAws", "dynamodb", "OwnAzure", "azure-blob");

    private static final String MERGE = "ServicesResourceTransformer";

    private static final List<Application> APPLICATIONS = List.of(
            app(Project.of("quarkus", ALL).under(QUARKUS), "netty-common-4.1", "vertx-core-4")
                    .with("OwnLettuce")
                    .refusing("OwnJetcd", "jetcd 0.8.7", "Vert.x 4.5", "etcd:// URI"),
            app(Project.of("quarkus-own-jetcd", "etcd", JETCD_ON_VERTX_4).under(QUARKUS), "jetcd-core-0.8.5").with("OwnJetcd"),
            app(Project.of("micronaut", ALL).under(MICRONAUT), "netty-common-4.2", "mongodb-driver-sync-4.11").with("OwnLettuce", "OwnJetcd"),
            app(Project.of("micronaut-5", ALL).under(AWS_BOM, MICRONAUT_5), "netty-common-4.2", "lettuce-core-7").with("OwnLettuce", "OwnJetcd"),
            app(Project.of("slf4j-1", Stream.concat(Stream.of(SLF4J_1), Stream.of(ALL)).toArray(String[]::new)), "slf4j-api-1.7")
                    .with("OwnLettuce", "OwnJetcd"),
            app(Project.of("aws-first-redis", AWS, "redis"), "netty-common-4.1", "slf4j-api-1.7").with("OwnAws"),
            app(Project.of("aws-first-etcd", AWS, "etcd"), "netty-common-4.2").with("OwnAws", "OwnJetcd"),
            app(Project.of("aws-first", AWS, "raft", "zookeeper"), "netty-common-4.1").with("OwnAws"),
            app(Project.of("aws-last", "redis", "zookeeper", "raft", AWS), "netty-common-4.1").with("OwnAws"),
            app(Project.of("aws-last-etcd", "etcd", "redis", AWS), "netty-common-4.2").with("OwnAws"),
            app(Project.of("aws-netty-first", AWS_NETTY, AWS, "etcd", "redis"), "netty-common-4.1").with("OwnAws"),
            app(Project.of("azure-first", "azure-blob", "etcd", "redis", "zookeeper", "raft"), "netty-common-4.2"),
            app(Project.of("azure-last", LETTUCE_6, "redis", "raft", "azure-blob"), "netty-common-4.1", "reactor-core-3.6"),
            app(Project.of("own-azure", "azure-blob", "redis", AZURE_ON_NETTY_41), "azure-core-http-netty").with("OwnAzure"),
            app(Project.of("own-azure-netty-4.2", "azure-blob", "redis", AZURE).under(NETTY_42), "azure-core-http-netty").with("OwnAzure"),
            app(Project.of("azure-own-http-client", "azure-blob", OLDER_HTTP_CLIENT), "httpclient5-5.4", "httpcore5-5.3", "httpcore5-h2-5.3"),
            app(Project.of("redis-first", "redis", "zookeeper", "raft"), "netty-common-4.1"),
            app(Project.of("raft-first", "raft", "zookeeper", "redis"), "netty-common-4.1"),
            app(Project.of("lettuce-6-first", LETTUCE_6, "redis", "raft"), "lettuce-core-6.6", "netty-common-4.1").with("OwnLettuce"),
            app(Project.of("lettuce-6-first-etcd", LETTUCE_6, "etcd"), "netty-common-4.1", "netty-buffer-4.2")
                    .refusing("etcd", "Netty 4.1.", "Netty 4.2.", "import io.netty:netty-bom"),
            app(Project.of("netty-4.1", LETTUCE_6, "etcd", "redis").under(NETTY_41), "netty-buffer-4.1").with("OwnLettuce", "OwnJetcd"),
            app(Project.of("without-lettuce", "redis").excluding("io.lettuce")).refusing("redis", "no Lettuce", "add io.lettuce:lettuce-core"),
            app(Project.of("lettuce-7-last", "redis", "zookeeper", "raft", LETTUCE_7), "lettuce-core-7", "netty-common-4.2").with("OwnLettuce"),
            app(Project.of("own-jetcd-last", "redis", "etcd", JETCD_ON_VERTX_5), "vertx-core-5").with("OwnJetcd", "OwnJetcdLease"),
            app(Project.of("netty-4.2", "redis", "zookeeper", "raft", "etcd").under(NETTY_42), "lettuce-core-6", "netty-common-4.2"),
            app(Project.of("lettuce-7-on-netty-4.1", LETTUCE_7, "redis").under(NETTY_41), "netty-common-4.1")
                    .refusing("redis", "Lettuce 7.7.0", "Netty 4.1.137", "Lettuce 7 needs Netty 4.2"),
            app(Project.of("shaded", "etcd", "redis", "zookeeper", "raft", "s3", "jdbc", H2).as(Jar.SHADED)),
            app(Project.of("unmerged", "etcd", "local").as(Jar.SHADED_WITHOUT_TRANSFORMER))
                    .refusing("etcd", "gRPC", MERGE)
                    .refusing("local", "leasehold-provider-local", MERGE),
            app(Project.of("unmerged-raft", "raft").as(Jar.SHADED_WITHOUT_TRANSFORMER)).refusing("raft", "gRPC", MERGE));

    /** Each provider before and after its vendor's SDK. Each family of jars must have one version. */
    private static final List<Application> BESIDE_THEIR_SDKS = Stream.of(
                    bothOrders("azure-blob", AZURE, "OwnAzure"),
                    bothOrders("azure-blob", "com.azure:azure-storage-blob:12.33.0", "OwnAzure"),
                    bothOrders("dynamodb", AWS, "OwnAws"),
                    bothOrders("s3", "software.amazon.awssdk:s3:2.59.7"),
                    bothOrders("etcd", JETCD_ON_VERTX_5, "OwnJetcd"),
                    bothOrders("redis", LETTUCE_6, "OwnLettuce"),
                    bothOrders("redis", LETTUCE_7, "OwnLettuce"),
                    bothOrders("mongodb", "org.mongodb:mongodb-driver-sync:5.5.2"),
                    bothOrders("zookeeper", "org.apache.curator:curator-framework:5.7.1"),
                    bothOrders("jdbc", H2),
                    under("software.amazon.awssdk:bom:2.54.15", bothOrders("dynamodb", OLDER_AWS, "OwnAws")),
                    under("org.mongodb:mongodb-driver-bom:5.5.2", bothOrders("mongodb", REACTIVE_MONGODB)),
                    under("com.fasterxml.jackson:jackson-bom:2.20.1", bothOrders("kubernetes", FABRIC8)),
                    under("io.grpc:grpc-bom:1.85.1", bothOrders("raft", NEWER_GRPC)))
            .flatMap(both -> both)
            .toList();

    /** Each side has jars of a family that the other lacks, so only a BOM could give them one version. They work, or the error names that BOM. */
    private static final List<Application> WITHOUT_THE_VENDORS_BOM = Stream.of(
                    bothOrders("dynamodb", OLDER_AWS, "OwnAws"),
                    bothOrders("dynamodb", "software.amazon.awssdk:dynamodb:2.36.2", "OwnAws")
                            .map(application -> application.refusing("dynamodb", "import software.amazon.awssdk:bom")),
                    bothOrders("s3", "software.amazon.awssdk:s3:2.54.15"),
                    bothOrders("mongodb", REACTIVE_MONGODB)
                            .map(application -> application.refusing("mongodb", "import org.mongodb:mongodb-driver-bom")),
                    bothOrders("zookeeper", "org.apache.curator:curator-recipes:5.7.1"),
                    bothOrders("kubernetes", FABRIC8),
                    bothOrders("raft", NEWER_GRPC),
                    bothOrders("local", AZURE))
            .flatMap(both -> both)
            .toList();

    @TempDir
    static Path directory;

    private static final Map<String, Server> SERVERS = new HashMap<>();

    /**
     * Opens each of its providers by a URI.
     *
     * @param jars beginnings of names on its class path, which show that Maven has resolved what the case is about
     * @param clients those of {@link #OWN_CLIENTS} that it also uses
     * @param refusals for each provider or client that cannot work, what the error says
     */
    private record Application(Project project, List<String> jars, List<String> clients, Map<String, List<String>> refusals) {

        Application with(String... own) {
            return new Application(project, jars, List.of(own), refusals);
        }

        Application refusing(String way, String... words) {
            Map<String, List<String>> all = new HashMap<>(refusals);
            all.put(way, List.of(words));
            return new Application(project, jars, clients, all);
        }

        /** Its providers and clients. */
        TreeSet<String> ways() {
            TreeSet<String> ways = new TreeSet<>(clients);
            project.dependencies().stream().filter(name -> !name.contains(":")).forEach(ways::add);
            ways.addAll(refusals.keySet());
            if (project.dependencies().contains(MEMBER)) {
                ways.add("raft-member");
            }
            return ways;
        }
    }

    private static Application app(Project project, String... jars) {
        return new Application(project, List.of(jars), List.of(), Map.of());
    }

    private static Stream<Application> bothOrders(String provider, String sdk, String... own) {
        String name = sdk.substring(sdk.indexOf(':') + 1).replace(':', '-');
        return Stream.of(Project.of(provider + "-before-" + name, provider, sdk), Project.of(provider + "-after-" + name, sdk, provider))
                .map(project -> app(project).with(own));
    }

    private static Stream<Application> under(String bom, Stream<Application> applications) {
        return applications.map(plain -> {
            Project project = new Project(plain.project.name() + "-bom", List.of(bom), plain.project.dependencies(), "", Jar.PLAIN);
            return new Application(project, plain.jars, plain.clients, plain.refusals);
        });
    }

    @TestFactory
    Stream<DynamicTest> takesLeasesOrNamesTheRemedy() throws Exception {
        List<Application> chosen = Stream.of(APPLICATIONS, BESIDE_THEIR_SDKS, WITHOUT_THE_VENDORS_BOM)
                .flatMap(List::stream)
                .filter(application -> application.project.name().matches(System.getProperty("only", ".*")))
                .toList();
        Project.build(chosen.stream().map(Application::project).toList());
        return chosen.stream().map(application -> DynamicTest.dynamicTest(application.project.name(), () -> check(application)));
    }

    /** Spring would choose that library for the application's own HTTP calls. */
    @Test
    void theAzureProviderBringsNoApacheHttpClient() throws Exception {
        Project project = Project.of("azure-alone", "azure-blob");
        Project.build(List.of(project));
        assertThat(project.resolved()).contains("leasehold-provider-azure-blob").doesNotContain("httpclient5", "httpcore5");
    }

    /** Vert.x would bring it, and Spring would choose it for the application's own JSON. */
    @Test
    void theEtcdProviderBringsNoJackson3() throws Exception {
        Project project = Project.of("etcd-alone", "etcd");
        Project.build(List.of(project));
        assertThat(project.resolved()).contains("vertx-core").doesNotContain("tools/jackson");
    }

    private static void check(Application application) throws Exception {
        String name = application.project.name();
        for (String jar : application.jars) {
            assertThat(application.project.resolved().split(File.pathSeparator))
                    .extracting(path -> Path.of(path).getFileName().toString())
                    .as("a jar %s of %s", jar, name)
                    .anyMatch(found -> found.startsWith(jar));
        }
        if (BESIDE_THEIR_SDKS.contains(application)) {
            assertThat(Families.splitIn(application.project.resolved())).as("the split families of %s", name).isEmpty();
        }
        String output = run(application);
        for (String way : application.ways()) {
            List<String> refusal = application.refusals.get(way);
            String line = output.lines().filter(text -> text.startsWith(way + ": ")).findFirst().orElse("");
            if (refusal == null) {
                assertThat(line).as("%s printed:%n%s", name, output).isEqualTo(way + ": works");
            } else {
                assertThat(line).as("%s printed:%n%s", name, output).startsWith(way + ": java.lang.IllegalArgumentException").contains(refusal);
            }
        }
        if (application.refusals.isEmpty()) {
            assertThat(output).as(name).doesNotContainPattern("(NoSuchMethod|NoSuchField|NoClassDefFound|AbstractMethod)Error");
        }
    }

    private static String run(Application application) throws IOException, InterruptedException {
        Project project = application.project;
        String classes = project.directory().resolve("classes").toString();
        List<String> compiler = new ArrayList<>(List.of("-proc:none", "-cp", project.resolved(), "-d", classes, source("TakeLeases")));
        List<String> java = new ArrayList<>(List.of(
                "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty", // as with TLS
                "-cp",
                classes + File.pathSeparator + project.classPath(),
                "TakeLeases"));
        for (String way : application.ways()) {
            java.addAll(List.of(way, uri(OWN_CLIENTS.getOrDefault(way, way))));
            if (OWN_CLIENTS.containsKey(way)) {
                compiler.add(source(way));
            }
        }
        Programs.compile(compiler.toArray(String[]::new));
        return Programs.java(project.directory(), java);
    }

    private static String source(String program) {
        return "../src/programs/java/" + program + ".java";
    }

    private static String uri(String provider) throws IOException {
        if (provider.equals("raft-member")) {
            return "raft-member:?id=n1&peers=n1%3D127.0.0.1:" + ServerProcess.freePort() + "&directory=" + Files.createTempDirectory(directory, provider);
        }
        Path own = Files.createDirectories(directory.resolve(provider));
        return SERVERS.computeIfAbsent(provider, name -> new Server(name, own)).uri();
    }

    @AfterAll
    static void endServers() {
        SERVERS.values().forEach(Server::close);
    }
}
