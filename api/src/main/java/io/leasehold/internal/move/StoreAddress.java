package io.leasehold.internal.move;

import io.leasehold.LeaseClient;
import io.leasehold.ProviderSettings;
import io.leasehold.Secrets;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Says where a store is, without credentials and tuning. It tells a move's old store from another one when neither answers. One store may have several
 * addresses, so an answer of the store always counts more.
 *
 * <p>An address is a hash, a space, and a name for people. The record of a move may lack the name.
 */
public final class StoreAddress {

    /** Stored records have the hash of these, so the set may never change. */
    private static final Set<String> PLACES =
            Set.of("namespace", "table", "collection", "database", "schema", "currentSchema");

    /** These choose the store too, but only the name has them. */
    private static final Set<String> FURTHER_PLACES = Set.of("region", "endpoint", "bucket", "prefix");

    /** Two names have to fit into the attributes of a move's record. */
    private static final int MAX_NAME_BYTES = 87;

    /** A client that knows where its store is. */
    public interface Known {
        /** {@return empty if the application has opened the provider} */
        String storeAddress();
    }

    private StoreAddress() {}

    /** {@return the address of the store that these settings name} */
    public static String of(ProviderSettings settings) {
        String uri = settings.toString().replaceFirst("/$", "");
        Map<String, String> places = new TreeMap<>(settings.others(List.of()));
        StringBuilder name = new StringBuilder(uri);
        places.forEach((setting, value) -> {
            if (PLACES.contains(setting) || FURTHER_PLACES.contains(setting)) {
                name.append(
                        " (%s %s)".formatted(setting, Secrets.maskValue(value).replaceFirst("(?s)\\?.*", "")));
            }
        });
        places.keySet().retainAll(PLACES);
        UUID hash = UUID.nameUUIDFromBytes((uri + places).getBytes(StandardCharsets.UTF_8));
        return join(hash.toString(), shortened(name.toString()));
    }

    private static String shortened(String name) {
        String ascii = name.replaceAll("[^ -~]", "?");
        int half = (MAX_NAME_BYTES - "...".length()) / 2;
        return ascii.length() <= MAX_NAME_BYTES
                ? ascii
                : ascii.substring(0, half) + "..." + ascii.substring(ascii.length() - half);
    }

    /** {@return empty if the client does not know} */
    public static String of(LeaseClient client) {
        return client instanceof Known known ? known.storeAddress() : "";
    }

    /** {@return whether both are known, and equal} The names count too, unless the move's record has none. */
    public static boolean match(String own, String ofMove) {
        return !own.isEmpty()
                && hashOf(own).equals(hashOf(ofMove))
                && (nameOf(ofMove).isEmpty() || nameOf(ofMove).equals(nameOf(own)));
    }

    /** {@return whether both are known, and have different hashes} */
    public static boolean differ(String one, String other) {
        return !one.isEmpty() && !other.isEmpty() && !hashOf(one).equals(hashOf(other));
    }

    /** {@return a part of a message that names both addresses} */
    public static String both(String own, String ofMove) {
        return "the move has begun from " + (nameOf(ofMove).isEmpty() ? "a store of unknown address" : nameOf(ofMove))
                + ", and the old store here is " + (nameOf(own).isEmpty() ? "a store without a URI" : nameOf(own));
    }

    static String join(String hash, String name) {
        return hash.isEmpty() || name.isEmpty() ? hash : hash + " " + name;
    }

    static String hashOf(String address) {
        return address.split(" ", 2)[0];
    }

    static String nameOf(String address) {
        return address.contains(" ") ? address.split(" ", 2)[1] : "";
    }
}
