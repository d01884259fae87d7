package io.leasehold.examples.wallet;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.LeaseSet;
import io.leasehold.spring.CurrentLease;
import io.leasehold.spring.LeaseSpecs;
import io.leasehold.spring.Leased;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.springframework.stereotype.Service;

/** Locks the accounts, and then lets the {@link Ledger} read and write them. */
@Service
class Wallet {

    private static final Duration MAX_WAIT = Duration.ofSeconds(2);

    private final LeaseClient leases;
    private final LeaseSpecs specs;
    private final Ledger ledger;

    Wallet(LeaseClient leases, LeaseSpecs specs, Ledger ledger) {
        this.leases = leases;
        this.specs = specs;
        this.ledger = ledger;
    }

    @Leased(value = "account/#{#id}", waitFor = "2s", shortLived = true)
    void deposit(String request, long id, long cents) {
        ledger.deposit(request, id, cents); // is @Transactional
    }

    @Leased(value = "account/#{#id}", waitFor = "2s", shortLived = true)
    void chargeFees(long id, Instant now) {
        ledger.chargeFees(id, now);
    }

    void transfer(String request, long from, long to, long cents) throws InterruptedException {
        List<LeaseSpec> accounts = List.of(
                specs.of("account/" + from).shortLived(),
                specs.of("account/" + to).shortLived());
        try (LeaseSet both = LeaseSet.acquire(leases, accounts, MAX_WAIT)) {
            List<Runnable> leave =
                    both.leases().stream().map(CurrentLease::enter).toList();
            try {
                ledger.transfer(request, from, to, cents);
            } catch (RuntimeException e) {
                both.requireHeld(Duration.ZERO); // reports a loss, as @Leased does
                throw e;
            } finally {
                leave.forEach(Runnable::run);
            }
        }
    }
}
