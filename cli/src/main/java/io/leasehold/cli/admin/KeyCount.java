package io.leasehold.cli.admin;

/** Writes a number of keys for people, such as "1 key" or "2 keys". */
final class KeyCount {

    private KeyCount() {}

    static String text(long keys) {
        return keys + (keys == 1 ? " key" : " keys");
    }
}
