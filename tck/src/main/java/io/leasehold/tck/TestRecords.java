package io.leasehold.tck;

import io.leasehold.LeaseRecord;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.RecordStore.Stored;
import java.util.Map;

/**
 * Makes small records for tests of stores. Each carries a text, so that a test can tell them apart.
 *
 * @hidden
 */
@Internal
public final class TestRecords {

    private static final String TEXT = "text";

    private TestRecords() {}

    /** Makes a record that carries a text. */
    public static LeaseRecord record(String key, String text) {
        return LeaseRecord.neverUsed(key).toBuilder()
                .attributes(Map.of(TEXT, text))
                .build();
    }

    /** {@return the text that a record of {@link #record} carries} */
    public static String text(Stored stored) {
        return stored.record().attributes().getOrDefault(TEXT, "");
    }
}
