package io.leasehold.tck;

import io.leasehold.tck.LeaseRule.Side;
import io.leasehold.tck.TckReport.Outcome;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares a run with the results that are committed for its provider. A run with other results fails, so that nobody changes them
 * unseen. Two files can exist:
 *
 * <ul>
 *   <li>a page of the documentation with the outcome of each rule: {@code docs/tck/etcd-cluster.md} for {@code EtcdClusterTckTest};
 *   <li>the rules that may stay untested: a resource beside the test, named after it with the ending {@code .untested}, of lines such
 *       as {@code 3.4 the fixture cannot take away the back end's power}. Lines that begin with # are comments.
 * </ul>
 */
final class ExpectedResults {

    /** Another directory than {@code docs/tck}. */
    static final String DIRECTORY = "leasehold.tck.table.directory";

    /** With the value "write", the page is written and not compared. */
    static final String MODE = "leasehold.tck.table";

    private static final Path USUAL = Path.of("docs", "tck");

    private final Class<?> test;
    private final Function<String, Optional<String>> settings;

    /** The settings are JUnit's configuration parameters, and the system properties behind them. */
    ExpectedResults(Class<?> test, Function<String, Optional<String>> settings) {
        this.test = test;
        this.settings = settings;
    }

    /** Fails if a rule stays untested that is not in the list, or a listed rule does not. */
    void checkUntested(TckReport report) throws IOException {
        String resource = test.getSimpleName() + ".untested";
        try (InputStream list = test.getResourceAsStream(resource)) {
            if (list == null || !report.brokenStoreRules().isEmpty()) {
                return;
            }
            List<String> listed = new String(list.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .map(String::strip)
                    .toList();
            // a test that did not run may be the one that leaves a listed rule untested
            Set<String> undecided = leftOut(report)
                    .map(LeaseRule::id)
                    .filter(id -> listed.stream().anyMatch(line -> line.startsWith(id + " ")))
                    .collect(Collectors.toSet());
            List<TckReport.Rule> rules = report.rules().stream()
                    .filter(rule -> !undecided.contains(rule.id()))
                    .toList();
            String expected = listed.stream()
                    .filter(line -> rules.stream().anyMatch(rule -> (line + " ").startsWith(rule.id() + " ")))
                    .sorted()
                    .collect(Collectors.joining("\n"));
            String untested = rules.stream()
                    .filter(rule -> rule.outcome() == Outcome.UNTESTED)
                    .map(rule -> rule.id() + " " + reason(rule))
                    .sorted()
                    .collect(Collectors.joining("\n"));
            if (!untested.equals(expected)) {
                throw new AssertionError("the untested rules are\n" + untested + "\nbut " + resource + " lists\n"
                        + expected + "\nTest more, or change the list and say why");
            }
        }
    }

    private static String reason(TckReport.Rule rule) {
        return String.join("; ", rule.details()).replace("untested: ", "");
    }

    /**
     * Fails if the page is not what this run shows. Does nothing if there is no directory for pages, if a rule failed, or if the run
     * left out some of the tests. The page may lack a rule that passed, so that a new rule fails no provider that keeps it.
     */
    void checkPage(TckReport report) throws IOException {
        Optional<Path> directory = settings.apply(DIRECTORY)
                .map(named -> Stream.of(Path.of(named)))
                .orElseGet(() -> Stream.of(USUAL, Path.of("..").resolve(USUAL)))
                .filter(Files::isDirectory)
                .findFirst();
        if (directory.isEmpty() || report.hasFailures() || !isComplete(report)) {
            return;
        }
        Path file = directory.get().resolve(variant(test) + ".md").normalize();
        String committed = Files.exists(file) ? Files.readString(file) : "";
        boolean isWanted = settings.apply(MODE).equals(Optional.of("write"));
        boolean isWritten = isWanted || committed.isEmpty();
        String page = page(
                report,
                rule -> isWritten || rule.outcome() != Outcome.PASSED || committed.contains("\n| " + rule.id() + " |"));
        if (isWritten) {
            Files.writeString(file, page);
        }
        if (!isWanted && committed.isEmpty()) {
            throw new AssertionError(file + " did not exist; it has been written now: commit it");
        }
        if (!isWanted && !page.equals(committed)) {
            throw new AssertionError(file + " is not what this run shows; -D" + MODE + "=write writes it again:\n"
                    + missing("committed: ", committed, page) + missing("this run:  ", page, committed));
        }
    }

    private boolean isComplete(TckReport report) {
        return leftOut(report).allMatch(rule -> rule.side() == Side.STORE);
    }

    /** The rules of the tests that did not run. */
    private Stream<LeaseRule> leftOut(TckReport report) {
        Set<String> ran = report.rules().stream()
                .flatMap(rule -> rule.tests().stream())
                .map(TckReport.Test::name)
                .collect(Collectors.toSet());
        return Arrays.stream(test.getMethods())
                .filter(method -> method.isAnnotationPresent(LeaseRule.class) && !ran.contains(method.getName()))
                .map(method -> method.getAnnotation(LeaseRule.class));
    }

    /** The lines of one page that another does not have. */
    private static String missing(String title, String page, String other) {
        List<String> known = other.lines().toList();
        return page.lines()
                .filter(line -> !known.contains(line))
                .map(line -> title + line + "\n")
                .sorted()
                .collect(Collectors.joining());
    }

    /** {@code EtcdClusterTckTest} is the variant {@code etcd-cluster}. */
    static String variant(Class<?> test) {
        return test.getSimpleName()
                .replaceFirst("(Provider)?(Tck)?(Test|IT)$", "")
                .replaceAll("(?<=[a-z0-9])(?=[A-Z])", "-")
                .toLowerCase(Locale.ROOT);
    }

    /** Has nothing that differs from run to run. The rules for stores are left out: all of them passed, or there is no page. */
    private String page(TckReport report, Predicate<TckReport.Rule> isShown) {
        List<TckReport.Rule> rules = report.rules().stream()
                .filter(rule -> rule.side() != Side.STORE && isShown.test(rule))
                .toList();
        String rows = rules.stream()
                .map(rule -> "| %s | %s | %s | %s | %s |\n"
                        .formatted(
                                rule.id(),
                                TckReport.word(rule.level()),
                                rule.side(),
                                TckReport.word(rule.outcome()),
                                reason(rule).replace("|", "\\|")))
                .collect(Collectors.joining());
        String capabilities = report.capabilities().entrySet().stream()
                .map(capability -> "| " + capability.getKey() + " | " + capability.getValue() + " |\n")
                .sorted()
                .collect(Collectors.joining());
        return "# The rules on " + variant(test) + "\n\nGenerated by `" + test.getSimpleName() + "`; `-D" + MODE
                + "=write` writes it anew.\n\n" + TckReport.totals(rules.stream())
                + ".\n\n| rule | level | side | outcome | why |\n|---|---|---|---|---|\n" + rows
                + "\n| declared capability | outcome |\n|---|---|\n" + capabilities;
    }
}
