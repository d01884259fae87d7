package io.leasehold;

import io.leasehold.internal.Internal;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;

/**
 * Where a back end is and how to use it, from a URI or a builder:
 * {@code scheme://user:secret@host1:1,host2:2/path?setting=value&other=value}. Credentials never appear in
 * {@link #toString()} nor in an error. Within a URI, {@code / ? % @} in credentials, {@code ? %} in a path and {@code & %} in
 * values are percent-encoded, and {@code @} everywhere behind the hosts, so that credentials are never taken for a path. A {@code jdbc:}
 * URL follows the rules of its driver instead, see {@link #jdbcUrl}.
 */
public final class ProviderSettings {

    private static final Pattern URI = Pattern.compile("(?s)(?<scheme>[^:]*):"
            + "(?://(?:(?<userInfo>[^/?]*)@)?(?<hosts>[^/?@]*))?(?<path>[^?]*)(?:\\?(?<settings>.*))?");

    private final String scheme;
    private final String userInfo;
    private final List<String> hosts;
    private final String path;
    private final Map<String, String> values;
    private final Optional<SSLContext> sslContext;
    private final Optional<String> jdbcUrl;
    private final Optional<Supplier<ProviderSettings>> secrets;
    private final Optional<String> comment;

    private ProviderSettings(Builder builder) {
        this.scheme = builder.scheme;
        this.userInfo = builder.userInfo;
        this.hosts = builder.hosts;
        this.path = builder.path;
        this.values = Map.copyOf(builder.values);
        this.sslContext = builder.sslContext;
        this.jdbcUrl = builder.jdbcUrl;
        this.secrets = builder.secrets;
        this.comment = builder.comment;
    }

    /**
     * Begins settings without a URI.
     *
     * @param scheme of the provider, in lower case
     * @throws IllegalArgumentException if it is of another form
     */
    public static Builder of(String scheme) {
        if (!scheme.matches("[a-z][a-z0-9+.-]*")) {
            throw new IllegalArgumentException(
                    "a provider URI starts with a scheme in lower case and a colon, such as file:");
        }
        return new Builder(scheme);
    }

    /** Reads a URI as {@link #from} does. */
    public static ProviderSettings parse(String uri) {
        return from(uri).build();
    }

    /**
     * Reads a URI, and lets the caller add what a URI cannot say, such as an {@link SSLContext}. Spaces, line ends and quotes around the URI do not count.
     *
     * @param uri for example {@code redis://host:6379/0?namespace=prod} or {@code file:///var/lib/app/leases}
     * @throws IllegalArgumentException saying which part is malformed, without credentials
     */
    public static Builder from(String uri) {
        String bare = strip(uri);
        Builder builder =
                bare.startsWith("jdbc:") ? fromJdbcUrl(bare) : fromUri(MongoConnectionStrings.asProviderUri(bare));
        builder.comment = UriComments.inName(bare);
        return builder;
    }

    /**
     * {@return what looks like a comment in the URI, such as {@code # prod}, but is a part of the store's name}
     *
     * @hidden
     */
    @Internal
    public Optional<String> comment() {
        return comment;
    }

    /**
     * Lets a store with a {@link #comment} in its name open only if it is in use. Dropping the comment could part this client from others that keep it.
     *
     * @throws IllegalArgumentException if the store is new
     * @hidden
     */
    @Internal
    public void checkComment(BooleanSupplier isInUse) {
        comment.ifPresent(text -> UriComments.check(text, isInUse.getAsBoolean()));
    }

    /** Removes what environment files and editors leave around a URI: spaces, line ends, a byte order mark and a pair of quotes. */
    public static String strip(String uri) {
        String bare = UriComments.withoutPlainComment(Whitespace.strip(uri));
        return bare.matches("(?s)([\"']).*\\1") ? Whitespace.strip(bare.substring(1, bare.length() - 1)) : bare;
    }

    private static Builder fromUri(String uri) {
        if (uri.contains("\r") || uri.contains("\n")) {
            throw new IllegalArgumentException("a provider URI has a line end within it; needed: one line");
        }
        Matcher parts = URI.matcher(uri);
        Builder builder = of(parts.matches() ? parts.group("scheme") : "");
        String userInfo = parts.group("userInfo");
        String hosts = parts.group("hosts");
        String settings = parts.group("settings");
        if (uri.indexOf('@', parts.start("path")) >= 0) { // first: what was read as a host may be half a password
            if (uri.lastIndexOf(':', uri.lastIndexOf('@')) == parts.end("scheme")) { // a password would follow a colon
                throw new IllegalArgumentException(
                        "a provider URI has a '@' behind its hosts; write it as %40 there, and a '/' or '?' in credentials as %2F or %3F");
            }
            throw new IllegalArgumentException(
                    "a provider URI has a '@' behind its hosts, probably because its password has a '/' or '?';"
                            + " percent-encode '/', '?' and '%' in credentials as %2F, %3F and %25, and any other '@' as %40");
        }
        if (userInfo != null) {
            builder.userInfo(decoded(userInfo));
        }
        if (builder.scheme.equals("file") && hosts != null && hosts.matches("[A-Za-z]:(\\\\.*)?")) {
            throw new IllegalArgumentException(
                    "a file: URI has a Windows drive in the place of a host; it needs the form file:///C:/leases");
        }
        if (hosts != null && !hosts.isEmpty()) {
            builder.hosts(hosts.split(",", -1));
        } else if (userInfo != null) {
            throw new IllegalArgumentException("a provider URI has credentials but no host behind its '@'");
        }
        if (settings != null) {
            for (String setting : settings.split("&", -1)) {
                int equals = setting.indexOf('=');
                if (equals < 1) {
                    throw new IllegalArgumentException(
                            "a provider URI's settings are of the form name=value, joined by &");
                }
                builder.set(decoded(setting.substring(0, equals)), decoded(setting.substring(equals + 1)));
            }
        }
        String path = parts.group("path");
        if (!path.endsWith(Whitespace.strip(path)) || (!path.isEmpty() && path.isBlank())) {
            throw new IllegalArgumentException(
                    "a provider URI has a space before its '?'; remove it, or write %20 if it belongs to the path");
        }
        return builder.path(decoded(path));
    }

    /** Refuses nothing, because only the driver knows what is valid. */
    private static Builder fromJdbcUrl(String url) {
        String query = url.startsWith("jdbc:h2:") ? "\\?(?=[\\w.%-]+=)" : "\\?"; // H2's own URLs have none
        String[] parts = url.substring("jdbc:".length()).split(query, 2);
        Builder builder = of("jdbc").path(decodedIfPossible(parts[0]));
        for (String setting : parts.length == 1 ? new String[0] : parts[1].split("&", -1)) {
            String[] pair = setting.split("=", 2);
            if (!pair[0].isEmpty()) {
                builder.values.put(decodedIfPossible(pair[0]), pair.length == 1 ? "" : decodedIfPossible(pair[1]));
            }
        }
        builder.jdbcUrl = Optional.of(url);
        return builder;
    }

    private static String decodedIfPossible(String text) {
        try {
            return decoded(text);
        } catch (IllegalArgumentException e) {
            return text;
        }
    }

    private static String decoded(String text) {
        try {
            String decoded = URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
            if (!decoded.contains("\uFFFD")) { // stands for bytes that are not UTF-8
                return decoded;
            }
        } catch (IllegalArgumentException e) {
            // It quotes the text, which may be a credential.
        }
        throw new IllegalArgumentException("a provider URI has a '%' that two hexadecimal digits do not follow, or"
                + " percent escapes that are not UTF-8");
    }

    /** Says which provider it is, in lower case. */
    public String scheme() {
        return scheme;
    }

    /** The hosts of the back end, each as {@code name} or {@code name:port}; may be empty. */
    public List<String> hosts() {
        return hosts;
    }

    /** The part behind the hosts, with its leading slash if there is one; may be empty. */
    public String path() {
        return path;
    }

    /** The credentials, decoded: {@code user:secret}, {@code user} or {@code :secret}. Never log them. */
    public Optional<String> userInfo() {
        return userInfo.isEmpty() ? Optional.empty() : Optional.of(userInfo);
    }

    /**
     * Gives the settings from which a new connection takes its credentials. These are the same ones, unless the application has called
     * {@link Builder#credentialsFrom}. A provider never takes its address from the result.
     */
    public ProviderSettings withCurrentCredentials() {
        return secrets.map(Supplier::get).orElse(this);
    }

    /** The text of a {@code jdbc:} URL as it was written, with its credentials; empty for other settings. Never log it. */
    public Optional<String> jdbcUrl() {
        return jdbcUrl;
    }

    /** What the application wants to connect with, see {@link Builder#sslContext}. Providers read it by {@link Tls}. */
    public Optional<SSLContext> sslContext() {
        return sslContext;
    }

    /**
     * Gives the value of a setting, or its default if it was not given.
     *
     * @throws IllegalArgumentException naming the setting, the text and the form needed
     */
    public <T> T get(Setting<T> setting) {
        String text = values.get(setting.name());
        return text == null ? setting.defaultValue() : setting.parse(text);
    }

    /**
     * Gives the names and texts of all settings that a provider does not know itself. It passes them on to its driver,
     * see {@link Setting#others}.
     *
     * @param known every setting of the provider
     */
    public Map<String, String> others(List<Setting<?>> known) {
        Map<String, String> others = new LinkedHashMap<>(values);
        known.forEach(setting -> others.remove(setting.name()));
        return others;
    }

    /**
     * Refuses settings that the provider does not know and values that cannot be read. A provider that knows
     * {@link Tls#CA} takes an {@link SSLContext} too.
     *
     * @param known every setting of the provider
     * @throws IllegalArgumentException naming the unknown setting together with the known ones, or the malformed value
     */
    public void requireOnly(List<Setting<?>> known) {
        TreeSet<String> names = new TreeSet<>();
        for (Setting<?> setting : known) {
            names.add(setting.name());
            get(setting);
        }
        if (known.stream().noneMatch(Setting::isForOthers)) {
            for (String given : new TreeSet<>(others(known).keySet())) {
                throw new IllegalArgumentException(
                        "'" + scheme + ":' has no setting '" + Secrets.excerpt(Secrets.maskValue(given))
                                + "'; it knows " + (names.isEmpty() ? "none" : String.join(", ", names)));
            }
        }
        if (sslContext.isPresent() && !names.contains(Tls.CA.name())) {
            throw new IllegalArgumentException(
                    "'" + scheme + ":' has no TLS, but the application passes an SSLContext");
        }
    }

    /** Scheme, hosts and path; neither credentials nor the values of settings. */
    @Override
    public String toString() {
        if (scheme.equals(
                "jdbc")) { // drivers also take credentials before a host, behind a semicolon and in parentheses
            String url = jdbcUrl.orElse("jdbc:" + path);
            return Secrets.maskSettings(url)
                    .replaceFirst("(?s)//[^/?;(:\\[]*:(?![0-9]{1,5}[/?;,]).*@|//[^=]*@|//[^/?;(]*@", "//")
                    .replaceFirst("(?s)[?;(].*", "")
                    .replaceFirst("(?s):[^:]*@", ":@");
        }
        return scheme + ":" + (hosts.isEmpty() ? "" : "//" + String.join(",", hosts)) + Secrets.maskValue(path);
    }

    /** Fills in settings. Not thread-safe. */
    public static final class Builder {
        private static final String HOST = "(\\[[0-9A-Fa-f:.]+\\]|[^/?#@,%:\\[\\]\\s\\p{Cntrl}]+)(:[0-9]{1,5})?";

        private final String scheme;
        private final Map<String, String> values = new LinkedHashMap<>();
        private String userInfo = "";
        private List<String> hosts = List.of();
        private String path = "";
        private Optional<SSLContext> sslContext = Optional.empty();
        private Optional<String> jdbcUrl = Optional.empty();
        private Optional<Supplier<ProviderSettings>> secrets = Optional.empty();
        private Optional<String> comment = Optional.empty();

        private Builder(String scheme) {
            this.scheme = scheme;
        }

        /**
         * Sets the hosts.
         *
         * @param hosts each as {@code name} or {@code name:port}
         * @throws IllegalArgumentException if one is of another form; the message does not quote it
         */
        public Builder hosts(String... hosts) {
            for (String host : hosts) {
                if (!host.matches(HOST)) {
                    throw new IllegalArgumentException(
                            "a host is empty or malformed; it needs the form host or host:port, an IPv6 address in brackets");
                }
            }
            this.hosts = List.of(hosts);
            return this;
        }

        /** Sets the path, decoded. */
        public Builder path(String path) {
            this.path = path;
            this.jdbcUrl = Optional.empty();
            return this;
        }

        /** Sets the credentials, decoded: {@code user:secret}. */
        public Builder userInfo(String userInfo) {
            this.userInfo = userInfo;
            return this;
        }

        /**
         * Sets one setting to a decoded text.
         *
         * @throws IllegalArgumentException if it was set before
         */
        public Builder set(String name, String value) {
            if (values.putIfAbsent(name, value) != null) {
                throw new IllegalArgumentException("setting '" + Secrets.excerpt(name) + "' is given twice");
            }
            return this;
        }

        /**
         * Connects with TLS as the application has set it up, in place of the settings {@code tls-…}. The application
         * then renews certificates itself.
         */
        public Builder sslContext(SSLContext sslContext) {
            this.sslContext = Optional.of(sslContext);
            return this;
        }

        /**
         * Lets the providers for SQL databases and Redis ask for the credentials at each new connection, so that a password can change while the client
         * runs. The other bundled providers keep the credentials of this builder.
         *
         * @param current gives these settings with the present user and password. It is called on threads of the driver, and should not block
         */
        public Builder credentialsFrom(Supplier<ProviderSettings> current) {
            this.secrets = Optional.of(current);
            return this;
        }

        public ProviderSettings build() {
            return new ProviderSettings(this);
        }
    }

    /**
     * A setting that a provider knows.
     *
     * @param name in the URI and in the builder
     * @param defaultValue its value when it is not given
     * @param description what it does, in one sentence
     * @param form which texts are read, for example {@code whole number of at least 0}
     * @param parser reads a text; throws an {@link IllegalArgumentException} if it is of another form
     */
    public record Setting<T>(String name, T defaultValue, String description, String form, Function<String, T> parser) {

        /** Every duration up to here has a count of nanoseconds. */
        private static final Duration LONGEST = Duration.ofDays(36_500);

        private static final String ANY_NAME = "*";

        /** A setting whose value is any text. */
        public static Setting<String> text(String name, String defaultValue, String description) {
            return new Setting<>(name, defaultValue, description, "text", Function.identity());
        }

        /** Stands for all settings that the provider passes on to its driver, see {@link ProviderSettings#others}. */
        public static Setting<String> others(String description) {
            return text(ANY_NAME, "", description);
        }

        boolean isForOthers() {
            return name.equals(ANY_NAME);
        }

        /**
         * A setting whose value is a positive length of time of at most 36,500 days, such as {@code 250ms}, {@code 15s},
         * {@code 2m}, {@code 1h} or {@code PT0.25S}.
         */
        public static Setting<Duration> duration(String name, Duration defaultValue, String description) {
            return new Setting<>(
                    name, defaultValue, description, "duration such as 250ms, 15s, 2m", Setting::parseDuration);
        }

        /** A setting whose value is a whole number of at least 0. */
        public static Setting<Integer> count(String name, int defaultValue, String description) {
            return new Setting<>(name, defaultValue, description, "whole number of at least 0", Setting::parseCount);
        }

        /** A setting whose value is one of an enum's constants, in lower case with hyphens. {@code true} and {@code false} stand for {@code on} and {@code off}. */
        public static <E extends Enum<E>> Setting<E> choice(String name, E defaultValue, String description) {
            Map<String, E> constants = new LinkedHashMap<>();
            for (E constant : defaultValue.getDeclaringClass().getEnumConstants()) {
                constants.put(constant.name().toLowerCase(Locale.ROOT).replace('_', '-'), constant);
            }
            Map<String, String> asYamlReads = Map.of("true", "on", "false", "off");
            return new Setting<>(
                    name,
                    defaultValue,
                    description,
                    "one of " + String.join(", ", constants.keySet()),
                    text -> Optional.ofNullable(constants.getOrDefault(text, constants.get(asYamlReads.get(text))))
                            .orElseThrow(IllegalArgumentException::new));
        }

        private static int parseCount(String text) {
            if (!text.matches("[0-9]{1,10}")) {
                throw new IllegalArgumentException();
            }
            return Integer.parseInt(text);
        }

        private static Duration parseDuration(String text) {
            Duration parsed = Durations.parse(text);
            if (parsed.compareTo(Duration.ZERO) <= 0 || parsed.compareTo(LONGEST) > 0) {
                throw new IllegalArgumentException();
            }
            return parsed;
        }

        /**
         * Reads a value from its decoded text.
         *
         * @throws IllegalArgumentException naming the setting, the text and the form needed
         */
        public T parse(String text) {
            try {
                return parser.apply(text);
            } catch (IllegalArgumentException | DateTimeException e) {
                // the next setting is part of the text if its '&' is missing
                String shown = Secrets.excerpt(Secrets.maskValue(text));
                throw new IllegalArgumentException(
                        "setting '" + name + "' is '" + shown + "'; needed: " + form, shown.equals(text) ? e : null);
            }
        }
    }
}
