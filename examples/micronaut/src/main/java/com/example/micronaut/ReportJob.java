package com.example.micronaut;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.ScheduledJob;
import io.micronaut.context.event.ShutdownEvent;
import io.micronaut.runtime.event.annotation.EventListener;
import io.micronaut.scheduling.annotation.Scheduled;
import jakarta.inject.Singleton;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Every instance is scheduled, and one of them writes each report. */
@Singleton
class ReportJob {

    private final ScheduledJob job;
    private boolean isStopping;

    ReportJob(LeaseClient leases) {
        // a nightly job takes Duration.ofMinutes(3)
        Duration ttl = Duration.ofSeconds(3); // shorter than the schedule, so that a crash does not cost the next run
        job = ScheduledJob.of(leases, LeaseSpec.of("report").ttl(ttl));
    }

    @Scheduled(cron = "0/5 * * * * ?")
    synchronized void report() throws InterruptedException {
        Duration period = Duration.ofSeconds(5); // as in the cron expression
        Optional<Lease> run = isStopping ? Optional.empty() : job.tryAcquireOncePer(period);
        if (run.isPresent()) {
            try (Lease lease = run.get()) {
                System.out.println("report of " + Instant.now() + " with token " + lease.token());
                Thread.sleep(1_000); // the work
                System.out.println("done, and the lease is " + lease.state());
            }
        }
    }

    @EventListener
    synchronized void awaitRun(ShutdownEvent shutdown) {
        isStopping = true;
    }
}
