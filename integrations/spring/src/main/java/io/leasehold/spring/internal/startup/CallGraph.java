package io.leasehold.spring.internal.startup;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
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

/** Reads from a class file which methods of the class call each other, also in lambdas and method references that they pass to a library. A method's name includes its descriptor. */
@NullMarked
final class CallGraph extends ClassVisitor {

    private static final Set<String> LIBRARIES = Set.of("java/", "kotlin/", "org/springframework/", "reactor/");

    private final String self;
    private final Set<String> visible = new LinkedHashSet<>();
    private final Map<String, Set<String>> callees = new HashMap<>();
    private final Set<String> called = new HashSet<>();
    private final Set<String> withInnerClass = new HashSet<>();

    /** These mention the class's own type, and so may have its proxy. Or they take a lease by hand. */
    private final Set<String> inDoubt = new HashSet<>();

    private CallGraph(Class<?> type) {
        super(SpringAsmInfo.ASM_VERSION);
        this.self = Type.getInternalName(type);
    }

    /** Has no methods if the class file cannot be read, as in a native image. */
    static CallGraph of(Class<?> type) {
        CallGraph graph = new CallGraph(type);
        try (InputStream bytes = type.getResourceAsStream(ClassUtils.getClassFileName(type))) {
            new ClassReader(bytes).accept(graph, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
            return graph;
        } catch (IOException | RuntimeException e) {
            return new CallGraph(type);
        }
    }

    static String nameOf(Method method) {
        return method.getName() + Type.getMethodDescriptor(method);
    }

    /** The methods that other beans can call. A final one is left out, because it runs on the proxy itself. */
    Set<String> visibleMethods() {
        return visible;
    }

    boolean isCalled(String method) {
        return called.contains(method);
    }

    /** The calls of an inner class are not in this file. */
    boolean makesInnerClass(String method) {
        return withInnerClass.contains(method);
    }

    /** Empty in doubt. */
    Set<String> calledOnThisBy(String method) {
        return inDoubt.contains(method) ? Set.of() : callees.getOrDefault(method, Set.of());
    }

    @Override
    public @Nullable MethodVisitor visitMethod(
            int access, String name, String descriptor, @Nullable String signature, String @Nullable [] exceptions) {
        if ((access & Opcodes.ACC_BRIDGE) != 0) {
            return null; // Spring's proxy intercepts a bridge as the method behind it
        }
        if ((access & (Opcodes.ACC_PRIVATE | Opcodes.ACC_STATIC | Opcodes.ACC_SYNTHETIC | Opcodes.ACC_FINAL)) == 0) {
            visible.add(name + descriptor);
        }
        Body body = new Body(name + descriptor);
        body.noteTypes(descriptor);
        return body;
    }

    private final class Body extends MethodVisitor {
        private final String method;

        /** The targets of the lambdas that are not passed on yet, by the descriptor of their interface. */
        private final Map<String, Handle> lambdas = new HashMap<>();

        private Body(String method) {
            super(SpringAsmInfo.ASM_VERSION);
            this.method = method;
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            noteCall(owner, name, descriptor, true);
            for (Type parameter : Type.getArgumentTypes(descriptor)) {
                Handle lambda = lambdas.remove(parameter.getDescriptor());
                // code of the application may run it under the lease
                if (lambda != null && LIBRARIES.stream().anyMatch(owner::startsWith)) {
                    noteCall(lambda.getOwner(), lambda.getName(), lambda.getDesc(), true);
                }
            }
        }

        @Override
        public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
            for (Object argument : arguments) {
                if (argument instanceof Handle target) {
                    noteCall(target.getOwner(), target.getName(), target.getDesc(), false);
                    lambdas.put(Type.getReturnType(descriptor).getDescriptor(), target);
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
            if (opcode == Opcodes.NEW && type.startsWith(self + "$")) {
                withInnerClass.add(method);
            }
        }

        private void noteCall(String owner, String name, String descriptor, boolean isCertain) {
            noteTypes(descriptor.substring(descriptor.indexOf(')')));
            if (owner.equals(self)) {
                if (!method.equals(name + descriptor)) {
                    called.add(name + descriptor);
                }
                if (isCertain) {
                    callees.computeIfAbsent(method, caller -> new LinkedHashSet<>())
                            .add(name + descriptor);
                }
            } else if (owner.equals("io/leasehold/LeaseClient") || owner.startsWith("io/leasehold/recipe/")) {
                inDoubt.add(method);
            }
        }

        private void noteTypes(String descriptor) {
            if (descriptor.contains("L" + self + ";")) {
                inDoubt.add(method);
            }
        }
    }
}
