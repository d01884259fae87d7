package io.leasehold.repository;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/** The class path of a reader who adds the dependencies that a text names. It is a part of this test's class path, chosen by the POMs. */
final class NamedDependencies {

    private static final Pattern COORDINATES = Pattern.compile("`([a-z0-9]+(?:\\.[a-z0-9]+)+):([a-z][a-z0-9-]+)`");
    private static final Pattern ELEMENT =
            Pattern.compile("<dependency>\\s*<groupId>(.+)</groupId>\\s*<artifactId>(.+)</artifactId>");
    private static final Set<String> PASSED_ON = Set.of("", "compile", "runtime");

    private static final List<Artifact> AVAILABLE = Stream.of(
                    System.getProperty("java.class.path").split(File.pathSeparator))
            .map(entry -> artifactAt(Path.of(entry)))
            .toList();

    /** @param brings the dependencies that its users get */
    private record Artifact(Path entry, String group, String id, List<Dependency> brings) {}

    /** Has only artifact ids, because the groups in a POM are often properties. */
    private record Dependency(String id, List<String> excluded) {}

    private NamedDependencies() {}

    /** A text names a dependency as {@code `group:artifact`}, or in a {@code <dependency>} element. */
    static String classPathOf(String text) {
        Set<Artifact> chosen = new LinkedHashSet<>();
        Stream.of(COORDINATES, ELEMENT)
                .flatMap(form -> form.matcher(text).results())
                .flatMap(named -> withId(named.group(2)).filter(found -> found.group.equals(named.group(1))))
                .forEach(named -> add(named, List.of(), chosen));
        return chosen.stream()
                .map(artifact -> artifact.entry.toString())
                .collect(Collectors.joining(File.pathSeparator));
    }

    private static void add(Artifact artifact, List<String> excluded, Set<Artifact> chosen) {
        if (!chosen.add(artifact)) {
            return;
        }
        for (Dependency dependency : artifact.brings) {
            List<String> excludedBelow = Stream.concat(excluded.stream(), dependency.excluded.stream())
                    .toList();
            withId(dependency.id)
                    .filter(brought -> !excluded.contains(brought.id) && !excluded.contains("*"))
                    .forEach(brought -> add(brought, excludedBelow, chosen));
        }
    }

    private static Stream<Artifact> withId(String id) {
        return AVAILABLE.stream().filter(artifact -> artifact.id.equals(id));
    }

    private static Artifact artifactAt(Path entry) {
        Path file = pomOf(entry);
        Element pom = parse(file);
        String group = Stream.concat(Stream.of(pom), children(pom, "parent"))
                .flatMap(element -> children(element, "groupId"))
                .findFirst()
                .orElseThrow()
                .getTextContent();
        List<Dependency> brings = new ArrayList<>(broughtBy(pom));
        if (Files.isDirectory(entry)) {
            brings.addAll(relocatedBy(pom));
        }
        if (file.toString().endsWith(".pom")) {
            int depth = group.split("\\.").length + 3; // the artifact, the version and the file
            Path repository = file.getRoot().resolve(file.subpath(0, file.getNameCount() - depth));
            brings.addAll(inheritedBy(pom, repository));
        }
        return new Artifact(entry, group, text(pom, "artifactId"), brings);
    }

    /** An entry is a jar in Maven's repository, or lies below a module of this build. */
    private static Path pomOf(Path entry) {
        Path directory = entry.getParent();
        Path beside = directory.resolve(directory.getParent().getFileName() + "-" + directory.getFileName() + ".pom");
        if (Files.exists(beside)) {
            return beside;
        }
        while (!Files.exists(directory.resolve("pom.xml"))) {
            directory = directory.getParent();
        }
        return directory.resolve("pom.xml");
    }

    private static List<Dependency> inheritedBy(Element pom, Path repository) {
        return children(pom, "parent")
                .map(parent -> parse(repository.resolve("%1$s/%2$s/%3$s/%2$s-%3$s.pom"
                        .formatted(
                                text(parent, "groupId").replace('.', '/'),
                                text(parent, "artifactId"),
                                text(parent, "version")))))
                .flatMap(parent -> Stream.concat(broughtBy(parent).stream(), inheritedBy(parent, repository).stream()))
                .toList();
    }

    private static List<Dependency> broughtBy(Element pom) {
        return children(pom, "dependencies")
                .flatMap(dependencies -> children(dependencies, "dependency"))
                .filter(dependency -> PASSED_ON.contains(text(dependency, "scope")))
                .filter(dependency -> !text(dependency, "optional").equals("true"))
                .map(dependency -> new Dependency(
                        text(dependency, "artifactId"),
                        children(dependency, "exclusions")
                                .flatMap(exclusions -> children(exclusions, "exclusion"))
                                .map(exclusion -> text(exclusion, "artifactId"))
                                .toList()))
                .toList();
    }

    /** What the jar of a module would contain. A build that makes no jars has only the directory with the module's own classes. */
    private static List<Dependency> relocatedBy(Element pom) {
        boolean relocates = pom.getElementsByTagName("relocation").getLength() > 0;
        return children(pom, "dependencies")
                .flatMap(dependencies -> children(dependencies, "dependency"))
                .filter(dependency -> relocates && text(dependency, "optional").equals("true"))
                .map(dependency -> new Dependency(text(dependency, "artifactId"), List.of()))
                .toList();
    }

    private static Element parse(Path pom) {
        try {
            return DocumentBuilderFactory.newDefaultInstance()
                    .newDocumentBuilder()
                    .parse(pom.toFile())
                    .getDocumentElement();
        } catch (IOException | ParserConfigurationException | SAXException e) {
            throw new IllegalStateException("cannot read " + pom, e);
        }
    }

    private static String text(Element parent, String name) {
        return children(parent, name)
                .map(child -> child.getTextContent().strip())
                .findFirst()
                .orElse("");
    }

    private static Stream<Element> children(Element parent, String name) {
        NodeList nodes = parent.getChildNodes();
        return IntStream.range(0, nodes.getLength())
                .mapToObj(nodes::item)
                .filter(node -> node.getNodeName().equals(name))
                .map(Element.class::cast);
    }
}
