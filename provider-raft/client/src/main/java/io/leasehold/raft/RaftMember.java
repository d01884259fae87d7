package io.leasehold.raft;

import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A member of a group and its address. Its text form is {@code id=host:port}; an IPv6 address stands in brackets.
 *
 * @param id 1 to 64 letters, digits, dots, hyphens and underscores; it is never used again for another disk
 * @param host the name or address under which members and clients reach it. An IPv6 address gets its brackets if it lacks them
 * @param port where members and clients connect
 */
public record RaftMember(String id, String host, int port) {

    private static final int LARGEST_PORT = 65_535;
    private static final Pattern ID = Pattern.compile("[A-Za-z0-9._-]{1,64}");
    private static final Pattern BARE_IPV6 = Pattern.compile("([0-9A-Fa-f]*:){2,}[0-9A-Fa-f.]*");
    private static final Pattern FORM =
            Pattern.compile("(?<id>[^=]+)=(?<host>\\[[0-9A-Fa-f:.]+]|[^:\\s/,]+):(?<port>[0-9]{1,5})");

    /**
     * Checks id and port.
     *
     * @throws IllegalArgumentException naming the value and the limit
     */
    public RaftMember {
        if (!ID.matcher(id).matches()) {
            throw new IllegalArgumentException(
                    "member id '" + id + "' needs 1 to 64 letters, digits, dots, hyphens or underscores");
        }
        if (host.isBlank()) {
            throw new IllegalArgumentException("member '" + id + "' has no host");
        }
        if (port < 1 || port > LARGEST_PORT) {
            throw new IllegalArgumentException(
                    "port of member '" + id + "' is " + port + "; the limits are 1 and " + LARGEST_PORT);
        }
        if (BARE_IPV6.matcher(host).matches()) {
            host = "[" + host + "]";
        }
    }

    /**
     * Reads the text form, for example {@code n1=host1:9701}.
     *
     * @throws IllegalArgumentException naming the text and the form needed
     */
    public static RaftMember parse(String text) {
        Matcher matcher = FORM.matcher(text.strip());
        if (!matcher.matches()) {
            throw new IllegalArgumentException("member '" + text + "' is not of the form id=host:port");
        }
        return new RaftMember(matcher.group("id"), matcher.group("host"), Integer.parseInt(matcher.group("port")));
    }

    /** Reads several members, separated by commas, as {@link #parse}. */
    public static List<RaftMember> parseAll(String text) {
        return Arrays.stream(text.split(",", -1)).map(RaftMember::parse).toList();
    }

    /** Where members and clients connect, as {@code host:port}. */
    public String address() {
        return host + ":" + port;
    }

    /** The text form that {@link #parse} reads. */
    @Override
    public String toString() {
        return id + "=" + address();
    }
}
