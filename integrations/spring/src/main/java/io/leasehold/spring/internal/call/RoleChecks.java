package io.leasehold.spring.internal.call;

import io.leasehold.spring.internal.base.TypeNames;
import jakarta.annotation.security.RolesAllowed;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.security.access.annotation.Secured;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.access.prepost.PreFilter;
import org.springframework.security.core.annotation.AnnotationTemplateExpressionDefaults;
import org.springframework.security.core.annotation.SecurityAnnotationScanners;
import org.springframework.util.ClassUtils;

/** Recognises the security checks that look only at the caller's login and roles. Any other check may read data. Thread-safe. */
final class RoleChecks {

    private static final Pattern HARMLESS_TOKEN =
            Pattern.compile("(?i)'[^']*'|\"[^\"]*\"|[\\s(),!&|]|\\b(and|or|not|true|false"
                    + "|has(Any)?(Role|Authority)|hasAll(Roles|Authorities)|permitAll|denyAll"
                    + "|(is)?(authenticated|fullyAuthenticated|anonymous|rememberMe))\\b");

    /** The one interceptor of {@code @EnableGlobalMethodSecurity}, which checks all annotations. */
    private static final String GLOBAL_INTERCEPTOR =
            "org.springframework.security.access.intercept.aopalliance.MethodSecurityInterceptor";

    private final Map<Use, Boolean> known = new ConcurrentHashMap<>();

    boolean isRoleCheck(Object check, MethodInvocation call) {
        Class<?> target = Objects.requireNonNull(call.getThis()).getClass();
        return known.computeIfAbsent(new Use(check, call.getMethod(), target), Use::isRoleCheck);
    }

    /** Is loaded only for a method with a security check, because Spring Security is optional. */
    private record Use(Object check, Method method, Class<?> target) {

        @Secured("")
        @RolesAllowed("")
        private interface WithRoles {}

        @PreAuthorize("")
        private interface WithExpression {}

        /** All interceptors of Spring Security have the same class. The sample to which one applies tells which annotation it checks. */
        boolean isRoleCheck() {
            try {
                if (TypeNames.isA(check, GLOBAL_INTERCEPTOR)) {
                    return find(PreFilter.class).isEmpty() && hasHarmlessExpression();
                }
                return !appliesTo(Runnable.class)
                        && (appliesTo(WithExpression.class) ? hasHarmlessExpression() : appliesTo(WithRoles.class));
            } catch (RuntimeException | LinkageError e) { // Spring Security reports a wrong annotation itself
                return false;
            }
        }

        private boolean appliesTo(Class<?> sample) {
            return check instanceof PointcutAdvisor advisor
                    && advisor.getPointcut().getClassFilter().matches(sample)
                    && advisor.getPointcut()
                            .getMethodMatcher()
                            .matches(ClassUtils.getMethod(Runnable.class, "run"), sample);
        }

        private boolean hasHarmlessExpression() {
            return find(PreAuthorize.class).stream()
                    .allMatch(it ->
                            HARMLESS_TOKEN.matcher(it.value()).replaceAll("").isEmpty());
        }

        private <A extends Annotation> Optional<A> find(Class<A> type) {
            return Optional.ofNullable(
                    SecurityAnnotationScanners.requireUnique(type, new AnnotationTemplateExpressionDefaults())
                            .scan(method, target));
        }
    }
}
