package io.leasehold.spring.internal.method;

import io.leasehold.LeaseSpec;
import io.leasehold.spring.Leased;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.context.expression.MethodBasedEvaluationContext;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.ParameterNameDiscoverer;
import org.springframework.expression.Expression;
import org.springframework.expression.ParserContext;
import org.springframework.expression.common.CompositeStringExpression;
import org.springframework.expression.common.LiteralExpression;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.util.ClassUtils;

/**
 * Parses the key of a {@link Leased} method, and evaluates it for each call. It refuses unknown variables and null values, which Spring would turn into
 * empty text, and so into the same key for all callers.
 */
public final class KeyExpression {

    private static final Object NO_ROOT = new Object();
    private static final ParameterNameDiscoverer NAMES = new DefaultParameterNameDiscoverer();

    private final Method method;
    private final BeanFactory beans;
    private final String text;
    private final List<Expression> parts;
    private final KeyText values;

    /** Throws if the text cannot give a key. */
    KeyExpression(String text, Method method, BeanFactory beans) {
        this.method = method;
        this.beans = beans;
        this.text = text;
        this.values = new KeyText("the key \"" + text + "\" of " + ClassUtils.getQualifiedMethodName(method));
        Expression whole = new SpelExpressionParser().parseExpression(text, ParserContext.TEMPLATE_EXPRESSION);
        this.parts = whole instanceof CompositeStringExpression composite
                ? List.of(composite.getExpressions())
                : List.of(whole);
        if (whole instanceof LiteralExpression) {
            LeaseSpec unused = LeaseSpec.of(text);
        }
        for (Expression part : parts) {
            if (part instanceof SpelExpression expression) {
                requireKnownVariables(expression.getAST());
            }
        }
    }

    private void requireKnownVariables(SpelNode node) {
        if (node instanceof VariableReference) {
            String name = node.toStringAST().substring(1);
            String[] known = NAMES.getParameterNames(method);
            if (!variables().containsKey(name) && !name.equals("this") && !name.equals("root")) {
                throw new IllegalArgumentException("the key uses #" + name + ", but "
                        + (known == null
                                ? "the class has no names of parameters; compile it with -parameters, or write #p0"
                                : "the parameters are " + Arrays.toString(known)));
            }
        }
        for (int i = 0; i < node.getChildCount(); i++) {
            requireKnownVariables(node.getChild(i));
        }
    }

    /** The declared types of the parameters, by each name that an expression can use for them. */
    public Map<String, Class<?>> variables() {
        Map<String, Class<?>> variables = new LinkedHashMap<>();
        String[] names = NAMES.getParameterNames(method);
        Class<?>[] types = method.getParameterTypes();
        for (int i = 0; i < types.length; i++) {
            variables.put("a" + i, types[i]);
            variables.put("p" + i, types[i]);
            if (names != null && i < names.length && names[i] != null) {
                variables.put(names[i], types[i]);
            }
        }
        return variables;
    }

    public List<Expression> parts() {
        return parts;
    }

    /** Whether all calls have the same key. */
    public boolean isLiteral() {
        return parts.stream().allMatch(LiteralExpression.class::isInstance);
    }

    /** Whether the text of a key may give that key, as far as its constant beginning tells. */
    public static boolean mayGive(String template, String key) {
        int expression = template.indexOf("#{");
        return expression < 0 ? template.equals(key) : key.startsWith(template.substring(0, expression));
    }

    public String text() {
        return text;
    }

    public String of(@Nullable Object[] arguments) {
        MethodBasedEvaluationContext context = new MethodBasedEvaluationContext(NO_ROOT, method, arguments, NAMES);
        context.setBeanResolver(new BeanFactoryResolver(beans));
        StringBuilder key = new StringBuilder();
        for (Expression part : parts) {
            String value = values.of(part.getValue(context)).orElse(null);
            if (value == null) {
                throw new IllegalArgumentException(
                        "@Leased of " + method + " has no key: " + part.getExpressionString() + " is null");
            }
            key.append(value);
        }
        return key.toString();
    }
}
