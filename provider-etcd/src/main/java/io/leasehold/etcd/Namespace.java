package io.leasehold.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.leasehold.LeaseSpec;
import java.util.Optional;

/** Where the records of a namespace are; two namespaces share none of them. */
record Namespace(String name) {

    private static final String FORM = "(?=.{1,128}$)(?!(.*/)?rec(/|$))[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*";

    Namespace {
        if (!name.matches(FORM)) {
            throw new IllegalArgumentException("namespace is '" + name + "'; needed: at most 128 letters, digits, '.',"
                    + " '_', '-', in parts separated by '/', none of them 'rec'");
        }
    }

    /** Also of the beginning of a key. */
    ByteSequence path(String key) {
        return ByteSequence.from(name + "/rec/" + key, UTF_8);
    }

    /** Empty for what no key is stored under: somebody else's. */
    Optional<String> key(ByteSequence path) {
        try {
            String key = LeaseSpec.requireKey(path.toString(UTF_8).substring(path("").size()));
            return Optional.of(key).filter(text -> path(text).equals(path));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
