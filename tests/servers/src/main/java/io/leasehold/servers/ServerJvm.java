package io.leasehold.servers;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs a server that is written in Java. Its JVM ends with the one that started it, however that one ends. */
public final class ServerJvm {

    /** Options that save processor time in a JVM that lives for seconds or minutes. They are not for measuring. */
    public static final List<String> SHORT_LIVED =
            List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xshare:auto");

    private ServerJvm() {}

    static List<String> command(List<String> options, String classPath, String mainClass, List<String> arguments) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(options);
        command.addAll(List.of("-cp", classPath + File.pathSeparator + ownClasses()));
        command.addAll(List.of(ServerJvm.class.getName(), mainClass));
        command.addAll(arguments);
        return command;
    }

    private static Path ownClasses() {
        try {
            return Path.of(ServerJvm.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Runs the main class that the first argument names, with the other arguments. */
    public static void main(String[] arguments) throws ReflectiveOperationException {
        Thread watch = new Thread(ServerJvm::endWithParent, "parent-watch");
        watch.setDaemon(true);
        watch.start();
        Object others = List.of(arguments).subList(1, arguments.length).toArray(new String[0]);
        Class.forName(arguments[0]).getMethod("main", String[].class).invoke(null, others);
    }

    /** Standard input is a pipe from the parent. Linux's own signal for a parent's death would come when the starting thread ends. */
    private static void endWithParent() {
        try {
            System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            System.err.println("the pipe to the parent broke: " + e);
        }
        Runtime.getRuntime().halt(1);
    }
}
