package io.leasehold.examples.wallet;

import static org.springframework.http.HttpStatus.BAD_REQUEST;

import org.springframework.resilience.annotation.ConcurrencyLimit;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** The HTTP API. A client repeats a booking with the same {@code Idempotency-Key} until it gets an answer other than 409 or 503. */
@RestController
class WalletController {

    private final Wallet wallet;
    private final Ledger ledger;
    private final Partner partner;

    WalletController(Wallet wallet, Ledger ledger, Partner partner) {
        this.wallet = wallet;
        this.ledger = ledger;
        this.partner = partner;
    }

    @PostMapping("/accounts")
    long open(@RequestParam String owner) {
        return ledger.open(owner);
    }

    @GetMapping("/accounts/{id}/balance")
    long balance(@PathVariable long id) {
        return ledger.balanceOf(id);
    }

    @PostMapping("/accounts/{id}/deposits")
    @ConcurrencyLimit(200)
    void deposit(@RequestHeader("Idempotency-Key") String key, @PathVariable long id, @RequestParam int cents) {
        require(cents > 0, "The amount must be positive.");
        wallet.deposit(request(key, "deposit " + cents), id, cents);
    }

    @PostMapping("/transfers")
    @ConcurrencyLimit(200)
    void transfer(
            @RequestHeader("Idempotency-Key") String key,
            @RequestParam long from,
            @RequestParam long to,
            @RequestParam int cents)
            throws InterruptedException {
        require(cents > 0, "The amount must be positive.");
        require(from != to, "The accounts must differ.");
        wallet.transfer(request(key, "transfer " + cents + " from " + from + " to " + to), from, to, cents);
    }

    @PostMapping("/accounts/{id}/messages")
    void message(@PathVariable long id, @RequestParam String text) {
        partner.sendMessage(ledger.ownerOf(id), text);
    }

    /** Two customers may choose the same key, so a request counts as repeated only if it also asks for the same. */
    private static String request(String key, String booking) {
        require(key.matches("\\S{1,100}"), "The Idempotency-Key must have 1 to 100 characters, and no space.");
        return key + " " + booking;
    }

    private static void require(boolean condition, String rule) {
        if (!condition) {
            throw new ResponseStatusException(BAD_REQUEST, rule);
        }
    }
}
