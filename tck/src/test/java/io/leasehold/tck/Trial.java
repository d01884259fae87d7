package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import io.leasehold.history.HistoryChecker;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.testkit.engine.EngineExecutionResults;
import org.junit.platform.testkit.engine.EngineTestKit;
import org.junit.platform.testkit.engine.Event;

/**
 * What the kit found in something broken.
 *
 * @param messages of each rule or history check that failed
 */
record Trial(Map<String, List<String>> messages) {

    /** Runs the tests of some rules. */
    static Trial of(Broken subject, Set<String> rules) {
        return of(BrokenTck.class, subject, rules);
    }

    static Trial of(Class<? extends LeaseProviderTck> kit, Broken subject, Set<String> rules) {
        BrokenTck.trial = new BrokenTck.Trial(subject, HistoryChecker.standard());
        return of(
                kit,
                SpecTest.tests().stream()
                        .filter(test -> rules.contains(SpecTest.rule(test).id())));
    }

    static Trial of(Class<? extends LeaseProviderTck> kit, Stream<Method> tests) {
        Map<String, List<String>> messages = new TreeMap<>();
        execute(kit, tests).allEvents().failed().stream().forEach(event -> add(event, messages));
        return new Trial(messages);
    }

    static EngineExecutionResults execute(Class<? extends LeaseProviderTck> kit, Stream<Method> tests) {
        return EngineTestKit.engine("junit-jupiter")
                .selectors(tests.map(test -> selectMethod(kit, test)).toArray(DiscoverySelector[]::new))
                .configurationParameter("leasehold.tck.directory", "target/tck-broken")
                .configurationParameter(ExpectedResults.DIRECTORY, "target/no-table")
                .configurationParameter(ParallelRun.ENABLED, "" + ParallelLeaseProviderTck.class.isAssignableFrom(kit))
                .execute();
    }

    private static void add(Event event, Map<String, List<String>> messages) {
        Throwable failure = event.getRequiredPayload(TestExecutionResult.class)
                .getThrowable()
                .orElseThrow();
        if (!(failure instanceof Kit.Violation)) {
            add(rule(event), failure, messages);
        }
        Stream.concat(Stream.of(failure), Stream.of(failure.getSuppressed()))
                .filter(Kit.Violation.class::isInstance)
                .forEach(violation -> add(((Kit.Violation) violation).rule(), violation, messages));
    }

    private static void add(String rule, Throwable failure, Map<String, List<String>> messages) {
        messages.computeIfAbsent(rule, id -> new ArrayList<>()).add(String.valueOf(failure.getMessage()));
    }

    private static String rule(Event event) {
        return ((MethodSource) event.getTestDescriptor().getSource().orElseThrow())
                .getJavaMethod()
                .getAnnotation(LeaseRule.class)
                .id();
    }

    void requireCaught(Mutant mutant) {
        assertThat(messages.keySet())
                .as("rules that fail for %s:\n%s", mutant, messages)
                .containsAll(mutant.expected().rules());
        assertThat(caught(mutant))
                .as(
                        "a message of rule %s that names the defect: %s",
                        mutant.expected().rule(), messages)
                .isPresent();
    }

    private Optional<String> caught(Mutant mutant) {
        return messages.getOrDefault(mutant.expected().rule(), List.of()).stream()
                .filter(message -> message.contains(mutant.expected().message()))
                .findFirst();
    }
}
