package io.leasehold.spring.internal.call;

import static org.springframework.web.context.request.RequestAttributes.SCOPE_REQUEST;

import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.http.HttpServletRequest;
import java.io.Closeable;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Collections;
import java.util.Enumeration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.web.context.request.ServletRequestAttributes;

/** Lets another thread use a servlet request until it completes. After that, the container may reuse the object for somebody else's request. */
final class GuardedRequest implements AsyncListener {

    private final HttpServletRequest request;

    /** Names an attribute that a reused request lacks. Spring reports no end of the attributes that it makes for other threads, as for a Callable. */
    private final String mark = GuardedRequest.class.getName() + "." + UUID.randomUUID();

    private boolean hasEnded; // guarded by this, so the container waits for a read that has begun

    private GuardedRequest(HttpServletRequest request) {
        this.request = request;
    }

    /** Throws IllegalStateException if the request has completed. */
    static GuardedRequest of(ServletRequestAttributes attributes) {
        GuardedRequest guarded = new GuardedRequest(attributes.getRequest());
        attributes.setAttribute(guarded.mark, true, SCOPE_REQUEST);
        attributes.registerDestructionCallback(guarded.mark, guarded::onDispatchEnd, SCOPE_REQUEST);
        return guarded;
    }

    /** Each of its methods throws IllegalStateException once the request has completed. */
    HttpServletRequest view() {
        return (HttpServletRequest) Proxy.newProxyInstance(
                HttpServletRequest.class.getClassLoader(),
                new Class<?>[] {HttpServletRequest.class},
                (proxy, method, arguments) -> invoke(method, arguments));
    }

    private synchronized @Nullable Object invoke(Method method, Object[] arguments) throws Throwable {
        requireActive();
        if (Closeable.class.isAssignableFrom(method.getReturnType())) {
            throw new IllegalStateException(
                    "the permission of a reactive @Leased method cannot read the request's body; pass it as an argument");
        }
        Object result = AopUtils.invokeJoinpointUsingReflection(request, method, arguments);
        if (method.getReturnType() == Enumeration.class && result instanceof Enumeration<?> live) {
            result = Collections.enumeration(Collections.list(live));
        } else if (method.getReturnType() == Map.class && result instanceof Map<?, ?> live) {
            result = new LinkedHashMap<>(live);
        }
        requireActive();
        return result;
    }

    private void requireActive() {
        if (!isActive()) {
            throw new IllegalStateException("the request that called this @Leased method has completed");
        }
    }

    synchronized boolean isActive() {
        try {
            return !hasEnded && request.getAttribute(mark) != null;
        } catch (RuntimeException isRecycled) {
            return false;
        }
    }

    private void onDispatchEnd() {
        try {
            if (request.isAsyncStarted()) {
                request.getAsyncContext().addListener(this);
            } else {
                end();
            }
        } catch (IllegalStateException isAnswered) {
            end();
        }
    }

    private synchronized void end() {
        hasEnded = true;
    }

    @Override
    public void onComplete(AsyncEvent event) {
        end();
    }

    @Override
    public void onTimeout(AsyncEvent event) {
        end();
    }

    @Override
    public void onError(AsyncEvent event) {
        end();
    }

    @Override
    public void onStartAsync(AsyncEvent event) {
        end(); // the container drops its listeners now
    }
}
