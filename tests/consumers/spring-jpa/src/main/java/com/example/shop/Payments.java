package com.example.shop;

import jakarta.persistence.LockModeType;
import java.util.Optional;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Pays one cent. The parameters say what the request does before its lease. */
@RestController
class Payments {

    private final Orders orders;
    private final Till till;
    private final PlatformTransactionManager transactions;
    private final Race race;

    Payments(Orders orders, Till till, PlatformTransactionManager transactions, Race race) {
        this.orders = orders;
        this.till = till;
        this.transactions = transactions;
        this.race = race;
    }

    @PostMapping("/orders/{id}/payments")
    void pay(
            @PathVariable long id,
            @RequestParam Optional<Long> lookUp,
            @RequestParam Optional<Isolation> transaction,
            @RequestParam Optional<LockModeType> refresh) {
        within(transaction, () -> {
            lookUp.ifPresent(orders::findById);
            race.awaitOtherRequest();
            refresh.ifPresentOrElse(lock -> till.payRefreshed(id, 1, lock), () -> till.pay(id, 1));
        });
    }

    @PostMapping("/orders/{id}/payments-found-again")
    void payFoundAgain(@PathVariable long id) {
        within(Optional.of(Isolation.DEFAULT), () -> {
            orders.findById(id);
            race.awaitOtherRequest();
            till.payFoundAgain(id, 1);
        });
    }

    @PostMapping("/orders/{id}/own-payments")
    void payOwn(
            @PathVariable long id,
            @RequestParam(defaultValue = "ann") String user,
            @RequestParam Optional<Long> lookUp,
            @RequestParam Optional<Isolation> transaction) {
        within(transaction, () -> {
            lookUp.ifPresent(orders::findById);
            race.awaitOtherRequest();
            till.payOwn(user, id, 1);
        });
    }

    private void within(Optional<Isolation> transaction, Runnable work) {
        if (transaction.isEmpty()) {
            work.run();
            return;
        }
        TransactionTemplate caller = new TransactionTemplate(transactions);
        caller.setIsolationLevel(transaction.get().value());
        caller.executeWithoutResult(status -> work.run());
    }
}
