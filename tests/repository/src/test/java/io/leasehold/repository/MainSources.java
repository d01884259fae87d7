package io.leasehold.repository;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The source text of the product, for what reflection cannot reach: messages, comments, and the integrations. */
final class MainSources {

    private static final Path ROOT = Path.of("../..");

    private MainSources() {}

    /** The Java files of the modules that these globs name, such as {@code provider-*} or {@code integrations/*}. */
    static List<Path> files(String... modules) {
        String glob = "glob:{" + String.join(",", modules) + "}";
        return walk(ROOT, 2).stream()
                .filter(module -> ROOT.getFileSystem().getPathMatcher(glob).matches(ROOT.relativize(module)))
                .map(module -> module.resolve("src/main/java"))
                .filter(Files::isDirectory)
                .flatMap(sources -> walk(sources, Integer.MAX_VALUE).stream())
                .filter(file -> file.toString().endsWith(".java"))
                .toList();
    }

    private static List<Path> walk(Path directory, int depth) {
        try (Stream<Path> entries = Files.walk(directory, depth)) {
            return entries.sorted().toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static String text(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The source of one type, without its comments. */
    static String code(String module, String type) {
        return files(module).stream()
                .filter(file -> file.endsWith(type + ".java"))
                .map(MainSources::code)
                .findFirst()
                .orElseThrow(() -> new AssertionError(module + " has no type " + type));
    }

    static String code(Path file) {
        return text(file).replaceAll("(?ms)^ */\\*.*?\\*/", "").replaceAll("(?m)^ *//.*", "");
    }

    static Stream<MatchResult> find(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results();
    }
}
