package io.leasehold;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HexFormat;

/**
 * Who holds a lease, for people to read. It gives no right: ownership is decided by the {@link LeaseId} alone, so two
 * processes of one name exclude each other.
 *
 * @param text 1 to {@value #MAX_BYTES} UTF-8 bytes, without control characters and lone surrogates
 */
public record HolderId(String text) {

    /** The longest holder id, in UTF-8 bytes. */
    public static final int MAX_BYTES = 256;

    /**
     * Checks the text.
     *
     * @throws IllegalArgumentException naming the value and the limit
     */
    public HolderId {
        LeaseSpec.requireText("holder id", text, MAX_BYTES);
    }

    /** Does the same as the constructor. */
    public static HolderId of(String text) {
        return new HolderId(text);
    }

    /**
     * Makes a new holder id from this host's name, this process's pid and a random part. So a restarted container with
     * the same pid gets another one.
     */
    public static HolderId random() {
        // only the secure random source differs between the copies of a snapshot
        String random = HexFormat.of().toHexDigits((int) LeaseId.random().low());
        return new HolderId(hostName() + "-" + ProcessHandle.current().pid() + "-" + random);
    }

    private static String hostName() {
        try {
            String name = InetAddress.getLocalHost().getHostName();
            return name.matches("[A-Za-z0-9._-]{1,200}") ? name : "host";
        } catch (UnknownHostException e) {
            return "host";
        }
    }

    @Override
    public String toString() {
        return text;
    }
}
