package io.leasehold.examples.wallet;

import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.spring.Leased;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Charges the fees each night, on one of the instances. What a run leaves, the next one charges. */
@Component
class FeeJob {

    private static final Logger LOG = LoggerFactory.getLogger(FeeJob.class);

    private final Wallet wallet;
    private final Ledger ledger;

    FeeJob(Wallet wallet, Ledger ledger) {
        this.wallet = wallet;
        this.ledger = ledger;
    }

    @Scheduled(cron = "${wallet.fee-cron}", zone = "UTC")
    @Leased(value = "fees", atMostFor = "2h")
    @Retryable(includes = LeaseHeldByOtherException.class) // for a busy account
    void run() {
        Instant now = Instant.now();
        LeaseHeldByOtherException busy = null;
        for (long id : ledger.accountsThatOweFees(now)) {
            try {
                wallet.chargeFees(id, now);
            } catch (LeaseHeldByOtherException e) {
                busy = e; // the other accounts go first
            }
        }
        if (busy != null) {
            throw busy;
        }
        LOG.info("the fees are charged up to {}", now);
    }
}
