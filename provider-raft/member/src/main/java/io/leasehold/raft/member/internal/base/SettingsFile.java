package io.leasehold.raft.member.internal.base;

import io.leasehold.TextFile;
import java.io.File;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads a file of {@code name=value} lines, in the format of {@link Properties}. */
public final class SettingsFile {

    private static final Pattern QUOTED = Pattern.compile("([\"'])(.*?)\\1(?:\\s+#.*)?");

    private final String text;
    private final Map<String, String> values = new LinkedHashMap<>();

    private SettingsFile(String text) throws IOException {
        this.text = text;
        Properties properties = new Properties();
        properties.load(new StringReader(text));
        properties
                .stringPropertyNames()
                .forEach(name -> values.put(name, properties.getProperty(name).strip()));
    }

    /** Reads a file, or throws an {@link UncheckedIOException} with this message and the reason. */
    public static SettingsFile read(Path file, String failure) {
        try {
            return new SettingsFile(TextFile.read(file));
        } catch (IOException e) {
            throw new UncheckedIOException(failure + ": " + TextFile.reason(e), e);
        }
    }

    /** The values as they were written, with quotes and comments. */
    public Map<String, String> values() {
        return values;
    }

    /** Whether an error may quote this name. If the file is the wrong one, the name is the beginning of a secret. */
    public boolean isPlainName(String name) {
        return name.matches("[a-zA-Z][a-zA-Z._-]{0,23}")
                && Pattern.compile("(?m)^\\h*" + Pattern.quote(name) + "\\h*=\\h*[^=\\s]")
                        .matcher(text)
                        .find();
    }

    /** A value without the quotes around it and the comment behind it. It stays as it is if a file has this very name: that may hold data. */
    public static String bare(String value) {
        String bare = withoutQuotesAndComment(value);
        return bare.equals(value) || new File(value).exists() ? value : bare;
    }

    public static String withoutQuotesAndComment(String value) {
        Matcher quoted = QUOTED.matcher(value);
        return quoted.matches() ? quoted.group(2) : value.replaceFirst("\\s+#.*", "");
    }

    /** A value without the quotes around it. */
    static String unquoted(String value) {
        Matcher quoted = QUOTED.matcher(value);
        return quoted.matches() && !quoted.group(2).isEmpty() ? quoted.group(2) : value;
    }
}
