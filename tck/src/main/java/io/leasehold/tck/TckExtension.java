package io.leasehold.tck;

import io.leasehold.tck.LeaseRule.Side;
import io.leasehold.tck.TckReport.Outcome;
import io.leasehold.tck.internal.harness.NotDeclared;
import io.leasehold.tck.internal.plan.OnLockServices;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.jupiter.api.extension.TestWatcher;
import org.junit.platform.commons.support.AnnotationSupport;
import org.opentest4j.TestAbortedException;

/** Notes what became of each rule while the tests of one class run, and writes the report at the end. */
final class TckExtension
        implements TestWatcher,
                BeforeEachCallback,
                AfterEachCallback,
                AfterAllCallback,
                ParameterResolver,
                InvocationInterceptor {

    /** Waits for the test's turn. Skips the rules of leases over a store that breaks its rules, because their failures would mislead. */
    @Override
    public void beforeEach(ExtensionContext context) throws InterruptedException {
        if (context.getRequiredTestInstance() instanceof ParallelLeaseProviderTck tck
                && context.getConfigurationParameter(ParallelRun.ENABLED, Boolean::parseBoolean)
                        .orElse(false)) {
            TckReport report = report(context);
            parallelRuns(context)
                    .getOrComputeIfAbsent(
                            context.getRequiredTestClass(),
                            type -> new ParallelRun(tck.newLanes(), report),
                            ParallelRun.class)
                    .begin(context, tck);
        }
        List<String> broken = report(context).brokenStoreRules();
        if (!broken.isEmpty()
                && rule(context).filter(rule -> rule.side() == Side.STORE).isEmpty()) {
            throw new Untested("the store breaks " + String.join(", ", broken) + "; correct that first");
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getDeclaringExecutable().isAnnotationPresent(LeaseRule.class);
    }

    /** The test of a rule names what it needs: the kit, keys, and clients, whose names are those of the parameters. */
    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Kit kit = ((LeaseProviderTck) context.getRequiredTestInstance()).kit;
        Class<?> type = parameter.getParameter().getType();
        String name = parameter.getParameter().getName();
        return type == Kit.class ? kit : type == KitClient.class ? kit.client(name) : kit.key(name);
    }

    /** Spares a lock service the tests that are not {@link OnLockServices}. */
    @Override
    public void interceptTestMethod(
            Invocation<Void> test, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws Throwable {
        Class<?> group = call.getExecutable().getDeclaringClass();
        if (!group.isAssignableFrom(LeaseProviderTck.class)
                || group.isAnnotationPresent(OnLockServices.class)
                || call.getExecutable().isAnnotationPresent(OnLockServices.class)) {
            test.proceed();
            return;
        }
        Kit kit = ((LeaseProviderTck) context.getRequiredTestInstance()).kit;
        kit.needRecords();
        try {
            test.proceed();
        } catch (Untested e) { // a better fixture would not help a lock service
            throw !kit.hasUsedStores() && kit.isLockService() ? new Kit.NotOffered() : e;
        }
    }

    @Override
    public void afterEach(ExtensionContext context) {
        Kit kit = ((LeaseProviderTck) context.getRequiredTestInstance()).kit;
        if (kit != null) { // a test that was skipped has none
            parallelRun(context).ifPresent(run -> run.closed(kit));
            report(context).tested(name(context), kit);
        }
    }

    @Override
    public void testSuccessful(ExtensionContext context) {
        add(context, Outcome.PASSED, "");
        end(context);
    }

    @Override
    public void testDisabled(ExtensionContext context, Optional<String> reason) {
        add(context, Outcome.UNTESTED, "disabled: " + reason.orElse("without a reason"));
    }

    @Override
    public void testAborted(ExtensionContext context, Throwable cause) {
        addAborted(context, cause);
        end(context);
    }

    private static void addAborted(ExtensionContext context, Throwable cause) {
        Outcome outcome = cause instanceof NotDeclared ? Outcome.NOT_DECLARED : Outcome.UNTESTED;
        add(context, cause instanceof Kit.NotOffered ? Outcome.NOT_OFFERED : outcome, message(cause));
    }

    /** What the TCK finds after a test counts against the rule that it is about, and not against the rule of the test. */
    @Override
    public void testFailed(ExtensionContext context, Throwable cause) {
        if (!(cause instanceof Kit.Violation)) {
            add(context, Outcome.FAILED, message(cause));
        } else {
            Stream.of(cause.getSuppressed())
                    .filter(TestAbortedException.class::isInstance)
                    .findFirst()
                    .ifPresentOrElse(aborted -> addAborted(context, aborted), () -> add(context, Outcome.PASSED, ""));
        }
        Stream.concat(Stream.of(cause), Stream.of(cause.getSuppressed()))
                .filter(Kit.Violation.class::isInstance)
                .map(Kit.Violation.class::cast)
                .forEach(found -> report(context).violated(found.rule(), name(context), message(found)));
        end(context);
    }

    /** Must follow the test's entry in the report: the next test reads there whether the store is broken. */
    private static void end(ExtensionContext context) {
        parallelRun(context).ifPresent(run -> run.end(context));
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        TckReport report = report(context);
        Optional<TckRun> run = TckRun.current();
        if (run.isPresent()) {
            run.get().finished(report);
            return;
        }
        report.writeTo(Path.of(
                context.getConfigurationParameter("leasehold.tck.directory").orElse("target/tck")));
        parallelRun(context).ifPresent(ParallelRun::requireNoLeak);
        ExpectedResults expected =
                new ExpectedResults(context.getRequiredTestClass(), context::getConfigurationParameter);
        expected.checkUntested(report);
        expected.checkPage(report);
    }

    private static void add(ExtensionContext context, Outcome outcome, String detail) {
        rule(context).ifPresent(rule -> report(context).add(rule, new TckReport.Test(name(context), outcome, detail)));
    }

    private static TckReport report(ExtensionContext context) {
        Class<?> type = context.getRequiredTestClass();
        return context.getRoot()
                .getStore(Namespace.create(TckExtension.class))
                .getOrComputeIfAbsent(type, made -> new TckReport(type.getName()), TckReport.class);
    }

    private static Optional<ParallelRun> parallelRun(ExtensionContext context) {
        return Optional.ofNullable(parallelRuns(context).get(context.getRequiredTestClass(), ParallelRun.class));
    }

    private static ExtensionContext.Store parallelRuns(ExtensionContext context) {
        return context.getRoot().getStore(Namespace.create(ParallelRun.class));
    }

    private static Optional<LeaseRule> rule(ExtensionContext context) {
        return AnnotationSupport.findAnnotation(context.getTestMethod(), LeaseRule.class);
    }

    private static String name(ExtensionContext context) {
        return context.getRequiredTestMethod().getName();
    }

    private static String message(Throwable cause) {
        return Optional.ofNullable(cause.getMessage()).orElseGet(cause::toString);
    }
}
