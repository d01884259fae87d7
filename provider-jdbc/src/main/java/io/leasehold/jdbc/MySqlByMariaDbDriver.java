package io.leasehold.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.jdbc.DriverUrl.UrlVariant;
import java.net.URL;
import java.net.URLDecoder;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Connects to a {@code jdbc:mysql:} URL where only MariaDB's driver is there, as in the command. It fills in what that driver does differently. */
final class MySqlByMariaDbDriver {

    private static final Pattern URL = Pattern.compile(
            "(?s)jdbc:mysql:(?<mode>[^/]*//)(?:(?<user>[^:@/]*)(?::(?<password>[^/]*))?@)?(?<rest>[^?]*)(?:\\?(?<query>.*))?");

    private MySqlByMariaDbDriver() {}

    static Connection connect(UrlVariant variant) throws SQLException {
        Matcher parts = URL.matcher(variant.url());
        if (!parts.matches()) {
            throw new SQLException("the URL has another form than jdbc:mysql://host/database", "08001");
        }
        String url = "jdbc:mariadb:" + parts.group("mode") + parts.group("rest");
        Map<String, String> properties = properties(parts);
        properties.putAll(variant.properties());
        boolean prefersTls = properties.getOrDefault("sslMode", "PREFERRED").equalsIgnoreCase("PREFERRED");
        if (!prefersTls || properties.containsKey("useSSL")) {
            return new UrlVariant(url, properties).connect();
        }
        // as MySQL's driver does it: without TLS, MySQL refuses a first login with its default authentication
        properties.put("sslMode", "trust");
        try {
            return new UrlVariant(url, properties).connect();
        } catch (SQLException e) {
            if (!String.valueOf(e.getMessage()).contains("ssl not enabled in the server")) {
                throw e;
            }
            properties.put("sslMode", "disable");
            return new UrlVariant(url, properties).connect();
        }
    }

    private static Map<String, String> properties(Matcher parts) throws SQLException {
        Map<String, String> properties = new HashMap<>();
        for (String name : new String[] {"user", "password"}) {
            String value = parts.group(name);
            if (value != null) {
                properties.put(name, decoded(value));
            }
        }
        String query = parts.group("query");
        for (String setting : query == null ? new String[0] : query.split("&", -1)) {
            String[] pair = setting.split("=", 2);
            if (pair.length == 2) {
                properties.put(pair[0], decoded(pair[1]));
            }
        }
        return properties;
    }

    private static String decoded(String text) throws SQLException {
        try {
            return URLDecoder.decode(text, UTF_8);
        } catch (IllegalArgumentException e) { // it quotes the text, which may be a password
            throw new SQLException("the URL has a '%' that two hexadecimal digits do not follow", "08001");
        }
    }
}
