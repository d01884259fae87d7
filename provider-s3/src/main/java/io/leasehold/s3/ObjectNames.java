package io.leasehold.s3;

import io.leasehold.LeaseSpec;
import io.leasehold.recordstore.spi.KeyNames;
import java.util.Collection;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Names the object of a key: {@code leases/orders-db.lease.json}.
 *
 * @param folder the beginning of all names, with a slash at its end
 * @param isRedDb whether names contain the key as it is, as RedDB writes them
 */
record ObjectNames(String folder, boolean isRedDb) {

    private static final String SUFFIX = ".lease.json";

    /** Many servers keep objects in files, whose names have at most 255 characters between two slashes. */
    private static final Pattern LONG_PART = Pattern.compile(".{200}");

    String of(String key) {
        String name = isRedDb ? key : LONG_PART.matcher(KeyNames.of(key)).replaceAll("$0/");
        return folder + name + SUFFIX;
    }

    /** How the objects of all keys with that prefix begin. RedDB's names may have characters that a server refuses in a prefix. */
    List<String> prefixes(String prefix) {
        return isRedDb
                ? List.of(folder + prefix.replaceFirst("(?s)[^\\w-].*", ""))
                : KeyNames.prefixes(prefix).stream()
                        .map(start -> folder + LONG_PART.matcher(start).replaceAll("$0/"))
                        .toList();
    }

    /** The keys whose text begins with the prefix. Leaves out objects that are no records. */
    List<String> keys(Collection<String> objects, String prefix) {
        List<String> names = objects.stream()
                .filter(object -> object.endsWith(SUFFIX))
                .map(object -> object.substring(folder.length(), object.length() - SUFFIX.length()))
                .toList();
        return isRedDb
                ? names.stream()
                        .filter(name -> name.startsWith(prefix))
                        .map(LeaseSpec::requireKey)
                        .toList()
                : KeyNames.keys(
                        names.stream().map(name -> name.replace("/", "")).toList(), prefix);
    }
}
