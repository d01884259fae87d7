package io.leasehold.cli.base;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Forwards signals to COMMAND while it runs; this process ends after COMMAND. While no COMMAND runs, TERM, INT and HUP interrupt the
 * thread that waits for the lease, and USR1 and USR2 do nothing. A signal that was ignored when the JVM started stays ignored.
 */
public final class Signals {

    private static final List<String> ENDING = List.of("TERM", "INT", "HUP");
    private static final List<String> OTHERS = List.of("USR1", "USR2");

    private final Thread waiting;
    private @Nullable Consumer<String> forward;
    private int received;

    /** A signal told this process to end while no COMMAND ran. */
    static final class SignalledException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        final int exitCode;

        SignalledException(int signal) {
            super("ended by signal " + signal);
            this.exitCode = 128 + signal; // as in a shell
        }
    }

    /**
     * Handles the signals of this process from now on, and interrupts the current thread if one comes too early.
     *
     * @throws UnsupportedOperationException on Windows
     */
    public Signals() {
        if (System.getProperty("os.name", "").startsWith("Windows")) {
            throw new UnsupportedOperationException(
                    "on Windows, this command needs WSL (Windows Subsystem for Linux), because it uses POSIX signals");
        }
        this.waiting = Thread.currentThread();
        ENDING.forEach(this::handle);
        OTHERS.forEach(this::handle);
    }

    // by reflection, because javac warns of sun.misc and the warning cannot be turned off
    private void handle(String name) {
        try {
            Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
            Class<?> signalType = Class.forName("sun.misc.Signal");
            Object signal = signalType.getConstructor(String.class).newInstance(name);
            int number = ((Number) signalType.getMethod("getNumber").invoke(signal)).intValue();
            InvocationHandler invocation = (proxy, method, args) -> {
                if (method.getName().equals("handle")) {
                    onSignal(name, number);
                }
                return null;
            };
            Object handler =
                    Proxy.newProxyInstance(Signals.class.getClassLoader(), new Class<?>[] {handlerType}, invocation);
            signalType.getMethod("handle", signalType, handlerType).invoke(null, signal, handler);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this JVM cannot handle SIG" + name, e);
        }
    }

    private synchronized void onSignal(String name, int number) {
        boolean isEnding = ENDING.contains(name);
        if (isEnding) {
            received = number;
        }
        if (forward != null) {
            forward.accept(name);
        } else if (isEnding) {
            waiting.interrupt();
        }
    }

    /** Starts COMMAND and forwards signals to it from then on. If a signal came before, throws it instead. */
    public synchronized void start(Runnable command, Consumer<String> target) {
        throwIfReceived();
        command.run();
        forward = target;
    }

    /** Stops forwarding, because COMMAND has ended. */
    public synchronized void end() {
        forward = null;
    }

    /** COMMAND itself has ended. A forwarded signal would now end its background processes unnamed. */
    public synchronized void onlyNote() {
        forward = name -> {};
    }

    public synchronized boolean isEnding() {
        return received != 0;
    }

    /** Throws if a signal told this process to end. That is also what an interrupt means. */
    public synchronized void throwIfReceived() {
        if (received != 0) {
            throw new SignalledException(received);
        }
    }
}
