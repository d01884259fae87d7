package io.leasehold;

import static java.util.stream.Collectors.joining;

import java.util.stream.Stream;

/** Rewrites what a connection string of MongoDB may have and a provider URI may not, so that people can paste theirs. */
final class MongoConnectionStrings {

    private MongoConnectionStrings() {}

    /** Returns the URIs of other schemes unchanged. */
    static String asProviderUri(String uri) {
        if (!uri.matches("mongodb(\\+srv)?://.*\\?.*")) {
            return uri;
        }
        int query = uri.indexOf('?');
        String options = Stream.of(uri.substring(query + 1).split("[&;]"))
                .filter(option -> !option.isEmpty())
                // It may be given many times, and leases are read from the primary anyway.
                .filter(option -> !option.matches("(?i)readPreferenceTags=[^@]*"))
                // Only here: another '@' may be the end of a password that has a '?'.
                .map(option -> option.matches("(?i)appName=.*") ? option.replace("@", "%40") : option)
                .collect(joining("&"));
        return uri.substring(0, query) + (options.isEmpty() ? "" : "?" + options);
    }
}
