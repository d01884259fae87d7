package com.example.application;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The Maven project of an application. Artifacts are written as {@code group:artifact:version}, and our providers by their name.
 *
 * @param dependencies in the order of the POM
 * @param excluded a group that no dependency brings, or nothing
 */
record Project(String name, List<String> boms, List<String> dependencies, String excluded, Jar jar) {

    private static final Path ALL = Path.of(System.getProperty("projects"));
    private static final String EXCLUSION = "<exclusions><exclusion><groupId>%s</groupId><artifactId>*</artifactId></exclusion></exclusions>";

    enum Jar {
        PLAIN,
        SHADED,
        SHADED_WITHOUT_TRANSFORMER
    }

    static Project of(String name, String... dependencies) {
        return new Project(name, List.of(), List.of(dependencies), "", Jar.PLAIN);
    }

    Project under(String... imported) {
        return new Project(name, List.of(imported), dependencies, excluded, jar);
    }

    Project excluding(String group) {
        return new Project(name, boms, dependencies, group, jar);
    }

    Project as(Jar kind) {
        return new Project(name, boms, dependencies, excluded, kind);
    }

    /** Starts Maven once for all of them. */
    static void build(List<Project> projects) throws IOException, InterruptedException {
        StringBuilder modules = new StringBuilder();
        for (Project project : projects) {
            Files.writeString(Files.createDirectories(project.directory()).resolve("pom.xml"), project.pom());
            modules.append("<module>").append(project.name).append("</module>");
        }
        Files.writeString(ALL.resolve("pom.xml"), pom("all", "<packaging>pom</packaging><modules>" + modules + "</modules>"));
        String repository = "-Dmaven.repo.local=" + System.getProperty("local-repository");
        assertThat(Programs.run(ALL, List.of(System.getProperty("maven"), "-B", "-ntp", repository, "package")))
                .contains("BUILD SUCCESS");
    }

    Path directory() {
        return ALL.resolve(name);
    }

    /** What Maven has resolved, also if the jars were shaded afterwards. */
    String resolved() throws IOException {
        return Files.readString(directory().resolve("classpath")).strip();
    }

    String classPath() throws IOException {
        return jar == Jar.PLAIN ? resolved() : directory().resolve("target/" + name + "-1.jar").toString();
    }

    private String pom() {
        return pom(name, """
                <packaging>%s</packaging>
                <repositories><repository><id>leasehold-checkout</id><url>%s</url></repository></repositories>
                <dependencyManagement><dependencies>
                %s</dependencies></dependencyManagement>
                <dependencies>
                %s</dependencies>
                <build><plugins>
                  <plugin><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version>
                    <executions><execution><phase>validate</phase><goals><goal>build-classpath</goal></goals></execution></executions>
                    <configuration><outputFile>${project.basedir}/classpath</outputFile></configuration>
                  </plugin>
                %s</plugins></build>
                """.formatted(
                        jar == Jar.PLAIN ? "pom" : "jar",
                        System.getProperty("leasehold.repository"),
                        xml(boms, "<type>pom</type><scope>import</scope>"),
                        xml(dependencies, excluded.isEmpty() ? "" : EXCLUSION.formatted(excluded)),
                        jar == Jar.PLAIN ? "" : shading()));
    }

    private String shading() {
        String transformer = "<transformer implementation='org.apache.maven.plugins.shade.resource.ServicesResourceTransformer'/>";
        return """
                  <plugin><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
                  <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
                  <plugin><artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version></plugin>
                  <plugin><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version><configuration><forceCreation>true</forceCreation></configuration></plugin>
                  <plugin><artifactId>maven-shade-plugin</artifactId><version>3.6.2</version>
                    <executions><execution><goals><goal>shade</goal></goals></execution></executions>
                    <configuration><createDependencyReducedPom>false</createDependencyReducedPom><transformers>%s</transformers></configuration>
                  </plugin>
                """.formatted(jar == Jar.SHADED ? transformer : "");
    }

    private static String pom(String name, String content) {
        return "<project><modelVersion>4.0.0</modelVersion><groupId>com.example</groupId><artifactId>%s</artifactId><version>1</version>\n%s</project>\n"
                .formatted(name, content);
    }

    private static String xml(List<String> artifacts, String more) {
        return artifacts.stream()
                .map(name -> name.contains(":") ? name : "io.leasehold:leasehold-provider-" + name + ":" + System.getProperty("leasehold.version"))
                .map(name -> name.split(":"))
                .map(parts -> "<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version>%s</dependency>\n"
                        .formatted(parts[0], parts[1], parts[2], more))
                .collect(Collectors.joining());
    }
}
