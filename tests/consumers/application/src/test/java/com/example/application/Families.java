package com.example.application;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;


/** Finds the libraries whose jars belong together, and of which a class path has several versions. */
final class Families {

    /** By their directories in a Maven repository. */
    private static final Map<String, String> FAMILIES = Map.of(
            "Jackson", "com/fasterxml/jackson/\\w+/[\\w-]+",
            "Netty", "io/netty/(?!netty-tcnative)[\\w-]+",
            "AWS SDK", "software/amazon/awssdk/[\\w-]+",
            "MongoDB", "org/mongodb/[\\w-]+",
            "gRPC", "io/grpc/[\\w-]+",
            "Curator", "org/apache/curator/[\\w-]+",
            "ZooKeeper", "org/apache/zookeeper/[\\w-]+",
            "JNA", "net/java/dev/jna/[\\w-]+");

    private Families() {}

    /** Compares the first two numbers of the versions. */
    static Map<String, Set<String>> splitIn(String classPath) {
        // Jackson 3 shares the annotations. Of Jackson 2, only databind uses them
        String counted = classPath.contains("com/fasterxml/jackson/core/jackson-databind")
                ? classPath
                : classPath.replace("com/fasterxml/jackson/core/jackson-annotations", "");
        Map<String, Set<String>> split = new TreeMap<>();
        FAMILIES.forEach((family, directory) -> split.put(
                family,
                Pattern.compile(directory + "/(\\d+\\.\\d+)")
                        .matcher(counted)
                        .results()
                        .map(jar -> jar.group(1))
                        .collect(Collectors.toSet())));
        split.values().removeIf(versions -> versions.size() < 2);
        return split;
    }
}
