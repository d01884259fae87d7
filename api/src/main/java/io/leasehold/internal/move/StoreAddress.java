package io.leasehold.internal.move;

import io.leasehold.LeaseClient;
import io.leasehold.ProviderSettings;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Makes a hash of where a store is, without credentials and tuning. It tells a move's old store from another one when neither answers. One store may have
 * several addresses, so an answer of the store always counts more.
 */
public final class StoreAddress {

    private static final Set<String> PLACES =
            Set.of("namespace", "table", "collection", "database", "schema", "currentSchema");

    /** A client that knows where its store is. */
    public interface Known {
        /** {@return empty if the application has opened the provider} */
        String storeAddress();
    }

    private StoreAddress() {}

    /** {@return the address of the store that these settings name} */
    public static String of(ProviderSettings settings) {
        Map<String, String> places = new TreeMap<>(settings.others(List.of()));
        places.keySet().retainAll(PLACES);
        String text = settings.toString().replaceFirst("/$", "") + places;
        return UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).toString();
    }

    /** {@return empty if the client does not know} */
    public static String of(LeaseClient client) {
        return client instanceof Known known ? known.storeAddress() : "";
    }

    /** {@return whether both are known, and equal} */
    public static boolean match(String one, String other) {
        return !one.isEmpty() && one.equals(other);
    }

    /** {@return whether both are known, and not equal} */
    public static boolean differ(String one, String other) {
        return !one.isEmpty() && !other.isEmpty() && !one.equals(other);
    }
}
