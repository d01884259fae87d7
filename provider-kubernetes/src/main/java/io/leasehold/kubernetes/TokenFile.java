package io.leasehold.kubernetes;

import io.leasehold.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads a bearer token each time, because the kubelet replaces it. While the file has no token, the last one stays in use. Thread-safe. */
final class TokenFile implements Supplier<String> {

    private static final Logger LOG = LoggerFactory.getLogger(TokenFile.class);

    private final Path file;
    private volatile String last;
    private volatile boolean hasWarned;

    /** Throws {@link IllegalArgumentException} if the file has no token now. */
    TokenFile(Path file) {
        this.file = file;
        this.last = read(file);
    }

    @Override
    public String get() {
        try {
            last = read(file);
            hasWarned = false;
        } catch (IllegalArgumentException e) {
            if (!hasWarned) {
                hasWarned = true;
                LOG.warn("the last token stays in use: {}", e.getMessage());
            }
        }
        return last;
    }

    private static String read(Path file) {
        try {
            return requireToken("the token in '" + file + "'", TextFile.read(file));
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    "the token file '" + file + "' cannot be read: " + TextFile.reason(e), e);
        }
    }

    /** The error does not quote the text, as that of the HTTP client would. */
    static String requireToken(String what, String text) {
        String token = text.strip();
        if (token.isEmpty() || !token.chars().allMatch(letter -> letter > ' ' && letter <= '~')) {
            throw new IllegalArgumentException(what + " is malformed; needed: one line of ASCII without spaces");
        }
        return token;
    }
}
