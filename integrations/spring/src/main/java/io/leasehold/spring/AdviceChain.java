package io.leasehold.spring;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.ReflectiveMethodInvocation;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import org.springframework.util.ReflectionUtils;
import org.springframework.validation.method.MethodValidationException;

/**
 * The advice that follows the lease in one call. Authorization and validation must precede the lease, and transactions must not. No order of advisors
 * gives that, because Spring validates inside the transaction. So the call is rearranged, which also leaves the bean's other methods alone.
 */
record AdviceChain(ProxyMethodInvocation call, List<Object> advice) {

    /** Is protected, and has no getter. */
    static final String FIELD = "interceptorsAndDynamicMethodMatchers";

    private static final Field INTERCEPTORS = interceptorsField();
    private static final Pattern NEEDS_LEASE =
            Pattern.compile("org\\.springframework\\.(transaction|cache|retry|resilience)\\..*");
    private static final Pattern CHECKS_RESULT =
            Pattern.compile("ManagerAfter|PostAuthorize|PostFilter|AuthorizeReturnObject");

    /** Takes the lease, and proceeds with the advice that belongs inside. */
    interface Leasing {
        @Nullable
        Object around(AdviceChain inside) throws Throwable;
    }

    private static Field interceptorsField() {
        Field field = Objects.requireNonNull(ReflectionUtils.findField(ReflectiveMethodInvocation.class, FIELD), FIELD);
        ReflectionUtils.makeAccessible(field);
        return field;
    }

    static AdviceChain after(MethodInterceptor lease, MethodInvocation call) {
        List<?> all = (List<?>) Objects.requireNonNull(ReflectionUtils.getField(INTERCEPTORS, call));
        return new AdviceChain(
                (ProxyMethodInvocation) call, List.copyOf(all.subList(all.lastIndexOf(lease) + 1, all.size())));
    }

    /** An aspect that the application has put before the authorization stays there, because it may log the caller in. */
    @Nullable
    Object authorize(Leasing then) throws Throwable {
        int end = endOfAuthorization(
                advice.stream().takeWhile(each -> !needsLease(each)).toList());
        if (end == 0) {
            return authorizeAhead(then);
        }
        List<Object> inside = new ArrayList<>(List.of(ExposeInvocationInterceptor.INSTANCE)); // aspects need it first
        inside.addAll(advice.subList(end, advice.size()));
        return new Invocation(
                        call,
                        advice.subList(0, end),
                        allowed -> new AdviceChain((ProxyMethodInvocation) allowed, inside).authorizeAhead(then))
                .proceed();
    }

    /** Tries the checks that the application has put inside its transaction. They also keep their place, so nothing is allowed by this alone. */
    private @Nullable Object authorizeAhead(Leasing then) throws Throwable {
        List<Object> checks = advice.subList(0, endOfAuthorization(advice)).stream()
                .filter(each -> !needsLease(each) && !(each instanceof ExposeInvocationInterceptor))
                .toList();
        // an aspect among them may need the transaction, and the checks may need the aspect
        if (checks.isEmpty() || !checks.stream().allMatch(AdviceChain::authorizes)) {
            return then.around(this);
        }
        AtomicBoolean isAllowed = new AtomicBoolean();
        try {
            return new Invocation(call, checks, allowed -> {
                        isAllowed.set(true);
                        return then.around(new AdviceChain((ProxyMethodInvocation) allowed, advice));
                    })
                    .proceed();
        } catch (RuntimeException e) {
            if (isAllowed.get()
                    || isA(e, "org.springframework.security.access.AccessDeniedException")
                    || isA(e, "org.springframework.security.core.AuthenticationException")) {
                throw e;
            }
            return then.around(this); // a check that fails in another way may need the transaction
        }
    }

    private static int endOfAuthorization(List<Object> advice) {
        int end = advice.size();
        while (end > 0 && !authorizes(advice.get(end - 1))) {
            end--;
        }
        return end;
    }

    private static boolean needsLease(Object advice) {
        return NEEDS_LEASE.matcher(advice.getClass().getName()).matches();
    }

    /** Spring Security wraps all its interceptors in one class, so only the pointcut tells them apart. */
    private static boolean authorizes(Object advice) {
        String type = advice.getClass().getName();
        return type.startsWith("org.springframework.security.")
                && !CHECKS_RESULT
                        .matcher(advice instanceof PointcutAdvisor advisor ? type + advisor.getPointcut() : type)
                        .find();
    }

    /** Validates the arguments ahead. The validation also keeps its place, where it sees the result and the data that the lease protects. */
    Optional<RuntimeException> violation() throws Throwable {
        List<Object> validation = advice.stream()
                .filter(each -> isA(each, "org.springframework.validation.beanvalidation.MethodValidationInterceptor"))
                .toList();
        try {
            if (!validation.isEmpty()) {
                new Invocation(call, validation, valid -> {
                            throw new IllegalStateException("there is no result to validate yet");
                        })
                        .proceed();
            }
            return Optional.empty();
        } catch (RuntimeException e) { // a validator that fails in another way may need the transaction
            boolean isViolation =
                    e instanceof MethodValidationException || isA(e, "jakarta.validation.ConstraintViolationException");
            return isViolation ? Optional.of(e) : Optional.empty();
        }
    }

    /** Compares names, because the application may lack Bean Validation. */
    private static boolean isA(Object value, String typeName) {
        Class<?> type = value.getClass();
        while (type != null && !type.getName().equals(typeName)) {
            type = type.getSuperclass();
        }
        return type != null;
    }

    /** A new call through all this advice, with arguments of its own. {@code innermost} runs directly around the method. */
    MethodInvocation invocation(MethodInterceptor innermost) {
        return new Invocation(
                call, advice, last -> innermost.invoke(new Invocation((ProxyMethodInvocation) last, List.of(), null)));
    }

    /** The call that goes through all this advice. */
    MethodInvocation invocation() {
        return call instanceof Invocation ? new Invocation(call, advice, null) : call;
    }

    /** {@code end} replaces the method. As a last interceptor, it would be skipped when advice proceeds twice, as for a second subscriber. */
    private static final class Invocation extends ReflectiveMethodInvocation {
        private final @Nullable MethodInterceptor end;

        Invocation(ProxyMethodInvocation call, List<Object> advice, @Nullable MethodInterceptor end) {
            super(
                    call.getProxy(),
                    call.getThis(),
                    call.getMethod(),
                    call.getArguments().clone(),
                    Objects.requireNonNull(call.getThis()).getClass(),
                    advice);
            this.end = end;
        }

        @Override
        protected @Nullable Object invokeJoinpoint() throws Throwable {
            return end == null ? super.invokeJoinpoint() : end.invoke(this);
        }
    }
}
