package io.leasehold.spring.internal.startup;

import io.leasehold.spring.LeaseSetupException;
import io.leasehold.spring.internal.method.KeyExpression;
import io.leasehold.spring.internal.method.LeasedMethod;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/** Refuses a bean that calls its own leased method on {@code this} without having its key. It is silent in any doubt. */
@NullMarked
public final class SelfCalls {

    private final CallGraph calls;
    private final Map<String, LeasedMethod> leased;

    private SelfCalls(Class<?> type, List<LeasedMethod> methods) {
        this.calls = CallGraph.of(type);
        this.leased = methods.stream()
                .collect(Collectors.toMap(each -> CallGraph.nameOf(each.method()), each -> each, (one, other) -> one));
    }

    /** Checks a bean's class, given all its leased methods. */
    public static void refuse(Class<?> type, List<LeasedMethod> methods) {
        SelfCalls check = new SelfCalls(type, methods);
        for (String entry : check.calls.visibleMethods()) {
            if (check.leased.containsKey(entry) || !check.mayBeHelper(entry, type)) {
                check.follow(entry, entry, new HashSet<>());
            }
        }
    }

    /** Whether the bean may call this method itself, under a lease. Then it may have no other caller. */
    private boolean mayBeHelper(String method, Class<?> type) {
        return calls.isCalled(method)
                || leased.keySet().stream().anyMatch(calls::makesInnerClass)
                || (leased.values().stream().anyMatch(each -> each.method().getDeclaringClass() != type)
                        && isDeclaredInLibrary(type.getSuperclass(), method));
    }

    /** The calls of a library's superclass are unknown. Only the name counts, because an override of a generic method has other types. */
    private static boolean isDeclaredInLibrary(@Nullable Class<?> type, String method) {
        return type != null
                && ((CallGraph.isOfLibrary(type)
                                && Stream.of(type.getDeclaredMethods())
                                        .map(declared -> declared.getName() + "(")
                                        .anyMatch(method::startsWith))
                        || isDeclaredInLibrary(type.getSuperclass(), method));
    }

    private void follow(String entry, String caller, Set<String> seen) {
        for (String callee : calls.calledOnThisBy(caller)) {
            LeasedMethod target = leased.get(callee);
            if (target != null && !mayShareKey(leased.get(entry), target)) {
                throw new LeaseSetupException(
                        entry.substring(0, entry.indexOf('(')) + " calls "
                                + ClassUtils.getQualifiedMethodName(target.method())
                                + " on this, so that method would run without its lease",
                        "Call it through its bean, or give the caller the same @Leased. If it needs no lease there, let both call a private method.");
            }
            if (seen.add(callee)) {
                follow(entry, callee, seen);
            }
        }
    }

    private static boolean mayShareKey(@Nullable LeasedMethod caller, LeasedMethod callee) {
        return caller != null
                && (KeyExpression.mayGive(caller.key().text(), callee.key().text())
                        || KeyExpression.mayGive(
                                callee.key().text(), caller.key().text()));
    }
}
