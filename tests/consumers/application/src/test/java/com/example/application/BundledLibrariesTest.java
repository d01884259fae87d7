package com.example.application;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tries the libraries that our jars contain or choose, in the published jars. The tests of the modules themselves see nothing relocated. */
@NullMarked
class BundledLibrariesTest {

    private static final String HISTORY = "io.leasehold:leasehold-history:" + System.getProperty("leasehold.version");
    private static final String S3_CLIENT = "software.amazon.awssdk.services.s3.S3Client";
    private static final String DYNAMODB_CLIENT = "software.amazon.awssdk.services.dynamodb.DynamoDbClient";

    private static final Project QUARKUS = Project.of("history-quarkus", HISTORY, "local").under("io.quarkus:quarkus-bom:3.33.2");
    private static final Project MICRONAUT =
            Project.of("history-micronaut", HISTORY, "local").under("io.micronaut.platform:micronaut-platform:4.10.8");
    private static final Project S3 = Project.of("only-s3", "s3");
    private static final Project DYNAMODB = Project.of("only-dynamodb", "dynamodb");
    private static final Project BOTH = Project.of("s3-and-dynamodb", "s3", "dynamodb");
    private static final Project OWN_APACHE = Project.of("own-apache", "dynamodb", "software.amazon.awssdk:apache5-client:2.59.7");
    private static final Project WAR =
            Project.of("war", "s3", "dynamodb", "io.leasehold:leasehold-tck:" + System.getProperty("leasehold.version"));
    private static final Project AZURE = Project.of("only-azure", "azure-blob");
    private static final Project ETCD = Project.of("only-etcd", "etcd");
    private static final Project RAFT = Project.of("only-raft", "raft");

    @TempDir
    Path directory;

    @BeforeAll
    static void resolve() throws Exception {
        Project.build(List.of(QUARKUS, MICRONAUT, S3, DYNAMODB, BOTH, OWN_APACHE, WAR, AZURE, ETCD, RAFT));
    }

    @Test
    void aHistoryIsRecordedAndCheckedUnderQuarkusAndMicronaut() throws Exception {
        for (Project project : List.of(QUARKUS, MICRONAUT)) {
            assertThat(project.resolved()).doesNotContain("jackson-databind");
            assertThat(run(project, "RecordHistory")).contains("(0 cut off)", " 1 grants", "no violation");
        }
    }

    @Test
    void clientsOfTheAwsSdkFindAnHttpClient() throws Exception {
        String[] logins = {"web identity: from-sts", "sso: from-sso"};
        assertThat(BOTH.resolved()).doesNotContain("apache5-client", "apache-client", "httpcomponents", "url-connection-client");
        assertThat(run(S3, "DefaultAwsClients", S3_CLIENT)).contains(logins).contains("created: s3");
        assertThat(run(DYNAMODB, "DefaultAwsClients", DYNAMODB_CLIENT)).contains(logins).contains("created: dynamodb");
        assertThat(run(BOTH, "DefaultAwsClients", S3_CLIENT, DYNAMODB_CLIENT)).contains(logins).contains("created: s3", "created: dynamodb");
    }

    @Test
    void theErrorsOfAnApplicationsOwnApacheClientAreRepeated() throws Exception {
        try (Server server = new Server("dynamodb", directory)) {
            assertThat(run(OWN_APACHE, "OwnApacheClient", server.uri())).contains("read, with failures left: 0");
        }
    }

    @Test
    void anApplicationServerUnloadsTheRelocatedClasses() throws Exception {
        for (String provider : List.of("s3", "dynamodb")) {
            try (Server server = new Server(provider, Files.createDirectory(directory.resolve(provider)))) {
                assertThat(run(WAR, "Redeploy", server.uri())).as(provider).contains("the ended deployments are unloaded");
            }
        }
    }

    @Test
    void etcdAndTheRaftClientLockWhereUnsafeIsDenied() throws Exception {
        for (Project project : List.of(ETCD, RAFT)) {
            String provider = project.dependencies().getFirst();
            try (Server server = new Server(provider, Files.createDirectory(directory.resolve(provider)))) {
                assertThat(run(project, List.of("--sun-misc-unsafe-memory-access=deny"), "TakeLeases", provider, server.uri()))
                        .contains(provider + ": works");
            }
        }
    }

    @Test
    void relocatedCodeKeepsItsLicenceAndItsNotice() throws IOException {
        assertThat(text(S3, "api", "NOTICE")).contains("Caffeine");
        assertThat(text(S3, "api", "LICENSE")).contains("Apache License");
        for (Project project : List.of(S3, DYNAMODB, AZURE)) {
            String jar = "provider-" + project.dependencies().getFirst();
            assertThat(text(project, jar, "NOTICE")).contains("The Leasehold authors", "Apache HttpClient\nCopyright", "HttpComponents Core");
            assertThat(text(project, jar, "LICENSE")).contains("Apache License");
            if (project != AZURE) {
                assertThat(text(project, jar, "NOTICE.txt")).contains("Copyright Amazon.com");
                assertThat(text(project, jar, "LICENSE.txt")).contains("Apache License");
            }
        }
    }

    private static String text(Project project, String module, String file) throws IOException {
        Path jar = Stream.of(project.resolved().split(File.pathSeparator))
                .map(Path::of)
                .filter(path -> path.getFileName().toString().startsWith("leasehold-" + module + "-"))
                .findFirst()
                .orElseThrow();
        try (FileSystem files = FileSystems.newFileSystem(jar)) {
            return Files.readString(files.getPath("META-INF", file));
        }
    }

    private static String run(Project project, String program, String... arguments) throws Exception {
        return run(project, List.of(), program, arguments);
    }

    private static String run(Project project, List<String> options, String program, String... arguments) throws Exception {
        String classes = project.directory().resolve("classes").toString();
        Programs.compile("-proc:none", "-cp", project.resolved(), "-d", classes, "../src/programs/java/" + program + ".java");
        List<String> java = new ArrayList<>(options);
        java.addAll(List.of("-cp", classes + File.pathSeparator + project.resolved(), program));
        java.addAll(List.of(arguments));
        return Programs.java(project.directory(), java);
    }
}
