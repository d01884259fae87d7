package io.leasehold.repository;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import io.leasehold.internal.Internal;
import io.leasehold.spi.ProviderBuilder;
import java.lang.reflect.Modifier;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Holds the packages of all modules to the arrows drawn in the design. A new package gets a line in {@link #ARROWS}. */
class ArchitectureTest {

    private static final String ROOT = "io.leasehold";
    private static final String INTERNAL = "io.leasehold.internal";
    private static final String MOVE = "io.leasehold.move";
    private static final String MOVING_CLIENT = "io.leasehold.internal.move";
    private static final String SPI = "io.leasehold.spi";
    private static final String CLIENT = "io.leasehold.client";
    private static final String RECIPE = "io.leasehold.recipe";
    private static final String WATCHDOG = "io.leasehold.watchdog";
    private static final String FENCING = "io.leasehold.fencing";
    private static final String SQL = "io.leasehold.internal.sql";
    private static final String TESTING = "io.leasehold.testing";
    private static final String HISTORY = "io.leasehold.history";
    private static final String RECORD_STORE = "io.leasehold.recordstore";
    private static final String RECORD_JSON = "io.leasehold.recordstore.json";
    private static final String MANIFEST = "io.leasehold.manifest";
    private static final String LOCAL = "io.leasehold.local";
    private static final String ETCD = "io.leasehold.etcd";
    private static final String ZOOKEEPER = "io.leasehold.zookeeper";
    private static final String DYNAMODB = "io.leasehold.dynamodb";
    private static final String REDIS = "io.leasehold.redis";
    private static final String JDBC = "io.leasehold.jdbc";
    private static final String S3 = "io.leasehold.s3";
    private static final String KUBERNETES = "io.leasehold.kubernetes";
    private static final String MONGODB = "io.leasehold.mongodb";
    private static final String AZURE_BLOB = "io.leasehold.azure.blob";
    private static final String RAFT = "io.leasehold.raft";
    private static final String RAFT_PROTOCOL = "io.leasehold.raft.protocol";
    private static final String RAFT_MEMBER = "io.leasehold.raft.member";
    private static final String TCK = "io.leasehold.tck";
    private static final String CLI = "io.leasehold.cli";
    private static final String SPRING = "io.leasehold.spring";

    private static final List<String> PROVIDERS =
            List.of(LOCAL, ETCD, ZOOKEEPER, DYNAMODB, REDIS, JDBC, S3, KUBERNETES, MONGODB, AZURE_BLOB, RAFT);

    /** What each package may use of ours, besides itself. */
    private static final Map<String, List<String>> ARROWS = new LinkedHashMap<>();

    static {
        ARROWS.put(INTERNAL, List.of(ROOT));
        ARROWS.put(ROOT, List.of(INTERNAL));
        ARROWS.put(SPI, List.of(INTERNAL, ROOT));
        ARROWS.put(MOVING_CLIENT, List.of(INTERNAL, ROOT));
        ARROWS.put(MOVE, List.of(INTERNAL, ROOT, SPI, RECIPE, MOVING_CLIENT));
        ARROWS.put(CLIENT, List.of(INTERNAL, ROOT, SPI, MOVING_CLIENT));
        ARROWS.put(RECIPE, List.of(INTERNAL, ROOT, SPI, CLIENT));
        ARROWS.put(WATCHDOG, List.of(ROOT, SPI, RECIPE));
        ARROWS.put(SQL, List.of(ROOT));
        ARROWS.put(FENCING, List.of(INTERNAL, ROOT, SPI, SQL, MOVING_CLIENT));
        ARROWS.put(TESTING, List.of(INTERNAL, ROOT, SPI, CLIENT, RECORD_STORE));
        ARROWS.put(HISTORY, List.of(ROOT, SPI, CLIENT, FENCING, RECORD_JSON));
        ARROWS.put(RECORD_STORE, List.of(INTERNAL, ROOT, SPI));
        ARROWS.put(MANIFEST, List.of(ROOT, SPI));
        ARROWS.put(LOCAL, List.of(ROOT, SPI, RECORD_STORE));
        ARROWS.put(ETCD, List.of(ROOT, SPI, RECORD_STORE));
        ARROWS.put(ZOOKEEPER, List.of(ROOT, SPI, RECORD_STORE));
        ARROWS.put(DYNAMODB, List.of(ROOT, SPI, FENCING, RECORD_STORE));
        ARROWS.put(REDIS, List.of(ROOT, SPI, RECORD_STORE));
        ARROWS.put(JDBC, List.of(ROOT, SPI, SQL, RECORD_STORE));
        ARROWS.put(S3, List.of(ROOT, SPI, RECORD_STORE, MANIFEST));
        ARROWS.put(KUBERNETES, List.of(ROOT, SPI, RECORD_STORE));
        ARROWS.put(MONGODB, List.of(ROOT, SPI, FENCING, RECORD_STORE));
        ARROWS.put(AZURE_BLOB, List.of(ROOT, SPI, RECORD_STORE, MANIFEST));
        ARROWS.put(RAFT, List.of(INTERNAL, ROOT, SPI, RECORD_STORE, RAFT_PROTOCOL));
        ARROWS.put(RAFT_MEMBER, List.of(ROOT, SPI, RECORD_STORE, RAFT, RAFT_PROTOCOL));
        ARROWS.put(SPRING, List.of(INTERNAL, ROOT, SPI, RECIPE, FENCING, MONGODB));
        ARROWS.put(
                TCK, List.of(INTERNAL, ROOT, SPI, CLIENT, RECIPE, FENCING, TESTING, HISTORY, RECORD_STORE, MANIFEST));
        ARROWS.put(
                CLI,
                List.of(
                        INTERNAL,
                        ROOT,
                        MOVE,
                        SPI,
                        CLIENT,
                        RECIPE,
                        FENCING,
                        HISTORY,
                        RECORD_STORE,
                        LOCAL,
                        RAFT,
                        RAFT_MEMBER,
                        TCK));
    }

    /** The packages within a module, from the top down. Each is followed by those that it may use, as its package-info.java says. */
    private static final Map<String, String> ROOMS =
            Map.of(CLI, """
            web: admin show base
            exec: show base
            raft: base
            check: base
            admin: show base
            show: base
            base:
            """, SPRING + ".internal", """
            startup: method
            leader: scope base
            call: method reads scope base
            method: scope base
            reads: jdbc scope
            jdbc: scope base
            scope: base
            base:
            """, TCK + ".internal", """
            storerules: faults harness
            faults: harness
            harness:
            plan:
            proxy:
            """, RAFT_MEMBER + ".internal", """
            service: consensus storage base
            consensus: storage base
            storage: base
            base:
            """);

    private static final JavaClasses OURS = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .withImportOption(location -> !location.contains("/io/leasehold/servers/")) // only tests use it
            .withImportOption(location -> !location.contains("/io/leasehold/internal/caffeine/")) // relocated
            // these integrations are here only for the examples of the manual
            .withImportOption(location -> Stream.of("spring/boot", "micrometer", "shedlock")
                    .noneMatch(name -> location.contains("/io/leasehold/" + name + "/")))
            .importPackages(ROOT);

    @TestFactory
    Stream<DynamicTest> eachPackageUsesOnlyWhatItsArrowsPointTo() {
        return ARROWS.entrySet().stream()
                .map(arrow -> DynamicTest.dynamicTest(
                        arrow.getKey(),
                        () -> arrows(arrow.getKey(), arrow.getValue()).check(OURS)));
    }

    @TestFactory
    Stream<DynamicTest> thePackagesWithinAModuleKeepTheirOrder() {
        return ROOMS.entrySet().stream()
                .map(module ->
                        DynamicTest.dynamicTest(module.getKey(), () -> checkRooms(module.getKey(), module.getValue())));
    }

    private static void checkRooms(String parent, String rooms) {
        Set<String> listed = new TreeSet<>();
        for (String line : rooms.lines().toList()) {
            String[] allowed = Stream.of(line.split("[: ]+"))
                    .map(room -> parent + "." + room)
                    .toArray(String[]::new);
            assertThat(listed).as("the packages above %s", allowed[0]).doesNotContain(allowed);
            listed.add(allowed[0]);
            noClasses()
                    .that()
                    .resideInAPackage(allowed[0])
                    .should()
                    .dependOnClassesThat(resideInAPackage(andBelow(parent))
                            .and(JavaClass.Predicates.resideOutsideOfPackages(allowed)))
                    .check(OURS);
        }
        assertThat(OURS.stream().map(JavaClass::getPackageName).filter(name -> name.startsWith(parent + ".")))
                .hasSameElementsAs(listed);
    }

    @Test
    void thePartsOfARaftMemberDoNotKnowItsNodeOrItsConfiguration() {
        check(noClasses()
                .that()
                .resideInAPackage(andBelow(RAFT_MEMBER + ".internal"))
                .should()
                .dependOnClassesThat()
                .haveNameMatching(RAFT_MEMBER + "\\.(RaftLeaseNode|RaftNodeConfig).*"));
    }

    @Test
    void theLowerPartsOfTheClientKnowNeitherLeasesNorCallersNorTheBuilder() {
        check(noClasses()
                .that()
                .haveNameMatching(CLIENT + "\\.(ProviderConnection|OpenCalls|Admission|ValidityClock|ClientThreads).*")
                .should()
                .dependOnClassesThat()
                .haveNameMatching(CLIENT + "\\.(HeldLease|PendingAcquire|EngineBuilder).*"));
    }

    @Test
    void noPackageIsPartOfACycle() {
        check(slices().matching("io.leasehold.(*)..").should().beFreeOfCycles());
    }

    @Test
    void providersKnowNeitherEachOtherNorTheClientEngine() {
        for (String provider : PROVIDERS) {
            String[] forbidden = Stream.concat(
                            PROVIDERS.stream().filter(other -> !other.equals(provider)), Stream.of(CLIENT, RECIPE))
                    .map(ArchitectureTest::andBelow)
                    .toArray(String[]::new);
            check(noClasses()
                    .that()
                    .resideInAPackage(andBelow(provider))
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(forbidden));
        }
    }

    @Test
    void everyProviderOverADriverHasAnEntryPointOfTheSameShape() {
        assertThat(OURS.get(ProviderBuilder.class).getSubclasses())
                .allMatch(entry -> entry.getSimpleName().endsWith("Leases"))
                .allMatch(entry -> Stream.of(entry.reflect().getMethods())
                        .anyMatch(
                                method -> method.getName().equals("using") && Modifier.isStatic(method.getModifiers())))
                .extracting(JavaClass::getPackageName)
                .hasSameElementsAs(PROVIDERS.stream()
                        .filter(provider -> !List.of(LOCAL, RAFT).contains(provider))
                        .toList());
    }

    @Test
    void thePartsOfTheClientDoNotKnowTheEngine() {
        check(noClasses()
                .that()
                .haveNameNotMatching(CLIENT + "\\.Engine(Builder)?(\\$.*)?")
                .should()
                .dependOnClassesThat()
                .haveFullyQualifiedName(CLIENT + ".Engine"));
    }

    @Test
    void nothingButTheCommandLineUsesTheKit() {
        check(noClasses()
                .that()
                .resideOutsideOfPackages(andBelow(TCK), andBelow(CLI))
                .should()
                .dependOnClassesThat()
                .resideInAPackage(andBelow(TCK)));
    }

    @Test
    void nothingButTheKitUsesTheLibrariesOfTests() {
        check(noClasses()
                .that()
                .resideOutsideOfPackage(andBelow(TCK))
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("org.junit..", "org.assertj..", "org.awaitility.."));
    }

    @Test
    void onlyRecordsTheHistoryAndTheCommandLineUseJacksonAndOnlyTheCommandLineMapsObjects() {
        check(noClasses()
                .that()
                .resideOutsideOfPackages(andBelow(RECORD_JSON), andBelow(HISTORY), andBelow(CLI))
                .should()
                .dependOnClassesThat()
                .resideInAPackage("com.fasterxml.jackson.."));
        check(noClasses()
                .that()
                .resideOutsideOfPackage(andBelow(CLI))
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("..jackson.databind..", "..jackson.annotation.."));
    }

    @Test
    void theApiNeedsNothingButTheJdkCaffeineSlf4jAndAnnotations() {
        check(classes()
                .that()
                .resideInAnyPackage(
                        ROOT,
                        andBelow(SPI),
                        andBelow(CLIENT),
                        andBelow(RECIPE),
                        andBelow(FENCING),
                        andBelow(INTERNAL),
                        andBelow(TESTING),
                        RECORD_STORE)
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "java..",
                        "javax.sql..",
                        "javax.crypto.spec",
                        "javax.net.ssl..",
                        "com.sun.management",
                        "com.github.benmanes.caffeine.cache..",
                        "org.slf4j..",
                        "org.jspecify..",
                        "com.google.errorprone.annotations..",
                        andBelow(ROOT)));
    }

    @Test
    void onlyOneClassNamesCaffeine() {
        check(noClasses()
                .that()
                .doNotHaveFullyQualifiedName(INTERNAL + ".Caches")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("..caffeine.."));
    }

    @Test
    void noPackageIsWithoutArrows() {
        Set<String> unknown = new TreeSet<>();
        for (JavaClass type : OURS) {
            if (ARROWS.keySet().stream().noneMatch(known -> in(known).test(type))) {
                unknown.add(type.getPackageName());
            }
        }
        assertThat(unknown).as("packages that ARROWS does not know").isEmpty();
    }

    private static ArchRule arrows(String from, List<String> to) {
        DescribedPredicate<JavaClass> allowed = in(from).or(JavaClass.Predicates.equivalentTo(Internal.class));
        for (String target : to) {
            allowed = allowed.or(in(target));
        }
        return noClasses()
                .that(in(from))
                .should()
                .dependOnClassesThat(
                        resideInAPackage(andBelow(ROOT)).and(not(allowed)).as("are in none of " + to))
                .allowEmptyShould(true);
    }

    /** The root stands for itself alone, any other package also for those below it. */
    private static DescribedPredicate<JavaClass> in(String ourPackage) {
        return ourPackage.equals(ROOT) ? resideInAPackage(ROOT) : resideInAPackage(andBelow(ourPackage));
    }

    private static String andBelow(String ourPackage) {
        return ourPackage + "..";
    }

    private static void check(ArchRule rule) {
        rule.allowEmptyShould(true).check(OURS);
    }
}
