package io.leasehold.spring.internal.call;

import io.leasehold.spring.internal.base.TypeNames;
import io.leasehold.spring.internal.method.LeasedMethod;
import io.leasehold.spring.internal.reads.PermissionReads;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.validation.method.MethodValidationException;

/**
 * Runs the checks of one call without its lease: the permissions before it asks for the key, and the validators if it gets none. They can only reject
 * the call. Whether the method runs is decided by the same checks in their own place, inside the lease.
 */
final class OutsideChecks {

    private final AdviceChain advice;
    private final LeasedMethod method;
    private PermissionReads reads = PermissionReads.NONE;

    /** Takes the lease, and runs all the advice under it. */
    interface Leasing {
        /** {@code isAuthorized} is false if only a permission inside the lease can tell. */
        @Nullable
        Object proceed(boolean isAuthorized) throws Throwable;
    }

    OutsideChecks(AdviceChain advice, LeasedMethod method) {
        this.advice = advice;
        this.method = method;
    }

    /** Proceeds unless a permission denies the call. A permission that fails in another way may need the lease or the transaction. */
    @Nullable
    Object authorizeAhead(Leasing leasing) throws Throwable {
        List<Object> permissions = advice.beforeAspects(AdviceKind.PERMISSION);
        boolean areAll = permissions.size() == advice.all(AdviceKind.PERMISSION).size();
        if (permissions.isEmpty()) {
            return leasing.proceed(areAll);
        }
        if (method.kind() == LeasedMethod.Kind.BLOCKING) {
            reads = PermissionReads.watch();
        }
        ReactiveCall.Recovery unlessDenied = outcome -> {
            if (isDenial(outcome)) {
                throw outcome;
            }
            return leasing.proceed(areAll && outcome instanceof Passed);
        };
        Object result; // of a handler for denials, or the publisher of a reactive check
        try {
            result = run(permissions);
        } catch (RuntimeException e) {
            return unlessDenied.after(e);
        }
        return method.kind() == LeasedMethod.Kind.BLOCKING ? result : ReactiveCall.recover(result, unlessDenied);
    }

    /** What the permissions of a blocking call have read ahead of its lease. */
    PermissionReads reads() {
        return reads;
    }

    private static boolean isDenial(RuntimeException error) {
        return TypeNames.isA(
                error,
                "org.springframework.security.access.AccessDeniedException",
                "org.springframework.security.core.AuthenticationException");
    }

    /** Throws the violation of a call whose key was refused, unless an aspect might have completed its arguments. */
    void validateRefusedCall() {
        validate(advice.beforeAspects(AdviceKind.VALIDATION));
    }

    /** Throws the violation of a call whose arguments make no key. No aspect can save that call. */
    void validateCallWithoutKey() {
        validate(advice.all(AdviceKind.VALIDATION));
    }

    private void validate(List<Object> validators) {
        if (validators.isEmpty() || method.constrainsItsLease()) {
            return;
        }
        try {
            Object unused = run(validators);
        } catch (Error e) {
            throw e;
        } catch (Throwable e) { // a validator that fails in another way may need the transaction
            if (e instanceof MethodValidationException
                    || TypeNames.isA(e, "jakarta.validation.ConstraintViolationException")) {
                throw (RuntimeException) e;
            }
        }
    }

    private @Nullable Object run(List<Object> checks) throws Throwable {
        return advice.runOnly(checks, call -> {
            throw new Passed();
        });
    }

    /** Ends the checks in place of the method, because they would go on to check a result. */
    private static final class Passed extends RuntimeException {
        Passed() {
            super("the call has passed its checks", null, false, false);
        }
    }
}
