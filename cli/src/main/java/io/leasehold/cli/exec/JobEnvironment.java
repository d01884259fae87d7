package io.leasehold.cli.exec;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Gives COMMAND the environment with which the user started {@code leasehold}. The JVM has another one, so the launcher saves it; see
 * {@code packaging/environment.sh}. Without a launcher, it is that of the JVM.
 */
public final class JobEnvironment {

    private static final String PARTS = "LEASEHOLD_ENVIRON";
    private static final char UNREADABLE = '\uFFFD';

    /** What a shell sets even if it was not set. */
    private static final List<String> ADDED_BY_SHELLS = List.of("_", "OLDPWD", "PWD", "SHLVL");

    /** What a shell overwrites or obeys. None is a secret, so they may be arguments. */
    private static final Pattern OF_SHELLS =
            Pattern.compile("_|(OLD)?PWD|SHLVL|IFS|PS[124]|OPT(IND|ERR)|LC_ALL|TMOUT|PPID|E?UID|GROUPS"
                    + "|S?RANDOM|LINENO|SECONDS|SHELLOPTS|BASH(OPTS|PID|_VERSION|_XTRACEFD|_COMPAT)?");

    private static final List<String> JAVA_OPTIONS = List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS");
    private static final Pattern OPTION = Pattern.compile("(?:[^\\s\"']++|\"[^\"]*\"|'[^']*')++");
    private static final Pattern OF_CONNECTIONS = Pattern.compile(
            "(?s)-D(javax\\.(net|security)\\.|java\\.(net|security)\\.(?!manager)|jdk\\.(net|tls)\\.|https?\\.|socks|aws\\.|zookeeper\\.).*=.*");

    private final Map<String, String> variables;

    JobEnvironment(Map<String, String> ofJvm) {
        int parts = Integer.parseInt(ofJvm.getOrDefault(PARTS, "0"));
        this.variables = parts == 0 ? ofJvm : saved(ofJvm, parts);
    }

    public static JobEnvironment ofThisProcess() {
        return new JobEnvironment(System.getenv());
    }

    private static Map<String, String> saved(Map<String, String> ofJvm, int parts) {
        StringBuilder encoded = new StringBuilder();
        for (int part = 1; part <= parts; part++) {
            encoded.append(ofJvm.getOrDefault(PARTS + "_" + part, ""));
        }
        Map<String, String> variables = new HashMap<>();
        for (String entry : new String(Base64.getDecoder().decode(encoded.toString()), charset()).split("\0", -1)) {
            int equals = entry.indexOf('=');
            if (equals > 0) {
                variables.putIfAbsent(entry.substring(0, equals), entry.substring(equals + 1));
            }
        }
        return variables;
    }

    /** In which the JVM reads and writes variables. */
    private static Charset charset() {
        return Charset.forName(System.getProperty("sun.jnu.encoding", StandardCharsets.UTF_8.name()));
    }

    /** The names of the variables that COMMAND cannot get as they were: the launcher has dropped them, and the JVM cannot write their bytes. */
    List<String> lost(Map<String, String> ofJvm) {
        return variables.keySet().stream()
                .filter(name -> !Objects.equals(variables.get(name), ofJvm.get(name)) && !isText(name))
                .sorted()
                .toList();
    }

    private boolean isText(String name) {
        return (name + variables.get(name)).indexOf(UNREADABLE) < 0;
    }

    /** Gives a process this environment. A variable that it has already is not written again, so that it keeps bytes which are no text. */
    void restore(ProcessBuilder process) {
        Map<String, String> inherited = process.environment();
        inherited.entrySet().removeIf(entry -> !entry.getValue().equals(variables.get(entry.getKey())));
        variables.forEach((name, value) -> {
            if (!inherited.containsKey(name) && isText(name)) {
                inherited.put(name, value);
            }
        });
    }

    /**
     * Prepares a shell whose last step is to run its arguments. It appends COMMAND to them, behind an {@code env} that undoes what the shell does to
     * the environment.
     */
    ProcessBuilder throughShell(List<String> shellLine, List<String> command) {
        ProcessBuilder process = new ProcessBuilder(new ArrayList<>(shellLine)).inheritIO();
        restore(process);
        String program = command.get(0);
        // env would take such a name for a variable; and if there is no such program, the shell's error begins with
        // "leasehold:"
        if (!program.contains("=") && Shell.isProgram(program) && Shell.isProgram("env")) {
            process.command().add("env");
            ADDED_BY_SHELLS.forEach(name -> process.command().addAll(List.of("-u", name)));
            process.command().add("--");
            new TreeMap<>(variables).forEach((name, value) -> {
                if (OF_SHELLS.matcher(name).matches() && isText(name)) {
                    process.command().add(name + "=" + value);
                    process.environment().remove(name);
                }
            });
        }
        process.command().addAll(command);
        return process;
    }

    /**
     * The system properties among the Java options of COMMAND that say how to reach servers: trust stores, logins and proxies. Hosts set those for all
     * their JVMs, and the provider may need them too.
     */
    public Map<String, String> connectionProperties() {
        Map<String, String> properties = new HashMap<>();
        JAVA_OPTIONS.stream()
                .flatMap(
                        name -> OPTION.matcher(variables.getOrDefault(name, "")).results())
                .map(option -> option.group().replaceAll("\"([^\"]*)\"|'([^']*)'", "$1$2"))
                .filter(OF_CONNECTIONS.asMatchPredicate())
                .map(option -> option.substring("-D".length()).split("=", 2))
                .forEach(property -> properties.put(property[0], property[1]));
        return properties;
    }
}
