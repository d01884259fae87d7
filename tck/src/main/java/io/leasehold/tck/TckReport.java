package io.leasehold.tck;

import io.leasehold.Capability;
import io.leasehold.LeaseClock;
import io.leasehold.ProviderTraits;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.json.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What became of each rule for one provider. Thread-safe. */
public final class TckReport {

    private final String name;
    private final Map<String, Rule> rules = new TreeMap<>(Comparator.comparing(TckReport::sortable));
    private final Map<Capability, List<Test>> proofs = new EnumMap<>(Capability.class);
    private final Map<String, Long> seeds = new TreeMap<>();
    private final Map<String, Duration> durations = new TreeMap<>();
    private final long began = LeaseClock.system().nanoTime();
    private Duration took = Duration.ZERO;
    private String provider = "unknown";
    private @Nullable ProviderTraits traits;

    TckReport(String name) {
        this.name = name;
    }

    /** What became of a test or a rule, from best to worst. */
    public enum Outcome {
        /** It does not concern this provider, which does not declare the capability. */
        NOT_DECLARED,
        /** It asks for more than the duties of this provider, which wraps a server's own locks. */
        NOT_OFFERED,
        /** Proved. */
        PASSED,
        /** It could not be tested: the fixture lacks what it needs. Neither passed nor failed. */
        UNTESTED,
        /** Broken. */
        FAILED;

        private static Outcome worstOf(List<Test> tests) {
            return tests.stream()
                    .map(Test::outcome)
                    .max(Comparator.naturalOrder())
                    .orElse(UNTESTED);
        }
    }

    /** What became of one test, and why; the detail is empty if it passed. */
    public record Test(String name, Outcome outcome, String detail) {}

    /**
     * What became of each test of one rule, or of one check of the history.
     *
     * @hidden
     */
    @Internal
    public record Rule(String id, LeaseRule.Level level, LeaseRule.Side side, List<Test> tests) {

        /** {@return the worst outcome of its tests} */
        public Outcome outcome() {
            return Outcome.worstOf(tests);
        }

        /** {@return why the rule did not pass: the details of the tests with the worst outcome} */
        public List<String> details() {
            return tests.stream()
                    .filter(test -> test.outcome() == outcome())
                    .map(Test::detail)
                    .distinct()
                    .sorted()
                    .toList();
        }
    }

    /** Rules for stores first, then rules by number, then checks of the history. */
    private static String sortable(String id) {
        String[] parts = id.startsWith("S") ? new String[] {"", id.substring(1)} : id.split("\\.", 2);
        return parts.length == 2 ? "%3s.%3s".formatted(parts[0], parts[1]) : id;
    }

    synchronized void add(LeaseRule rule, Test test) {
        add(rule.id(), rule.level(), rule.side(), test);
        for (Capability capability : rule.proves()) {
            proofs.computeIfAbsent(capability, c -> new ArrayList<>()).add(test);
        }
    }

    /** Adds what the kit found after a test. */
    synchronized void violated(String id, String test, String message) {
        LeaseRule.Side side = id.startsWith("H") ? LeaseRule.Side.ENGINE : LeaseRule.Side.SPI;
        add(id, LeaseRule.Level.REQUIRED, side, new Test("after " + test, Outcome.FAILED, message));
    }

    private void add(String id, LeaseRule.Level level, LeaseRule.Side side, Test test) {
        rules.computeIfAbsent(id, fresh -> new Rule(id, level, side, new ArrayList<>()))
                .tests()
                .add(test);
    }

    synchronized void tested(String test, Kit kit) {
        provider = kit.fixture().name();
        durations.put(test, kit.age());
        took = Duration.ofNanos(LeaseClock.system().nanoTime() - began);
        kit.usedSeed().ifPresent(seed -> seeds.put(test, seed));
        kit.knownTraits().ifPresent(known -> traits = known);
    }

    /**
     * {@return what became of each rule, by number; checks of the history that found something come last}
     *
     * @hidden
     */
    @Internal
    public synchronized List<Rule> rules() {
        return rules.values().stream()
                .map(rule -> new Rule(rule.id(), rule.level(), rule.side(), List.copyOf(rule.tests())))
                .toList();
    }

    List<String> brokenStoreRules() {
        return rules().stream()
                .filter(rule -> rule.side() == LeaseRule.Side.STORE && rule.outcome() == Outcome.FAILED)
                .map(Rule::id)
                .toList();
    }

    /** What became of each declared capability, in words: the worst outcome of the tests that prove it. */
    synchronized Map<Capability, String> capabilities() {
        Map<Capability, String> outcomes = new EnumMap<>(Capability.class);
        if (traits != null) {
            for (Capability declared : traits.capabilities()) {
                outcomes.put(declared, word(Outcome.worstOf(proofs.getOrDefault(declared, List.of()))));
            }
            traits.withdrawn().forEach((lost, reason) -> outcomes.put(lost, "withdrawn: " + reason));
        }
        return outcomes;
    }

    /** {@return whether a rule failed; untested rules have not} */
    public boolean hasFailures() {
        return rules().stream().anyMatch(rule -> rule.outcome() == Outcome.FAILED);
    }

    static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    /** "3 passed, 1 failed" and so on. */
    static String totals(Stream<Rule> rules) {
        Map<Outcome, Long> counts = rules.collect(Collectors.groupingBy(Rule::outcome, Collectors.counting()));
        return Stream.of(Outcome.values())
                .filter(outcome -> outcome != Outcome.NOT_OFFERED || counts.containsKey(outcome))
                .map(outcome -> counts.getOrDefault(outcome, 0L) + " " + word(outcome))
                .collect(Collectors.joining(", "));
    }

    private static Map<String, String> environment() {
        Map<String, String> facts = new LinkedHashMap<>();
        String version = TckReport.class.getPackage().getImplementationVersion();
        facts.put("leasehold", version == null ? "from sources" : version);
        Optional.ofNullable(System.getProperty("leasehold.tck.commit"))
                .ifPresent(commit -> facts.put("commit", commit));
        facts.put("java", System.getProperty("java.runtime.version"));
        facts.put("os", System.getProperty("os.name") + " " + System.getProperty("os.version"));
        facts.put("processors", Integer.toString(Runtime.getRuntime().availableProcessors()));
        return facts;
    }

    /** {@return the report for people: lines, each with its end} */
    public synchronized String text() {
        List<String> lines = new ArrayList<>(List.of("Leasehold TCK: " + provider, name));
        environment().forEach((what, value) -> lines.add(what + " " + value));
        lines.add("took " + took.toSeconds() + " s");
        seeds.forEach((test, seed) -> lines.add("seed of " + test + ": " + seed));
        lines.add("");
        for (Rule rule : rules()) {
            lines.add("%-5s %-10s %-6s %s".formatted(rule.id(), word(rule.level()), rule.side(), word(rule.outcome())));
            if (rule.outcome() != Outcome.PASSED && rule.outcome() != Outcome.NOT_OFFERED) {
                rule.details().forEach(detail -> lines.add(detail.indent(8).stripTrailing()));
            }
        }
        lines.add("");
        capabilities()
                .forEach((capability, outcome) -> lines.add("%-22s %s%s"
                        .formatted(capability, outcome.startsWith("withdrawn") ? "" : "declared, ", outcome)));
        if (traits != null) {
            lines.add("");
        }
        for (LeaseRule.Side side : LeaseRule.Side.values()) {
            lines.add("%-6s %s".formatted(side, totals(rules.values().stream().filter(rule -> rule.side() == side))));
        }
        return String.join("\n", lines) + "\n";
    }

    /** {@return the report for programs: one JSON object in one line, without its end} */
    public String json() {
        return tree().toString();
    }

    private synchronized Json tree() {
        Json millisOfTests = Json.object();
        durations.forEach((test, duration) -> millisOfTests.put(test, duration.toMillis()));
        return Json.object()
                .put("provider", provider)
                .put("test", name)
                .put("environment", environment())
                .put("seeds", new TreeMap<>(seeds))
                .put("millis", took.toMillis())
                .put("millisOfTests", millisOfTests)
                .put("capabilities", capabilities())
                .put("rules", rules.values().stream().map(TckReport::tree).toList());
    }

    private static Json tree(Rule rule) {
        return Json.object()
                .put("id", rule.id())
                .put("level", word(rule.level()))
                .put("side", rule.side().name())
                .put("outcome", word(rule.outcome()))
                .put("tests", rule.tests().stream().map(TckReport::tree).toList());
    }

    private static Json tree(Test test) {
        Json tree = Json.object().put("name", test.name()).put("outcome", word(test.outcome()));
        return test.detail().isEmpty() ? tree : tree.put("detail", test.detail());
    }

    /** Writes the report as text and as JSON, into files of the class's name. */
    void writeTo(Path directory) throws IOException {
        Files.createDirectories(directory);
        Files.writeString(directory.resolve(name + ".txt"), text());
        Files.writeString(directory.resolve(name + ".json"), tree().toPrettyString() + "\n");
    }
}
