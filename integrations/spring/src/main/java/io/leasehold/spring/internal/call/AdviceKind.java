package io.leasehold.spring.internal.call;

import io.leasehold.spring.Leased;
import io.leasehold.spring.internal.base.TypeNames;
import java.util.regex.Pattern;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;

/** Classifies an interceptor of a {@link Leased} method by what it does before it proceeds. */
enum AdviceKind {
    /** Spring Security decides whether the caller may make the call. */
    PERMISSION,
    /** Bean Validation checks the arguments. */
    VALIDATION,
    /** Spring's own advice that changes neither the caller nor the arguments, such as a transaction or a check of the result. */
    NEUTRAL,
    /** Anything else. It may log the caller in or change the arguments, so the checks behind it cannot run without it. */
    ASPECT;

    private static final Pattern NEUTRAL_TYPES =
            Pattern.compile("org\\.springframework\\.(transaction|cache|retry|resilience|dao)\\..*");
    private static final Pattern CHECKS_RESULT =
            Pattern.compile("ManagerAfter|PostAuthorize|PostFilter|AuthorizeReturnObject");

    static AdviceKind of(Object advice) {
        String type = advice.getClass().getName();
        if (isSecurity(advice)) {
            // Spring Security wraps all its interceptors in one class, so only the pointcut tells them apart
            return ofSecurity(advice instanceof PointcutAdvisor advisor ? type + advisor.getPointcut() : type);
        } else if (advice instanceof ExposeInvocationInterceptor
                || NEUTRAL_TYPES.matcher(type).matches()) {
            return NEUTRAL;
        }
        return TypeNames.isA(advice, "org.springframework.validation.beanvalidation.MethodValidationInterceptor")
                ? VALIDATION
                : ASPECT;
    }

    static boolean isSecurity(Object advice) {
        return advice.getClass().getName().startsWith("org.springframework.security.");
    }

    private static AdviceKind ofSecurity(String description) {
        if (description.contains("PreFilter")) {
            return ASPECT;
        }
        return CHECKS_RESULT.matcher(description).find() ? NEUTRAL : PERMISSION;
    }

    boolean isCheck() {
        return this == PERMISSION || this == VALIDATION;
    }
}
