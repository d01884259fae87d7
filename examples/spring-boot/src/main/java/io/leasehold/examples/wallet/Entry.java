package io.leasehold.examples.wallet;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;

/** One change of a balance, and the request or the fee that has caused it. */
@Entity
class Entry {

    @Id
    @GeneratedValue(strategy = GenerationType.IDENTITY)
    long id;

    long account;
    String request;
    long cents;

    Entry(long account, String request, long cents) {
        this.account = account;
        this.request = request;
        this.cents = cents;
    }

    /** For JPA. */
    Entry() {
        this(0, "", 0);
    }
}
