package io.leasehold.spring.internal.startup;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.util.ClassUtils;

/**
 * Reads from the files of a class and of its superclasses which of their methods call each other, also in lambdas and method references that they pass to a
 * library. A method's name includes its descriptor. If a call on the bean cannot reach it by that name, because it is private or overridden, its class comes first.
 */
@NullMarked
final class CallGraph extends ClassVisitor {

    private static final Set<String> LIBRARIES = Set.of("java/", "kotlin/", "org/springframework/", "reactor/");

    /** The class, and then its superclasses. Those of a library are left out, because the application cannot change them. */
    private final List<String> lineage;

    private final List<String> interfaces;
    private final Set<String> declared = new HashSet<>();
    private final Set<String> unshared = new HashSet<>();
    private final Set<String> visible = new LinkedHashSet<>();
    private final List<Call> calls = new ArrayList<>();
    private final Set<String> withInnerClass = new HashSet<>();

    /** The method behind each bridge. Spring's proxy intercepts a bridge as that method. */
    private final Map<String, String> bridged = new HashMap<>();

    /** These mention the class's own type, and so may have its proxy. Or they take a lease by hand. */
    private final Set<String> inDoubt = new HashSet<>();

    /** The class whose file is being read. */
    private String current = "";

    /** {@code isCertain} is false if other code decides when and how the callee runs, and for a call on {@code super}. */
    private record Call(String caller, String owner, String callee, boolean isCertain) {}

    private CallGraph(Class<?> type) {
        super(SpringAsmInfo.ASM_VERSION);
        this.lineage = Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass)
                .takeWhile(each -> !isOfLibrary(each))
                .map(Type::getInternalName)
                .toList();
        this.interfaces = ClassUtils.getAllInterfacesForClassAsSet(type).stream()
                .map(Type::getInternalName)
                .toList();
    }

    /** Has no methods if a class file cannot be read, as in a native image. */
    static CallGraph of(Class<?> type) {
        CallGraph graph = new CallGraph(type);
        for (String name : graph.lineage) {
            graph.current = name;
            try (InputStream bytes = type.getResourceAsStream("/" + name + ClassUtils.CLASS_FILE_SUFFIX)) {
                new ClassReader(bytes).accept(graph, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
            } catch (IOException | RuntimeException e) {
                return new CallGraph(type);
            }
        }
        return graph;
    }

    static boolean isOfLibrary(Class<?> type) {
        return isOfLibrary(Type.getInternalName(type));
    }

    private static boolean isOfLibrary(String type) {
        return LIBRARIES.stream().anyMatch(type::startsWith);
    }

    static String nameOf(Method method) {
        return method.getName() + Type.getMethodDescriptor(method);
    }

    /** The methods that other beans can call. A final one is left out, because it runs on the proxy itself. */
    Set<String> visibleMethods() {
        return visible;
    }

    boolean isCalled(String method) {
        return calls.stream()
                .anyMatch(call -> !call.caller.equals(method) && targetOf(call).equals(method));
    }

    /** The calls of an inner class are not in these files. An overridden method counts too, because it may be called on {@code super}. */
    boolean makesInnerClass(String method) {
        return withInnerClass.contains(method);
    }

    /** Empty in doubt. */
    List<String> calledOnThisBy(String method) {
        return calls.stream()
                .filter(call -> call.isCertain && call.caller.equals(method) && !inDoubt.contains(method))
                .map(this::targetOf)
                .toList();
    }

    private String targetOf(Call call) {
        String ofOwner = call.owner + "." + call.callee;
        return unshared.contains(ofOwner) ? ofOwner : bridged.getOrDefault(call.callee, call.callee);
    }

    @Override
    public @Nullable MethodVisitor visitMethod(
            int access, String name, String descriptor, @Nullable String signature, String @Nullable [] exceptions) {
        String method = name + descriptor;
        if ((access & Opcodes.ACC_BRIDGE) != 0) {
            return new Bridge(method);
        } else if ((access & (Opcodes.ACC_PRIVATE | Opcodes.ACC_STATIC)) != 0
                || (name.equals("<init>") && !current.equals(lineage.getFirst()))) {
            unshared.add(current + "." + method);
            return new Body(current + "." + method, method);
        } else if (!declared.add(method)) {
            return new Body(current + "." + method, method);
        } else if ((access & (Opcodes.ACC_SYNTHETIC | Opcodes.ACC_FINAL)) == 0) {
            visible.add(method);
        }
        return new Body(method, method);
    }

    private final class Bridge extends MethodVisitor {
        private final String method;

        private Bridge(String method) {
            super(SpringAsmInfo.ASM_VERSION);
            this.method = method;
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            // a bridge to the same signature only makes an inherited method public
            if (!method.equals(name + descriptor) && declared.add(method)) {
                bridged.put(method, name + descriptor);
            }
        }
    }

    private final class Body extends MethodVisitor {
        private final String method;
        private final String signature;

        /** The targets of the lambdas that are not passed on yet, by the descriptor of their interface. */
        private final Map<String, Handle> lambdas = new HashMap<>();

        private Body(String method, String signature) {
            super(SpringAsmInfo.ASM_VERSION);
            this.method = method;
            this.signature = signature;
            noteTypes(signature);
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            noteCall(owner, name, descriptor, opcode != Opcodes.INVOKESPECIAL || owner.equals(current));
            if (name.equals("<init>") && isInnerClass(owner, descriptor)) {
                withInnerClass.add(signature);
            }
            for (Type parameter : Type.getArgumentTypes(descriptor)) {
                Handle lambda = lambdas.remove(parameter.getDescriptor());
                // code of the application may run it under the lease
                if (lambda != null && isOfLibrary(owner)) {
                    noteCall(lambda.getOwner(), lambda.getName(), lambda.getDesc(), true);
                }
            }
        }

        /** A nested record or builder does not get {@code this}, and so cannot call it. */
        private boolean isInnerClass(String type, String constructor) {
            return lineage.stream().anyMatch(outer -> type.startsWith(outer + "$"))
                    && (mentionsAny(constructor, lineage) || mentionsAny(constructor, interfaces));
        }

        @Override
        public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
            for (Object argument : arguments) {
                if (argument instanceof Handle target) {
                    noteCall(target.getOwner(), target.getName(), target.getDesc(), false);
                    // a reference names the class that declares its method, also if it is bound to another subclass
                    if (target.getTag() == Opcodes.H_INVOKESTATIC || descriptor.startsWith("(L" + current + ";")) {
                        lambdas.put(Type.getReturnType(descriptor).getDescriptor(), target);
                    }
                } else {
                    noteTypes(argument.toString());
                }
            }
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
            noteTypes(descriptor);
        }

        @Override
        public void visitTypeInsn(int opcode, String type) {
            noteTypes("L" + type + ";");
        }

        private void noteCall(String owner, String name, String descriptor, boolean isCertain) {
            noteTypes(descriptor.substring(descriptor.indexOf(')')));
            if (lineage.contains(owner)) {
                calls.add(new Call(method, owner, name + descriptor, isCertain));
            }
            if (owner.equals("io/leasehold/LeaseClient")
                    || owner.startsWith("io/leasehold/recipe/")
                    || descriptor.endsWith(")Lio/leasehold/Lease;")) {
                inDoubt.add(method);
            }
        }

        private void noteTypes(String descriptor) {
            if (mentionsAny(descriptor, lineage)) {
                inDoubt.add(method);
            }
        }
    }

    private static boolean mentionsAny(String descriptor, List<String> types) {
        return types.stream().anyMatch(type -> descriptor.contains("L" + type + ";"));
    }
}
