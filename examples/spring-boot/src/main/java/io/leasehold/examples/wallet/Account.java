package io.leasehold.examples.wallet;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import java.time.Instant;

/** A customer's money. Only the holder of the account's lease may change it. */
@Entity
class Account {

    @Id
    @GeneratedValue(strategy = GenerationType.IDENTITY)
    long id;

    String owner;
    long balance;
    Instant nextFee;

    Account(String owner, Instant nextFee) {
        this.owner = owner;
        this.nextFee = nextFee;
    }

    /** For JPA. */
    Account() {
        this("", Instant.EPOCH);
    }
}
