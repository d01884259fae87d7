package io.leasehold.tck.internal.proxy;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;

/** Splits HTTP/2 requests without TLS into their late bodies and all other frames. A body may come late while other requests of its connection go on. */
public final class Http2Frames {

    private static final String PREFACE = "PRI * HTTP/2.0";
    private static final int HEADER_LENGTH = 9;
    private static final int STREAM_OFFSET = 5;
    private static final int DATA = 0;

    /** By the number of their stream. */
    public final Map<Integer, ByteArrayOutputStream> lateBodies = new LinkedHashMap<>();

    public final ByteArrayOutputStream others = new ByteArrayOutputStream();

    private Http2Frames() {}

    public static boolean beginsConnection(byte[] message) {
        return new String(message, 0, Math.min(message.length, PREFACE.length()), StandardCharsets.US_ASCII)
                .equals(PREFACE);
    }

    /** Empty unless the message consists of whole frames. The predicate gets the number of a stream. */
    public static Optional<Http2Frames> of(byte[] message, IntPredicate isLate) {
        Http2Frames frames = new Http2Frames();
        int start = 0;
        while (start + HEADER_LENGTH <= message.length) {
            int lengthAndType = ByteBuffer.wrap(message).getInt(start);
            int length = HEADER_LENGTH + (lengthAndType >>> Byte.SIZE);
            if (start + length > message.length) {
                break;
            }
            int stream = ByteBuffer.wrap(message).getInt(start + STREAM_OFFSET);
            ByteArrayOutputStream part = (byte) lengthAndType == DATA && isLate.test(stream)
                    ? frames.lateBodies.computeIfAbsent(stream, _ -> new ByteArrayOutputStream())
                    : frames.others;
            part.write(message, start, length);
            start += length;
        }
        return start == message.length ? Optional.of(frames) : Optional.empty();
    }
}
