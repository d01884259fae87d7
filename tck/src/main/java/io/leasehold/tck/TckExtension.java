package io.leasehold.tck;

import static java.util.Objects.requireNonNull;

import io.leasehold.tck.LeaseRule.Side;
import io.leasehold.tck.TckReport.Outcome;
import io.leasehold.tck.internal.harness.NotDeclared;
import io.leasehold.tck.internal.plan.OnLockServices;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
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
            stored(context, ParallelRun.class, () -> new ParallelRun(tck.newLanes(), report))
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
    public void testAborted(ExtensionContext context, @Nullable Throwable cause) {
        addAborted(context, requireNonNull(cause));
        end(context);
    }

    private static void addAborted(ExtensionContext context, Throwable cause) {
        Outcome outcome = cause instanceof NotDeclared ? Outcome.NOT_DECLARED : Outcome.UNTESTED;
        add(context, cause instanceof Kit.NotOffered ? Outcome.NOT_OFFERED : outcome, message(cause));
    }

    /** What the TCK finds after a test counts against the rule that it is about, and not against the rule of the test. */
    @Override
    public void testFailed(ExtensionContext context, @Nullable Throwable cause) {
        requireNonNull(cause);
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
        return stored(
                context,
                TckReport.class,
                () -> new TckReport(context.getRequiredTestClass().getName()));
    }

    /** Returns the one object of this type that belongs to the test class, and makes it on the first call. */
    @SuppressWarnings("deprecation") // JUnit 5 lacks computeIfAbsent, and a provider may stay on it
    private static <T> T stored(ExtensionContext context, Class<T> type, Supplier<T> maker) {
        return requireNonNull(
                storeOf(context, type).getOrComputeIfAbsent(context.getRequiredTestClass(), _ -> maker.get(), type));
    }

    private static Optional<ParallelRun> parallelRun(ExtensionContext context) {
        return Optional.ofNullable(
                storeOf(context, ParallelRun.class).get(context.getRequiredTestClass(), ParallelRun.class));
    }

    private static ExtensionContext.Store storeOf(ExtensionContext context, Class<?> type) {
        return context.getRoot().getStore(Namespace.create(type));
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
