package io.leasehold.examples.wallet;

import java.util.Map;

/**
 * A deposit or a transfer that a customer asks for.
 *
 * @param key its {@code Idempotency-Key}
 * @param changes the cents that it must add to each account
 */
record Booking(String key, String path, Map<Long, Long> changes) {

    static Booking deposit(String key, long account, long cents) {
        return new Booking(key, "/accounts/" + account + "/deposits?cents=" + cents, Map.of(account, cents));
    }

    static Booking transfer(String key, long from, long to, long cents) {
        return new Booking(
                key, "/transfers?from=" + from + "&to=" + to + "&cents=" + cents, Map.of(from, -cents, to, cents));
    }
}
