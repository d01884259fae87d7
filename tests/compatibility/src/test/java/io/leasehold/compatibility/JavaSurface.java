package io.leasehold.compatibility;

import static java.util.stream.Collectors.joining;

import io.leasehold.internal.Internal;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.asm.ClassReader;

/** Lists the types and members that other packages can name, unless they are marked {@link Internal}. Inherited members count, so a member may move to a supertype. */
final class JavaSurface {

    /** Generated code: {@link RaftSurface} lists what it is generated from. */
    private static final String GENERATED = "leasehold-raft-protocol";

    /** Finds the types that are public only for our own code, exported or not. The root POM has the same rule for japicmp and Javadoc. */
    private static final Pattern INTERNAL =
            Pattern.compile("io\\.leasehold\\.(cli|(\\w+\\.)*internal)\\.|\\.(hc|apache5)\\.leasehold\\.");

    private static final Set<String> OF_EVERY_OBJECT = Set.of("equals", "hashCode", "toString");

    private final Class<?> type;
    private final Set<String> lines = new TreeSet<>();

    private JavaSurface(Class<?> type) {
        this.type = type;
    }

    static Collection<String> ofPublishedModules() throws IOException, ClassNotFoundException {
        List<String> lines = new ArrayList<>();
        for (PublishedModule module : PublishedModule.onClassPath()) {
            lines.add(module.artifact() + ": artifact");
            if (!module.artifact().equals(GENERATED)) {
                lines.addAll(of(module.artifact(), module.exportedClasses(), JavaSurface.class.getClassLoader()));
            }
        }
        return lines;
    }

    static List<String> of(String artifact, List<String> classes, ClassLoader loader)
            throws IOException, ClassNotFoundException {
        List<String> lines = new ArrayList<>();
        for (String name : classes) {
            if (!INTERNAL.matcher(name).find() && mayBeVisible(name, loader)) {
                Class<?> type = Class.forName(name, false, loader);
                if (isVisible(type)) {
                    lines.addAll(new JavaSurface(type).list(artifact));
                }
            }
        }
        return lines;
    }

    /** Does not load the class: a hidden one may need a library that is not here. */
    private static boolean mayBeVisible(String name, ClassLoader loader) throws IOException {
        try (InputStream file = loader.getResourceAsStream(name.replace('.', '/') + ".class")) {
            return Modifier.isPublic(new ClassReader(file).getAccess());
        }
    }

    private Set<String> list(String artifact) {
        offer((type.isInterface() ? "interface" : "class") + variables(type.getTypeParameters()) + " in " + artifact);
        supertypes(type)
                .filter(parent -> isVisible(raw(parent)))
                .forEach(parent -> offer("is " + parent.getTypeName()));
        if (isExtensible()) {
            offer("can be extended");
        }
        if (!Modifier.isAbstract(type.getModifiers()) && hasVisibleConstructor()) {
            offer("can be instantiated");
        }
        Stream.of(type.getDeclaredConstructors())
                .filter(JavaSurface::isCallable)
                .forEach(this::list);
        family().filter(JavaSurface::isOurs)
                .flatMap(owner -> Stream.of(owner.getDeclaredFields()))
                .filter(JavaSurface::isVisible)
                .forEach(this::list);
        methods().forEach(this::list);
        return lines;
    }

    private void list(Constructor<?> constructor) {
        offer(modifiers(constructor) + "new" + parameters(constructor) + checkedExceptions(constructor));
    }

    private void list(Field field) {
        offer(modifiers(field) + field.getGenericType().getTypeName() + " " + field.getName());
    }

    private void list(Method method) {
        String call = method.getName() + parameters(method);
        if (isOurs(method.getDeclaringClass())) {
            String variables = variables(method.getTypeParameters());
            offer(modifiers(method) + (variables.isEmpty() ? "" : variables + " ")
                    + method.getGenericReturnType().getTypeName() + " " + call + checkedExceptions(method));
            if (Modifier.isFinal(method.getModifiers()) && isExtensible()) {
                demand("do not override " + call);
            }
        }
        if (method.getDefaultValue() != null) {
            offer(call + " default " + Arrays.deepToString(new Object[] {method.getDefaultValue()}));
        } else if (Modifier.isAbstract(method.getModifiers()) && isExtensible()) {
            demand((type.isAnnotation() ? "give " : "implement ") + call);
        }
    }

    /** The version of each method that a call on this type reaches. */
    private Collection<Method> methods() {
        Map<String, Method> methods = new LinkedHashMap<>();
        Stream<Method> protectedOnes = family().flatMap(owner -> Stream.of(owner.getDeclaredMethods()))
                .filter(method -> Modifier.isProtected(method.getModifiers()));
        // A public class gets a bridge to each public method of a hidden superclass.
        Stream<Method> behindBridges = family().filter(owner -> !owner.isInterface() && !isVisible(owner))
                .flatMap(owner -> Stream.of(owner.getDeclaredMethods()));
        Stream.of(Stream.of(type.getMethods()), protectedOnes, behindBridges)
                .flatMap(some -> some)
                .filter(method -> isCallable(method) && !OF_EVERY_OBJECT.contains(method.getName()))
                .forEach(method -> methods.merge(
                        method.getName() + Arrays.toString(method.getParameterTypes()),
                        method,
                        JavaSurface::moreSpecific));
        return methods.values();
    }

    private static Method moreSpecific(Method one, Method other) {
        return one.getDeclaringClass().isAssignableFrom(other.getDeclaringClass()) ? other : one;
    }

    private Stream<Class<?>> family() {
        return Stream.concat(Stream.of(type), supertypes(type).map(JavaSurface::raw));
    }

    private static Stream<Type> supertypes(Class<?> type) {
        return Stream.concat(Stream.of(type.getGenericSuperclass()), Stream.of(type.getGenericInterfaces()))
                .filter(parent -> parent != null && parent != Object.class)
                .flatMap(parent -> Stream.concat(Stream.of(parent), supertypes(raw(parent))));
    }

    private static Class<?> raw(Type type) {
        return (Class<?>) (type instanceof ParameterizedType generic ? generic.getRawType() : type);
    }

    private boolean isExtensible() {
        return !type.isSealed()
                && !Modifier.isFinal(type.getModifiers())
                && (type.isInterface() || hasVisibleConstructor());
    }

    private boolean hasVisibleConstructor() {
        return Stream.of(type.getDeclaredConstructors()).anyMatch(JavaSurface::isCallable);
    }

    private static boolean isOurs(Class<?> type) {
        return type.getName().startsWith("io.leasehold.");
    }

    private static boolean isCallable(Executable executable) {
        return isVisible(executable)
                && !executable.isAnnotationPresent(Internal.class)
                && Stream.of(executable.getParameterTypes()).allMatch(JavaSurface::isVisible);
    }

    private static boolean isVisible(Member member) {
        return !member.isSynthetic() && isVisible(member.getModifiers());
    }

    private static boolean isVisible(Class<?> type) {
        return isVisible(type.getModifiers())
                && !INTERNAL.matcher(type.getName()).find()
                && !type.isAnnotationPresent(Internal.class)
                && (type.getEnclosingClass() == null || isVisible(type.getEnclosingClass()));
    }

    private static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }

    private static String modifiers(Member member) {
        return (Modifier.isProtected(member.getModifiers()) ? "protected " : "")
                + (Modifier.isStatic(member.getModifiers()) ? "static " : "");
    }

    private static String variables(TypeVariable<?>[] variables) {
        return variables.length == 0
                ? ""
                : Stream.of(variables)
                        .map(variable -> variable
                                + (" extends " + names(Stream.of(variable.getBounds()), " & "))
                                        .replace(" extends java.lang.Object", ""))
                        .collect(joining(", ", "<", ">"));
    }

    private static String parameters(Executable executable) {
        String all = names(Stream.of(executable.getGenericParameterTypes()), ", ");
        return "(" + (executable.isVarArgs() ? all.replaceFirst("\\[]$", "...") : all) + ")";
    }

    private static String checkedExceptions(Executable executable) {
        String checked = Stream.of(executable.getExceptionTypes())
                .filter(thrown -> !RuntimeException.class.isAssignableFrom(thrown))
                .map(Class::getName)
                .sorted()
                .collect(joining(", "));
        return checked.isEmpty() ? "" : " throws " + checked;
    }

    private static String names(Stream<Type> types, String separator) {
        return types.map(Type::getTypeName).collect(joining(separator));
    }

    private void offer(String text) {
        lines.add(shortened(type.getName() + ": " + text));
    }

    private void demand(String text) {
        lines.add(shortened(type.getName() + Surface.DEMAND + text));
    }

    private static String shortened(String line) {
        return line.replace("java.lang.", "").replace("io.leasehold.", ".");
    }
}
