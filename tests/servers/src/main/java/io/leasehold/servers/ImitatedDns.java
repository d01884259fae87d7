package io.leasehold.servers;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** Runs a program in a JVM whose JDK asks no name server. Only {@code localhost} and {@code store.test} resolve there, both to the loopback address. */
public final class ImitatedDns {

    private ImitatedDns() {}

    /** Runs a main class of this class path, and throws an {@link AssertionError} with its output unless it succeeds. */
    public static void run(Path directory, Class<?> program, String... arguments)
            throws IOException, InterruptedException {
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost store.test\n");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "--add-opens=java.base/java.net=ALL-UNNAMED",
                "-Djdk.net.hosts.file=" + hosts,
                "-cp",
                System.getProperty("java.class.path"),
                program.getName()));
        command.addAll(List.of(arguments));
        Path output = directory.resolve(program.getSimpleName() + ".log");
        Process jvm = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            if (!jvm.waitFor(90, TimeUnit.SECONDS) || jvm.exitValue() != 0) {
                throw new AssertionError(
                        program.getSimpleName() + " has failed or hangs:\n" + Files.readString(output));
            }
        } finally {
            jvm.destroyForcibly();
        }
    }

    /** Counts the reverse lookups of such a program from now on. */
    public static AtomicInteger countReverseLookups() throws IOException, ReflectiveOperationException {
        AtomicInteger count = new AtomicInteger();
        intercept(question -> count.addAndGet(question instanceof byte[] ? 1 : 0));
        return count;
    }

    /** Lets the reverse lookups of such a program hang, until it runs the result. */
    public static Runnable holdReverseLookups() throws IOException, ReflectiveOperationException {
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        intercept(question -> {
            if (question instanceof byte[]) {
                released.join();
            }
        });
        return () -> released.complete(true);
    }

    /** Lets each lookup of that name in such a program hang from now on. */
    public static void neverAnswer(String name) throws IOException, ReflectiveOperationException {
        intercept(question -> {
            if (name.equals(question)) {
                new Semaphore(0).acquireUninterruptibly();
            }
        });
    }

    /** Passes on the name or the address's bytes of each lookup. The JDK ignores an InetAddressResolverProvider beside a hosts file. */
    private static void intercept(Consumer<Object> before) throws IOException, ReflectiveOperationException {
        // the JDK makes its resolver at the first lookup
        InetAddress[] unused = InetAddress.getAllByName("store.test");
        Field field = InetAddress.class.getDeclaredField("resolver");
        field.setAccessible(true);
        Object resolver = field.get(null);
        InvocationHandler handler = (proxy, method, arguments) -> {
            before.accept(arguments[0]);
            method.setAccessible(true);
            try {
                return method.invoke(resolver, arguments);
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        };
        field.set(null, Proxy.newProxyInstance(null, new Class<?>[] {field.getType()}, handler));
    }
}
