package io.leasehold.cli.base;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderSettings;
import io.leasehold.Secrets;
import io.leasehold.recipe.CountMismatchException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.ParameterException;

/**
 * Prints the results of a command to stdout and its errors to stderr, as text or as JSON. An error is one line, without the
 * credentials that a URI may have. Nothing that it is given can steer the terminal. JSON is UTF-8 in every locale.
 */
public final class Console {

    private static final Map<String, String> COLOURS = Map.of(
            "held",
            "green",
            "overdue",
            "yellow",
            "reserved",
            "yellow",
            "revoked",
            "red",
            "unreadable",
            "red",
            "free",
            "faint",
            "finished",
            "faint",
            "unused",
            "faint");

    private static final String CLEAR_SCREEN = "\033[H\033[2J";
    private static final Pattern CONTROLS = Pattern.compile("\\p{Cntrl}+");
    private static final int PROGRESS_WIDTH = 78;

    private final PrintStream out;
    private final PrintStream err;
    private final List<String> args;
    private volatile boolean jsonErrors;
    private volatile Optional<ProviderSettings> store = Optional.empty();

    /**
     * Prints errors as JSON if the arguments of the command say so. They are searched here because an error may come before they
     * are parsed.
     */
    public Console(PrintStream out, PrintStream err, String... args) {
        this.out = out;
        this.err = err;
        this.args = List.of(args);
        chooseFormat(this.args);
    }

    /** Prints errors as JSON if these arguments say so. */
    public void chooseFormat(List<String> ours) {
        jsonErrors = ours.stream().takeWhile(arg -> !arg.equals("--")).anyMatch("--json"::equals);
    }

    /** All outages from now on are those of this store. */
    void talksTo(ProviderSettings only) {
        store = Optional.of(only);
    }

    /** Whether the program that reads stdout has gone. */
    public boolean isBroken() {
        return out.checkError();
    }

    /** Prints text, which may have several lines. On a terminal, it may begin with the sequence that clears the screen. */
    public void line(String text) {
        String clear = text.startsWith(CLEAR_SCREEN) && Ansi.AUTO.enabled() ? CLEAR_SCREEN : "";
        out.println(clear + TerminalText.escapeLines(text.substring(clear.length())));
    }

    /** Prints a value as one line of JSON. */
    public void json(Object value) {
        printJson(out, value);
    }

    private static void printJson(PrintStream stream, Object value) {
        stream.writeBytes((toJson(value) + System.lineSeparator()).getBytes(StandardCharsets.UTF_8));
    }

    public static String toJson(Object value) {
        try {
            return TerminalText.escape(Json.MAPPER.writeValueAsString(value));
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("this has no form in JSON: " + value, e);
        }
    }

    public static JsonNode parseJson(String text) {
        try {
            return Json.MAPPER.readTree(text);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("this is not JSON: " + text, e);
        }
    }

    /** A class of its own, so that a command which prints no JSON does not load Jackson. */
    private static final class Json {
        static final JsonMapper MAPPER = JsonMapper.builder()
                .addModule(new SimpleModule().addSerializer(Instant.class, ToStringSerializer.instance))
                .build();
    }

    /** Prints a line for each field: its name and its value. */
    public void fields(Map<String, Object> fields) {
        int width = fields.keySet().stream().mapToInt(String::length).max().orElse(0);
        fields.forEach((name, value) ->
                out.println(pad(TerminalText.escape(name), width) + "  " + coloured(String.valueOf(value), 0)));
    }

    /** Prints rows in columns. The first row is the heading. */
    public void table(List<List<String>> rows) {
        int columns = rows.get(0).size();
        int[] widths = IntStream.range(0, columns)
                .map(i -> rows.stream()
                        .mapToInt(row -> TerminalText.escape(row.get(i)).length())
                        .max()
                        .orElse(0))
                .toArray();
        for (List<String> row : rows) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < columns; i++) {
                line.append(i == 0 ? "" : "  ").append(coloured(row.get(i), i == columns - 1 ? 0 : widths[i]));
            }
            out.println(line);
        }
    }

    private static String coloured(String cell, int width) {
        String padded = pad(TerminalText.escape(cell), width);
        String colour = COLOURS.get(cell);
        return colour == null ? padded : Ansi.AUTO.string("@|" + colour + " " + padded + "|@");
    }

    private static String pad(String text, int width) {
        return text + " ".repeat(Math.max(0, width - text.length()));
    }

    /** Replaces the last line of the terminal, if stderr is one; an empty text clears it. */
    public void progress(String text) {
        if (Ansi.AUTO.enabled()) {
            String clearToEnd = "\033[K";
            err.print("\r" + TerminalText.escape(text.substring(0, Math.min(text.length(), PROGRESS_WIDTH)))
                    + clearToEnd);
            err.flush();
        }
    }

    /** Prints an error to stderr and returns the exit code that it leads to. */
    public int report(Exception e) {
        return report(e, ExitCode.of(e));
    }

    public int report(Exception e, int exitCode) {
        if (e instanceof Signals.SignalledException signalled) {
            return signalled.exitCode;
        }
        if (e instanceof InterruptedException) {
            Thread.currentThread().interrupt();
        }
        String name = e.getClass().getSimpleName().replaceFirst("Exception$", "");
        tell(reasonOf(e), Map.of("error", name, "exitCode", exitCode));
        if (isDebug()) {
            StringWriter trace = new StringWriter();
            e.printStackTrace(new PrintWriter(trace));
            err.print(TerminalText.escapeLines(Secrets.maskMessage(withoutSecretArguments(trace.toString()))));
        }
        return exitCode;
    }

    /** What {@link #report} says of an error. It may have credentials, which {@link #tell} leaves out. */
    public String reasonOf(Exception e) {
        boolean isOutage = e instanceof LeaseUnavailableException || e instanceof LeaseOutcomeUnknownException;
        return store.filter(any -> isOutage)
                .map(only -> OutageMessage.of(e, only))
                .orElseGet(() -> message(e));
    }

    /** Whether the user has asked for stack traces and logs. */
    public static boolean isDebug() {
        return "1".equals(System.getenv("LEASEHOLD_DEBUG"));
    }

    private static String message(Exception e) {
        if (e instanceof ParameterException usage) {
            CommandLine command = usage.getCommandLine();
            Set<String> subcommands = command.getSubcommands().keySet();
            return refusal(usage)
                    + (subcommands.isEmpty() ? "" : "; the commands are " + String.join(", ", subcommands))
                    + ("; see " + command.getCommandSpec().qualifiedName() + " --help");
        }
        String message = e.getMessage();
        boolean isForUsers = e instanceof LeaseException
                || e instanceof IllegalArgumentException
                || e instanceof CountMismatchException
                || e instanceof UnsupportedOperationException
                || (e instanceof UncheckedIOException
                        && !String.valueOf(e.getCause()).equals(message));
        return isForUsers && message != null ? message : e.toString();
    }

    /** What {@link Arguments} said of a value, or else what picocli says. */
    private static String refusal(ParameterException usage) {
        return usage.getCause() instanceof IllegalArgumentException cause && cause.getMessage() != null
                ? cause.getMessage()
                : String.valueOf(usage.getMessage());
    }

    /** The message in one line, without the credentials that a URI may have. */
    public static String withoutCredentials(String message) {
        return TerminalText.escape(
                CONTROLS.matcher(Secrets.maskMessage(message)).replaceAll(" "));
    }

    /** Where a message quotes an argument, the end of a password is known even if it has spaces. */
    private String withoutSecretArguments(String message) {
        String masked = message;
        for (String arg : args) {
            String value = arg.replaceFirst("^--[a-z-]+=", "");
            for (String quoted :
                    List.of(value, value.replaceAll("/+", "/").replaceFirst("/$", ""))) { // as a text, and as a path
                masked = masked.replace(quoted, Secrets.maskValue(quoted));
            }
        }
        return masked;
    }

    /** Prints one line to stderr: the message, or a JSON object with the message and the facts. */
    public void tell(String message, Map<String, Object> facts) {
        String line = Secrets.shortenMessage(withoutCredentials(withoutSecretArguments(message)));
        if (jsonErrors) {
            Map<String, Object> all = new LinkedHashMap<>(facts);
            all.put("message", line);
            printJson(err, all);
        } else {
            err.println("leasehold: " + line);
        }
    }
}
