package io.leasehold.internal;

import java.nio.charset.StandardCharsets;
import java.util.Map;

/** Measures the attributes of a lease for their limit. */
public final class AttributeSize {

    /** The attribute that a client adds during a move. It takes no room from the application. */
    public static final String MARK_OF_MOVE = "leasehold.move";

    /** The attribute of a lease under which no work runs. Its holder only passes through, or frees what a dead holder has left. */
    public static final String PASSING = "leasehold.passing";

    /** The name, two ids and a space. */
    private static final int BYTES_OF_MARK = 79;

    private AttributeSize() {}

    /** {@return the UTF-8 bytes that count} */
    public static int of(Map<String, String> attributes) {
        int sum = 0;
        for (Map.Entry<String, String> attribute : attributes.entrySet()) {
            int bytes = (attribute.getKey() + attribute.getValue()).getBytes(StandardCharsets.UTF_8).length;
            sum += attribute.getKey().equals(MARK_OF_MOVE) && bytes == BYTES_OF_MARK ? 0 : bytes;
        }
        return sum;
    }
}
