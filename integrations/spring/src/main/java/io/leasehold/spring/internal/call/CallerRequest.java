package io.leasehold.spring.internal.call;

import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/**
 * Takes the caller's servlet request to the thread on which a reactive method gets its lease, for the method's permissions and the advice before them. The
 * method itself does not get it, because the end of the request must not fail work that has begun. Needs spring-web and the Servlet API.
 */
final class CallerRequest {

    private final RequestAttributes callers;
    private final GuardedRequest request;

    private CallerRequest(ServletRequestAttributes callers) {
        this.callers = callers;
        this.request = GuardedRequest.of(callers);
    }

    /** Must run on the caller's thread. Returns what adds the request to a list of advice, on the thread that is to run it. */
    static UnaryOperator<List<Object>> capture() {
        try {
            return RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes attributes
                    ? new CallerRequest(attributes)::addTo
                    : UnaryOperator.identity();
        } catch (IllegalStateException hasCompleted) {
            return UnaryOperator.identity();
        }
    }

    private List<Object> addTo(List<Object> advice) {
        RequestAttributes own = RequestContextHolder.getRequestAttributes();
        if (callers.equals(own)) {
            return advice;
        }
        Thread thread = Thread.currentThread();
        MethodInterceptor lend = this::lend;
        MethodInterceptor takeBack =
                call -> thread.equals(Thread.currentThread()) ? proceedWith(own, call) : call.proceed();
        List<Object> all = new ArrayList<>(advice);
        all.add(advice.stream().map(AdviceKind::isSecurity).toList().lastIndexOf(true) + 1, takeBack);
        all.add(0, lend);
        return all;
    }

    private @Nullable Object lend(MethodInvocation call) throws Throwable {
        if (!request.isActive()) {
            return proceedWith(null, call);
        }
        // Spring ends the caller's attributes when the handler returns, although the request goes on
        ServletRequestAttributes fresh = new ServletRequestAttributes(request.view());
        try {
            return proceedWith(fresh, call);
        } finally {
            try {
                fresh.requestCompleted();
            } catch (IllegalStateException hasCompleted) {
                // it is too late to write attributes back to the session
            }
        }
    }

    private static @Nullable Object proceedWith(@Nullable RequestAttributes attributes, MethodInvocation call)
            throws Throwable {
        RequestAttributes before = RequestContextHolder.getRequestAttributes();
        RequestContextHolder.setRequestAttributes(attributes);
        try {
            return call.proceed();
        } finally {
            RequestContextHolder.setRequestAttributes(before);
        }
    }
}
