package io.leasehold.examples.wallet;

import static org.springframework.http.HttpStatus.NOT_FOUND;
import static org.springframework.http.HttpStatus.UNPROCESSABLE_CONTENT;

import jakarta.persistence.EntityManager;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.stereotype.Repository;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.server.ResponseStatusException;

/** Reads and books money, each call in one transaction. It knows nothing of leases: {@link Wallet} takes them first. */
@Repository
class Ledger {

    private static final long FEE_CENTS = 10;

    private final EntityManager database;
    private final Outbox outbox;
    private final Duration feePeriod;

    Ledger(EntityManager database, Outbox outbox, @Value("${wallet.fee-period}") Duration feePeriod) {
        this.database = database;
        this.outbox = outbox;
        this.feePeriod = feePeriod;
    }

    @Transactional
    long open(String owner) {
        Account account = new Account(owner, Instant.now().plus(feePeriod));
        database.persist(account);
        return account.id;
    }

    /** An owner never changes, so each instance may cache it. A cached balance would miss what other instances book. */
    @Cacheable("owners")
    String ownerOf(long id) {
        return load(id).owner;
    }

    long balanceOf(long id) {
        return load(id).balance;
    }

    @Transactional
    void deposit(String request, long id, long cents) {
        if (!isBooked(request, id)) {
            book(request, load(id), cents);
        }
    }

    @Transactional
    void transfer(String request, long from, long to, long cents) {
        if (isBooked(request, from)) {
            return;
        }
        Account payer = load(from);
        Account payee = load(to);
        if (payer.balance < cents) {
            throw new ResponseStatusException(UNPROCESSABLE_CONTENT, "The balance is too low.");
        }
        book(request, payer, -cents);
        book(request, payee, cents);
    }

    List<Long> accountsThatOweFees(Instant now) {
        return database.createQuery("SELECT id FROM Account WHERE nextFee <= :now ORDER BY id", Long.class)
                .setParameter("now", now)
                .getResultList();
    }

    /** Charges each fee that is due, also those that an earlier run has missed. A second call charges nothing. */
    @Transactional
    void chargeFees(long id, Instant now) {
        Account account = load(id);
        while (!account.nextFee.isAfter(now)) {
            book("fee/" + account.nextFee, account, -FEE_CENTS);
            account.nextFee = account.nextFee.plus(feePeriod);
        }
    }

    private Account load(long id) {
        Account account = database.find(Account.class, id);
        if (account == null) {
            throw new ResponseStatusException(NOT_FOUND, "There is no account " + id + ".");
        }
        return account;
    }

    private boolean isBooked(String request, long id) {
        return !database.createQuery("SELECT id FROM Entry WHERE account = :id AND request = :request", Long.class)
                .setParameter("id", id)
                .setParameter("request", request)
                .getResultList()
                .isEmpty();
    }

    private void book(String request, Account account, long cents) {
        Entry entry = new Entry(account.id, request, cents);
        database.persist(entry);
        account.balance += cents;
        outbox.add(entry.id);
    }
}
