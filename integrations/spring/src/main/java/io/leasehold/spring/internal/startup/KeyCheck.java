package io.leasehold.spring.internal.startup;

import io.leasehold.spring.LeaseSetupException;
import io.leasehold.spring.Leased;
import io.leasehold.spring.internal.method.KeyExpression;
import io.leasehold.spring.internal.method.LeasedMethod;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.expression.EvaluationException;
import org.springframework.expression.Expression;
import org.springframework.expression.spel.ExpressionState;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.BeanReference;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.Elvis;
import org.springframework.expression.spel.ast.InlineMap;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.OpAnd;
import org.springframework.expression.spel.ast.OpOr;
import org.springframework.expression.spel.ast.PropertyOrFieldReference;
import org.springframework.expression.spel.ast.Ternary;
import org.springframework.expression.spel.ast.TypeReference;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.util.ClassUtils;

/** Finds the mistakes in the key of a {@link Leased} method without calling it. It throws only if no call can work as it is meant. */
final class KeyCheck {

    private final KeyExpression key;
    private final Method method;
    private final boolean needsAllBeans;
    private final ConfigurableBeanFactory beans;
    private final Consumer<LeaseSetupException> onDoubt;

    KeyCheck(
            LeasedMethod leased,
            ConfigurableBeanFactory beans,
            boolean needsAllBeans,
            Consumer<LeaseSetupException> onDoubt) {
        this.needsAllBeans = needsAllBeans;
        this.key = leased.key();
        this.method = leased.method();
        this.beans = beans;
        this.onDoubt = onDoubt;
    }

    void run() {
        for (Expression part : key.parts()) {
            if (part instanceof SpelExpression expression) {
                check(expression.getAST(), true);
            } else {
                checkConstant(part.getExpressionString());
            }
        }
    }

    /** Finds the spellings of {@code @Cacheable}, of routes and of other template languages. */
    private void checkConstant(String text) {
        key.variables().keySet().stream()
                .filter(name -> Pattern.compile("([#$]|\\{\\s*|/:)" + Pattern.quote(name) + "\\b")
                        .matcher(text)
                        .find())
                .findFirst()
                .ifPresent(name -> report(
                        isSlip(name, text),
                        "names the parameter " + name
                                + " in constant text, so calls with different values share one lease",
                        "Write #{#" + name + "} to put the value into the key."));
    }

    /** A hash tag of Redis can look alike, as in <code>{order-service}/#{#order}</code>. Then an expression uses the parameter too. */
    private boolean isSlip(String parameter, String constant) {
        Pattern used = Pattern.compile("#" + Pattern.quote(parameter) + "\\b");
        return !constant.contains("{" + parameter + "-")
                && key.parts().stream()
                        .filter(SpelExpression.class::isInstance)
                        .noneMatch(
                                part -> used.matcher(part.getExpressionString()).find());
    }

    /** Checks a node that is evaluated against the root, which has no properties. */
    private void check(SpelNode node, boolean isAlwaysEvaluated) {
        if (node instanceof CompoundExpression) {
            checkChain(node, isAlwaysEvaluated);
        } else if (node instanceof PropertyOrFieldReference property && !has(Object.class, property)) {
            String name = property.getName();
            report(
                    isAlwaysEvaluated,
                    "cannot be evaluated, because '" + name + "' is unknown",
                    "A parameter needs a # of its own, as in #{#" + name
                            + "}. A bean is @name, and a property is ${name}.");
        } else if (node instanceof MethodReference call && !has(Object.class, call)) {
            report(
                    isAlwaysEvaluated,
                    "cannot be evaluated, because " + call.getName() + "() is called on nothing",
                    "Call it on a parameter or a bean, as in #{@keys." + call.getName() + "()}.");
        } else if (node instanceof BeanReference
                && !beans.containsBean(node.toStringAST().replaceAll("[@']", ""))) {
            report(
                    isAlwaysEvaluated && needsAllBeans,
                    "cannot be evaluated, because there is no bean " + node.toStringAST(),
                    "Correct the name of the bean.");
        } else if (node instanceof TypeReference) {
            checkType(node, isAlwaysEvaluated);
        } else if (!(node instanceof InlineMap)) { // whose keys are bare words
            checkChildren(node, isAlwaysEvaluated);
        }
    }

    private void checkChildren(SpelNode node, boolean isAlwaysEvaluated) {
        boolean branches =
                node instanceof Ternary || node instanceof Elvis || node instanceof OpAnd || node instanceof OpOr;
        for (int i = 0; i < node.getChildCount(); i++) {
            check(node.getChild(i), isAlwaysEvaluated && (i == 0 || !branches));
        }
    }

    private void checkType(SpelNode type, boolean isAlwaysEvaluated) {
        try {
            Object unused = type.getValue(new ExpressionState(new StandardEvaluationContext()));
        } catch (EvaluationException e) {
            report(
                    isAlwaysEvaluated,
                    "cannot be evaluated, because there is no class " + type.toStringAST(),
                    "Write the name of the class with its package.");
        }
    }

    /** Follows {@code #order.customer.id} through the declared types, as far as these are known. */
    private void checkChain(SpelNode chain, boolean isAlwaysEvaluated) {
        SpelNode first = chain.getChild(0);
        check(first, isAlwaysEvaluated);
        if (first.toStringAST().matches("#root|#this")) {
            check(chain.getChild(1), isAlwaysEvaluated);
            return;
        }
        Class<?> type = first instanceof VariableReference
                ? key.variables().getOrDefault(first.toStringAST().substring(1), Object.class)
                : Object.class;
        for (int i = 1; i < chain.getChildCount(); i++) {
            SpelNode step = chain.getChild(i);
            if (step instanceof MethodReference) {
                checkChildren(step, isAlwaysEvaluated);
            }
            Optional<Class<?>> next = typeOf(type, step);
            if (next.isEmpty() && isConcrete(type)) { // a subclass may still have it
                report(
                        isAlwaysEvaluated
                                && Modifier.isFinal(ClassUtils.resolvePrimitiveIfNecessary(type)
                                        .getModifiers()),
                        "uses '" + step.toStringAST() + "', which " + type.getName() + " does not have",
                        "Correct the name, or make that member public.");
            }
            type = next.orElse(Object.class);
        }
    }

    private static boolean isConcrete(Class<?> type) {
        return type.isPrimitive()
                || (type != Object.class
                        && type != Class.class
                        && type != Optional.class
                        && !Modifier.isAbstract(type.getModifiers()));
    }

    private static boolean has(Class<?> type, SpelNode member) {
        return typeOf(type, member).isPresent();
    }

    /** Empty if the owner lacks the member, and {@code Object} if the type cannot be told. */
    private static Optional<Class<?>> typeOf(Class<?> owner, SpelNode member) {
        Class<?> type = ClassUtils.resolvePrimitiveIfNecessary(owner);
        Stream<Class<?>> found;
        if (member instanceof MethodReference call) {
            found = Stream.of(type.getMethods())
                    .filter(each -> each.getName().equals(call.getName()))
                    .map(Method::getReturnType);
        } else if (member instanceof PropertyOrFieldReference property) {
            String getter = "(?i)(get|is)?" + Pattern.quote(property.getName()) + "(-.*)?"; // Kotlin may add a suffix
            found = Stream.concat(
                    Stream.of(type.getMethods())
                            .filter(each -> each.getParameterCount() == 0
                                    && each.getName().matches(getter))
                            .map(Method::getReturnType),
                    Stream.of(type.getFields())
                            .filter(each -> each.getName().equals(property.getName()))
                            .map(Field::getType));
        } else {
            return Optional.of(Object.class);
        }
        return found.reduce((one, other) -> Object.class);
    }

    private void report(boolean isCertain, String problem, String fix) {
        LeaseSetupException mistake = new LeaseSetupException(
                "the key \"" + key.text() + "\" of " + ClassUtils.getQualifiedMethodName(method) + " " + problem, fix);
        if (isCertain) {
            throw mistake;
        }
        onDoubt.accept(mistake);
    }
}
